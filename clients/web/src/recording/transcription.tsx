// How far the speech server has come with a recording, and the button that starts it.
import { useEffect, useRef } from 'preact/hooks';
import { timeOfDay } from '../app/format';
import { useLoaded } from '../app/hooks';
import { ask, type AutomaticCaptions, type Transcription as State } from '../net/api';
import { CustomForm } from '../parts/form';
import { Icon } from '../parts/icon';
import { t } from '../text';
import { withCaptionText } from './refusals';

const REFRESH_MS = 3000;
const UNFINISHED = ['waiting', 'running', 'retrying'];

async function load(channel: string, path: string) {
  const [state, setup] = await Promise.all([
    ask<State>('GET', path),
    ask<AutomaticCaptions>('GET', `/api/channels/${channel}/captions/automatic`),
  ]);
  if (state.ok && setup.ok) return { state: state.value, setup: setup.value };
  if ([state, setup].some((answer) => !answer.ok && answer.status === 404)) return null; // 0.5
  throw new Error('the state of the transcription is unknown');
}

/** The message is the node's, and is in English. */
function Progress({ state, percent = 0, message, retry_at_ms: retryAt }: State) {
  const hasTrouble = state === 'retrying' || state === 'stopped';
  return (
    <div class={hasTrouble ? 'note warn' : 'note'}>
      <Icon name={hasTrouble ? 'warn' : 'cc'} />
      <div class="grow stack tight">
        <strong role="status">{t.transcriptionStates[state]}</strong>
        {message && (
          <p>
            <bdi lang="en">{message.charAt(0).toUpperCase() + message.slice(1)}</bdi>
          </p>
        )}
        {UNFINISHED.includes(state) && (
          <p class="muted small num">
            {t.transcribedShare(percent)} {retryAt && t.nextAttemptAt(timeOfDay(retryAt))}
          </p>
        )}
      </div>
    </div>
  );
}

interface Props {
  channel: string;
  broadcast: string;
  /** Their number. Deleting a track changes the state. */
  tracks?: number;
  /** Called when there are more cues, and with true when the last ones have come. */
  progressed(isDone: boolean): void;
}

export function Transcription({ channel, broadcast, tracks, progressed }: Props) {
  const path = `/api/channels/${channel}/broadcasts/${broadcast}/transcription` as const;
  const { value, again } = useLoaded(() => load(channel, path), path);
  const isUnfinished = UNFINISHED.includes(value?.state.state ?? '');
  const wasUnfinished = useRef(false);
  useEffect(() => {
    const timer = isUnfinished ? setTimeout(again, REFRESH_MS) : undefined;
    return () => clearTimeout(timer);
  }, [value]);
  useEffect(() => {
    if (wasUnfinished.current) progressed(!isUnfinished);
    wasUnfinished.current = isUnfinished;
  }, [isUnfinished, value?.state.percent]);
  useEffect(() => {
    if (value) again();
  }, [tracks]);
  if (!value) return null;
  const { state, setup } = value;
  const isSetUp = setup.mode !== 'off' && setup.server !== null;
  const isComplete =
    state.state === 'done' && state.percent === 100 && state.language === setup.language;
  const started = () => {
    wasUnfinished.current = true;
    again();
  };
  return (
    <section class="stack" aria-label={t.automaticCaptions}>
      {state.state !== 'none' && <Progress {...state} />}
      {isSetUp && !isUnfinished && !isComplete && (
        <CustomForm
          send={async () => withCaptionText(await ask('POST', path))}
          done={started}
          button={t.transcribe}
          buttonClass="btn"
        />
      )}
      {!isSetUp && (
        <p>
          <a href={`/-/go-live/${channel}/captions`}>{t.setUpAutomaticCaptions}</a>
        </p>
      )}
    </section>
  );
}
