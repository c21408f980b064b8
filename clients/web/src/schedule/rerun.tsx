// The recordings that an event plays.
import { useState } from 'preact/hooks';
import { clock, dateOf } from '../app/format';
import { useLoaded } from '../app/hooks';
import { audienceOf, resultOf } from '../audience/result';
import { ask, type Broadcast } from '../net/api';
import { NoAnswer } from '../parts/empty';
import { Switch } from '../parts/field';
import { List } from '../parts/list';
import { useList } from '../parts/use_list';
import { t } from '../text';

const RECORDINGS_MAX = 50;
const WORDS_MAX = 50;

export interface Rerun {
  recordings: string[];
  loop: boolean;
  record: boolean;
}

/** Those of these videos that still exist. */
async function loadChosen(channel: string, ids: string[]) {
  const known = new Map<string, Broadcast>();
  const load = async (id: string) => {
    const answer = await ask<Broadcast>('GET', `/api/channels/${channel}/broadcasts/${id}`);
    if (answer.ok) known.set(id, answer.value);
    else if (answer.status !== 404) throw new Error(answer.message);
  };
  await Promise.all(ids.map(load));
  return known;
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
  const [wanted, choose] = useState('');
  const usual = all.find((one) => !one.draft) ?? all[0];
  const id = (all.find((one) => one.broadcast === wanted) ?? usual)?.broadcast;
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
  const ids = rerun.recordings;
  const [words, setWords] = useState('');
  const query = new URLSearchParams({ personal: '1', order: 'newest', ...(words && { q: words }) });
  const videos = useList<Broadcast>(`/api/channels/${channel}/broadcasts?${query}`, 'broadcasts');
  const { value: known, failed, again } = useLoaded(() => loadChosen(channel, ids), channel);
  if (!known) return failed ? <NoAnswer again={again} /> : <p role="status">{t.wait}</p>;
  for (const one of videos.items ?? []) known.set(one.broadcast, one);
  const all = [...known.values()];
  const list = { all, ids, change: (recordings: string[]) => change({ ...rerun, recordings }) };
  const chooser = (
    <div class="stack">
      {(videos.hasMore || words !== '' || !videos.items) && (
        <label class="field">
          {t.search}
          <input
            type="search"
            onKeyDown={(e) => e.key === 'Enter' && e.preventDefault()}
            dir="auto"
            maxLength={WORDS_MAX}
            onInput={(e) => setWords(e.currentTarget.value.trim())}
          />
        </label>
      )}
      <List list={videos} empty={words ? t.rerunNoMatch : t.rerunNoRecordings}>
        {(items) => <Chooser {...list} all={items.filter((one) => !one.live)} />}
      </List>
    </div>
  );
  const lengthMs = (id: string) => all.find((one) => one.broadcast === id)?.duration_ms ?? 0;
  const needed = Math.ceil(ids.reduce((sum, id) => sum + lengthMs(id), 0) / 60_000);
  if (ids.length === 0) return chooser;
  return (
    <>
      {chooser}
      {/* So the form notices a changed list. */}
      <input type="hidden" value={ids.join()} />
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
