// The captions of a recording, for its editors.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { ask, channel as loadChannel } from '../net/api';
import type { CaptionList, CaptionTrack, NewCaptions } from '../net/api';
import { NoAnswer } from '../parts/empty';
import { Field } from '../parts/field';
import { Dialog } from '../parts/dialog';
import { CustomForm, type Values } from '../parts/form';
import { Icon } from '../parts/icon';
import { LanguageField } from '../parts/language_field';
import { explain, invalid, Problem, type Why } from '../parts/problem';
import { trackName } from '../player/caption_languages';
import { readsEnglish, t } from '../text';
import { transcriptLink } from '../videos/links';
import { Transcription } from './transcription';

const FILE_BYTES_MAX = 8 << 20;

/** The node's English names the exact fault. Other languages keep its line. */
function worded(why: Why): string {
  const line = /^line (\d+):/.exec(why.message)?.[1];
  return line && !readsEnglish() ? t.captionsBadLine(line) : explain(why);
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
  const { encoding, skipped, sample } = stored;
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
      {stored.invalid && (
        <div class="note warn">
          <Icon name="warn" />
          <div class="grow">
            <strong>{t.captionsInvalid(stored.invalid)}</strong>
            {faultsOf(stored).map((text) => (
              <p key={text}>{text}</p>
            ))}
          </div>
        </div>
      )}
    </div>
  );
}

interface UploadProps {
  path: CaptionsPath;
  /** The channel's language, or ''. */
  spoken: string;
  done(): void;
}

function Upload({ path, spoken, done }: UploadProps) {
  const [stored, show] = useState<NewCaptions>();
  const send = async ({ language = '' }: Values, form: HTMLFormElement) => {
    const file = new FormData(form).get('file') as File;
    show(undefined);
    if (file.size > FILE_BYTES_MAX) return invalid('file', t.captionsTooLarge);
    const answer = await ask('PUT', `${path}/${language}`, file);
    return !answer.ok && answer.code === 'captions' ? invalid('file', worded(answer)) : answer;
  };
  const finish = (answer: NewCaptions) => {
    show(answer);
    done();
  };
  return (
    <CustomForm send={send} done={finish} button={t.add}>
      <LanguageField
        label={t.language}
        hint={t.captionsLanguageHint}
        name="language"
        defaultValue={spoken || document.documentElement.lang}
        required
      />
      <Field label={t.captionsFile} type="file" name="file" accept=".vtt,.srt,.txt" required />
      {stored && <Result stored={stored} />}
    </CustomForm>
  );
}

interface Props {
  channel: string;
  broadcast: string;
  changed?: () => void;
  /** Opens the transcript, if this page has one. */
  correct?: (language: string) => void;
}

interface TrackProps extends Omit<Props, 'changed'> {
  track: CaptionTrack;
  removed(): void;
}

function Track({ channel, broadcast, correct, track, removed }: TrackProps) {
  const [isAsking, setAsking] = useState(false);
  const [why, setWhy] = useState<Why>();
  const name = trackName(track);
  const open = (e: MouseEvent) => {
    if (correct) e.preventDefault();
    correct?.(track.language);
  };
  const remove = async () => {
    const answer = await ask('DELETE', track.download as `${CaptionsPath}/${string}`);
    if (answer.ok) removed();
    else setWhy(answer);
  };
  return (
    <li class="wrap">
      <div class="grow">
        <strong>{name}</strong>
        <p class="muted small">{t.captionsCount(track.cues)}</p>
      </div>
      <a
        class="btn"
        href={transcriptLink(channel, broadcast, track.language)}
        aria-label={`${t.correctCaptions}: ${name}`}
        onClick={open}
      >
        {t.correctCaptions}
      </a>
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

async function languageOf(channel: string): Promise<string> {
  const known = await loadChannel(channel).catch(() => undefined);
  return known?.language ?? '';
}

export function Captions({ changed, ...video }: Props) {
  const { channel, broadcast } = video;
  const path = `/api/channels/${channel}/broadcasts/${broadcast}/captions` as const;
  const { value, failed, again } = useLoaded(async () => {
    const answer = await ask<CaptionList>('GET', path);
    if (!answer.ok) throw new Error(answer.message);
    return answer.value.captions;
  }, path);
  const { value: spoken } = useLoaded(() => languageOf(channel), channel);
  const done = () => {
    again();
    changed?.();
  };
  if (failed && !value) return <NoAnswer again={again} />;
  return (
    <div class="box stack">
      <h2>{t.captionsTab}</h2>
      {value?.length === 0 && <p class="muted">{t.captionsNone}</p>}
      <ul class="list">
        {value?.map((track) => (
          <Track key={track.language} {...video} track={track} removed={done} />
        ))}
      </ul>
      <Transcription
        channel={channel}
        broadcast={broadcast}
        tracks={value?.length}
        progressed={(isDone) => (isDone ? done() : again())}
      />
      {spoken !== undefined && <Upload path={path} spoken={spoken} done={done} />}
    </div>
  );
}
