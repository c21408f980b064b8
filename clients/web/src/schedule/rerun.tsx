// The recordings that an event plays.
import { useState } from 'preact/hooks';
import { clock, dateOf } from '../app/format';
import { useLoaded } from '../app/hooks';
import { audienceOf, resultOf } from '../audience/result';
import { ask, type Broadcast, type BroadcastList } from '../net/api';
import { NoAnswer } from '../parts/empty';
import { Switch } from '../parts/field';
import { t } from '../text';

const RECORDINGS_MAX = 50;
const PAGES_MAX = 20;

export interface Rerun {
  recordings: string[];
  loop: boolean;
  record: boolean;
}

async function loadRecordings(channel: string): Promise<Broadcast[]> {
  const all: Broadcast[] = [];
  const query = new URLSearchParams({ personal: '1', limit: '100' });
  for (let page = 0; page < PAGES_MAX; page++) {
    const answer = await ask<BroadcastList>('GET', `/api/channels/${channel}/broadcasts?${query}`);
    if (!answer.ok) throw new Error(answer.message);
    all.push(...answer.value.broadcasts.filter((one) => !one.live));
    if (!answer.value.next) break;
    query.set('after', answer.value.next);
  }
  return all;
}

function describe(one: Broadcast | undefined): string {
  if (!one) return t.rerunGone;
  return [one.draft && t.uploadDraft, one.title, dateOf(one), clock(one.duration_ms / 1000)]
    .filter(Boolean)
    .join(' · ');
}

interface ListProps {
  all: Broadcast[];
  ids: string[];
  change(ids: string[]): void;
}

function Chosen({ all, ids, change }: ListProps) {
  const without = (place: number) => ids.filter((_, other) => other !== place);
  const moveUp = (id: string, place: number) => {
    const moved = without(place);
    moved.splice(place - 1, 0, id);
    change(moved);
  };
  return (
    <ol class="list">
      {ids.map((id, place) => (
        <li key={place} class="wrap">
          <bdi class="grow event-text">{describe(all.find((one) => one.broadcast === id))}</bdi>
          <div class="row">
            {place > 0 && (
              <button type="button" class="btn" onClick={() => moveUp(id, place)}>
                {t.rerunEarlier}
              </button>
            )}
            <button type="button" class="btn" onClick={() => change(without(place))}>
              {t.remove}
            </button>
          </div>
        </li>
      ))}
    </ol>
  );
}

function Chooser({ all, ids, change }: ListProps) {
  const [id, choose] = useState((all.find((one) => !one.draft) ?? all[0])?.broadcast);
  if (id === undefined) return <p class="muted">{t.rerunNoRecordings}</p>;
  return (
    <>
      <label class="field">
        {t.rerunRecording}
        <select
          ref={(select) => select?.setCustomValidity(ids.length > 0 ? '' : t.rerunEmpty)}
          value={id}
          onChange={(e) => choose(e.currentTarget.value)}
        >
          {all.map((one) => (
            <option key={one.broadcast} value={one.broadcast}>
              {describe(one)}
            </option>
          ))}
        </select>
      </label>
      <button
        type="button"
        class="btn"
        disabled={ids.length >= RECORDINGS_MAX}
        onClick={() => change([...ids, id])}
      >
        {t.rerunAdd}
      </button>
    </>
  );
}

function Result({ channel }: { channel: string }) {
  const load = async () => resultOf(channel, await audienceOf(channel, 'live'));
  const result = useLoaded(load, channel).value;
  return result === undefined ? null : <p>{t.rerunResult(result)}</p>;
}

interface Props {
  channel: string;
  rerun: Rerun;
  /** Of the event. */
  minutes: number;
  change(rerun: Rerun): void;
}

function Recordings({ channel, rerun, minutes, change }: Props) {
  const { value: all, failed, again } = useLoaded(() => loadRecordings(channel), channel);
  if (!all) return failed ? <NoAnswer again={again} /> : <p role="status">{t.wait}</p>;
  const ids = rerun.recordings;
  const list = { all, ids, change: (recordings: string[]) => change({ ...rerun, recordings }) };
  const lengthMs = (id: string) => all.find((one) => one.broadcast === id)?.duration_ms ?? 0;
  const needed = Math.ceil(ids.reduce((sum, id) => sum + lengthMs(id), 0) / 60_000);
  if (ids.length === 0) return <Chooser {...list} />;
  return (
    <>
      <Chooser {...list} />
      <Chosen {...list} />
      <Result channel={channel} />
      {needed > minutes && (
        <p class="note warn" role="status">
          {t.rerunTooLong(needed)}
        </p>
      )}
      <Switch isOn={rerun.loop} change={(loop) => change({ ...rerun, loop })}>
        {t.rerunLoop}
      </Switch>
      {rerun.loop && <p class="muted small">{t.rerunEndless}</p>}
      <Switch isOn={rerun.record} change={(record) => change({ ...rerun, record })}>
        {t.rerunRecord}
      </Switch>
    </>
  );
}

export function RerunFields(props: Props) {
  const [isOn, setOn] = useState(props.rerun.recordings.length > 0);
  const toggle = (on: boolean) => {
    setOn(on);
    props.change({ ...props.rerun, recordings: [] });
  };
  return (
    <>
      <Switch isOn={isOn} change={toggle}>
        {t.rerunPlay}
      </Switch>
      {isOn && <Recordings {...props} />}
    </>
  );
}
