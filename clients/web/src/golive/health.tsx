// What the encoder sends, and what would make it better.
import { useLoaded } from '../app/hooks';
import { ask, askAt, usualOrigin, type StreamHealth } from '../net/api';
import { Icon } from '../parts/icon';
import { later } from '../parts/later';
import { tenths } from '../app/format';
import { t } from '../text';
import { HoldNote } from './hold';

export const RecordingNote = later(
  async () => (await import('./recording_note')).RecordingNote,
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

function Advice({ code, level, value = 0 }: NonNullable<StreamHealth['advice']>[number]) {
  const isGood = level === 'good';
  const text = isGood ? t.adviceGood[code] : t.adviceBad[code]?.(tenths(value ?? 0));
  const alarm = level === 'warn' ? 'warm' : 'bad';
  if (!text) return null;
  return (
    <li>
      <Icon name={isGood ? 'check' : 'warn'} class={isGood ? 'good' : alarm} />
      <div class="grow">
        <strong>{text}</strong>
        {!isGood && <p class="muted small">{t.adviceFix[code]}</p>}
      </div>
    </li>
  );
}

export function Health({ measured }: { measured: StreamHealth }) {
  const { video, bitrate = 0, advice = [], encoder, source, backup_ready: hasBackup } = measured;
  if (source === 'placeholder')
    return (
      <p class="note warn">
        <Icon name="warn" />
        <span>{t.placeholderOnAir}</span>
      </p>
    );
  if (source === 'rerun') return <p class="note">{t.rerunOnAir}</p>;
  const at = (level: string) => advice.filter((a) => a.level === level);
  const flaws = [...at('bad'), ...at('warn')];
  const passed = at('good');
  return (
    <div class="box stack">
      <h2>{flaws.length === 0 ? t.streamFine : t.streamAdvice(flaws.length)}</h2>
      {source === 'backup' && (
        <p class="note warn">
          <Icon name="warn" />
          <span>{t.backupOnAir}</span>
        </p>
      )}
      {source === 'pull' && <p class="note">{t.pulledSourceOnAir}</p>}
      {(hasBackup || flaws.length > 0) && (
        <ul class="list">
          {hasBackup && (
            <li>
              <Icon name="check" class="good" />
              <strong class="grow">{t.backupReady}</strong>
            </li>
          )}
          {flaws.map((a) => (
            <Advice key={a.code} {...a} />
          ))}
        </ul>
      )}
      {passed.length > 0 && (
        <details>
          <summary>{t.checksPassed(passed.length)}</summary>
          <ul class="list">
            {passed.map((a) => (
              <Advice key={a.code} {...a} />
            ))}
          </ul>
        </details>
      )}
      <p class="muted small num" dir="ltr">
        {video &&
          `${video.width}×${video.height}, ${Math.round(video.frame_rate)}/s, ${video.codec}, `}
        {tenths(bitrate / 1e6)} Mbit/s{encoder && `, ${encoder}`}
      </p>
    </div>
  );
}
