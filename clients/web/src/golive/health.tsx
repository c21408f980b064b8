// The state of a channel's encoder, and why it is not on air.
import { useLoaded } from '../app/hooks';
import { ask, askAt, usualOrigin, type StreamHealth } from '../net/api';
import { Icon } from '../parts/icon';
import { later } from '../parts/later';
import { t, withTexts } from '../text';

export const RecordingNote = later(
  async () => (await withTexts('recording_note', import('./recording_note'))).RecordingNote,
  () => null,
);
export const CaptionsNote = later(
  async () => (await withTexts('captions_note', import('./captions_note'))).CaptionsNote,
  () => null,
);
const HoldNote = later(
  async () => (await withTexts('hold', import('./hold'))).HoldNote,
  () => null,
);

const REFRESH_MS = 5000;

/** The reason is the node's message to the encoder, which is in English. */
function Refusal({ reason, at_ms }: NonNullable<StreamHealth['refusal']>) {
  const time = new Date(at_ms).toLocaleTimeString(document.documentElement.lang, {
    timeStyle: 'short',
  });
  return (
    <p class="note warn" role="status">
      <Icon name="warn" />
      <span>
        <strong>{t.encoderRefused(time)}</strong> <bdi lang="en">{reason}</bdi>
      </span>
    </p>
  );
}

/** Without a quorum, no node confirms a log-in. An absent encoder fails only the health. */
async function loadHealth(channel: string) {
  const answer = await ask<StreamHealth>('GET', `/api/channels/${channel}/health`);
  if (answer.ok) return answer;
  const login = await askAt(usualOrigin(), 'GET', '/api/me');
  if (!login.ok && login.status >= 500) throw new Error(login.message);
  return answer;
}

/** During an outage of the site, it is `failed`, and keeps its last value. */
export function useHealth(channel: string) {
  return useLoaded(() => loadHealth(channel), channel, REFRESH_MS);
}

/** Why an encoder is not on air. */
export function EncoderNote({
  channel,
  health,
}: {
  channel: string;
  health: ReturnType<typeof useHealth>;
}) {
  const { value } = health;
  if (!value?.ok) return null;
  const { live, refusal, hold, recording, second_encoder: hasSecond } = value.value;
  if (hold && (!live || hold.pauses))
    return <HoldNote channel={channel} hold={hold} onLifted={() => health.again()} />;
  if (hasSecond)
    return (
      <p class="note warn" role="status">
        <Icon name="warn" />
        <span>{t.secondEncoder}</span>
      </p>
    );
  const repeatsRecordingNote = live && recording?.reason === 'no_space';
  return refusal && !repeatsRecordingNote ? <Refusal {...refusal} /> : null;
}
