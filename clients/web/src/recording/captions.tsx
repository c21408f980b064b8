// The captions of a recording, for its editors.
import { useId, useState } from 'preact/hooks';
import { languageName } from '../app/format';
import { useLoaded } from '../app/hooks';
import { ask, type CaptionList, type CaptionTrack, type NewCaptions } from '../net/api';
import { NoAnswer } from '../parts/empty';
import { Field } from '../parts/field';
import { Dialog } from '../parts/dialog';
import { Icon } from '../parts/icon';
import { Problem, type Why } from '../parts/problem';
import { LANGUAGES, readsEnglish, t } from '../text';

const FILE_BYTES_MAX = 8 << 20;

const said = (message: string): Why => ({ status: 400, code: '', message });

/** The node's English names the exact fault. Other languages keep its line. */
function worded(why: Why): Why {
  const line = /^line (\d+):/.exec(why.message)?.[1];
  return line && !readsEnglish() ? said(t.captionsBadLine(line)) : why;
}

type CaptionsPath = `/api/channels/${string}/broadcasts/${string}/captions`;

/** One sentence for each cause, with its lines. */
function faultsOf({ skipped_lines: faults = [] }: NewCaptions): string[] {
  const lines = new Map<string, number[]>();
  for (const { line, reason, message } of faults) {
    const cause = t.captionsFaults[reason] ?? message;
    lines.set(cause, [...(lines.get(cause) ?? []), line]);
  }
  return [...lines].map(([cause, all]) => t.captionsLines(cause, all.length, all.join(', ')));
}

function Result({ stored }: { stored: NewCaptions }) {
  const { encoding, skipped, sample, invalid } = stored;
  return (
    <div class="stack" role="status">
      <div class="note">
        <Icon name="info" />
        <div class="grow">
          <p>
            {t.captionsStored(encoding)} {skipped > 0 && t.captionsSkipped(skipped)}
          </p>
          {sample && (
            <p>
              {t.captionsCheck} <q dir="auto">{sample}</q>
            </p>
          )}
        </div>
      </div>
      {invalid && (
        <div class="note warn">
          <Icon name="warn" />
          <div class="grow">
            <strong>{t.captionsInvalid(invalid)}</strong>
            {faultsOf(stored).map((text) => (
              <p key={text}>{text}</p>
            ))}
          </div>
        </div>
      )}
    </div>
  );
}

function Upload({ path, done }: { path: CaptionsPath; done(): void }) {
  const list = useId();
  const [state, set] = useState<{ isBusy?: boolean; why?: Why; stored?: NewCaptions }>({});
  const submit = async (e: SubmitEvent) => {
    e.preventDefault();
    const values = new FormData(e.currentTarget as HTMLFormElement);
    const file = values.get('file') as File;
    const language = encodeURIComponent(String(values.get('language')).trim());
    if (file.size > FILE_BYTES_MAX) return set({ why: said(t.captionsTooLarge) });
    set({ isBusy: true });
    const answer = await ask('PUT', `${path}/${language}`, file);
    set(answer.ok ? { stored: answer.value } : { why: worded(answer) });
    if (answer.ok) done();
  };
  const { isBusy, why, stored } = state;
  return (
    <form class="stack" onSubmit={(e) => void submit(e)}>
      <Field
        label={t.language}
        hint={t.captionsLanguageHint}
        name="language"
        list={list}
        defaultValue={document.documentElement.lang}
        autocapitalize="none"
        required
      />
      <datalist id={list}>
        {Object.keys(LANGUAGES).map((code) => (
          <option key={code} value={code} label={languageName(code)} />
        ))}
      </datalist>
      <label class="field">
        {t.captionsFile}
        <input type="file" name="file" accept=".vtt,.srt,.txt" required />
      </label>
      {why && <Problem why={why} />}
      {stored && <Result stored={stored} />}
      <button class="btn main" disabled={isBusy} aria-busy={isBusy}>
        {isBusy ? t.wait : t.add}
      </button>
    </form>
  );
}

function Track({ track, removed }: { track: CaptionTrack; removed(): void }) {
  const [isAsking, setAsking] = useState(false);
  const [why, explain] = useState<Why>();
  const name = languageName(track.language);
  const remove = async () => {
    const answer = await ask('DELETE', track.download as `${CaptionsPath}/${string}`);
    if (answer.ok) removed();
    else explain(answer);
  };
  return (
    <li>
      <div class="grow">
        <strong>{name}</strong>
        <p class="muted small">{t.captionsCount(track.cues)}</p>
      </div>
      <a class="btn" href={track.download} download aria-label={`${t.download}: ${name}`}>
        {t.download}
      </a>
      <button
        type="button"
        class="ib"
        aria-label={`${t.delete}: ${name}`}
        onClick={() => setAsking(true)}
      >
        <Icon name="bin" />
      </button>
      {isAsking && (
        <Dialog title={t.captionsDeleteAsk(name)} close={() => setAsking(false)}>
          {why && <Problem why={why} />}
          <button type="button" class="btn danger" onClick={() => void remove()}>
            {t.delete}
          </button>
        </Dialog>
      )}
    </li>
  );
}

interface Props {
  channel: string;
  broadcast: string;
  changed(): void;
}

export function Captions({ channel, broadcast, changed }: Props) {
  const path = `/api/channels/${channel}/broadcasts/${broadcast}/captions` as const;
  const { value, failed, again } = useLoaded(async () => {
    const answer = await ask<CaptionList>('GET', path);
    if (!answer.ok) throw new Error(answer.message);
    return answer.value.captions;
  }, path);
  const done = () => {
    again();
    changed();
  };
  if (failed && !value) return <NoAnswer again={again} />;
  return (
    <div class="box stack">
      <h2 class="sr">{t.captionsTab}</h2>
      {value?.length === 0 && <p class="muted">{t.captionsNone}</p>}
      <ul class="list">
        {value?.map((track) => (
          <Track key={track.language} track={track} removed={done} />
        ))}
      </ul>
      <Upload path={path} done={done} />
    </div>
  );
}
