// The camera or other source that the site fetches for a channel, and its status.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type Pull, type PulledSource } from '../net/api';
import { PasswordField } from '../parts/field';
import { Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { t } from '../text';

const REFRESH_MS = 3000;

function Sign({ state }: { state: PulledSource['state'] }) {
  if (state === 'live' || state === 'standby') return <Icon name="check" class="good" />;
  return state === 'failed' ? <Icon name="warn" class="warm" /> : <Icon name="cam" class="muted" />;
}

function statusOf({ state, problem }: PulledSource) {
  if (!problem) return t.pullStates[state] ?? t.targetStates[state];
  if (problem === 'suspended') return t.channelSuspended;
  const text = t.pullProblems[problem] ?? t.targetProblems[problem] ?? problem;
  return ['held', 'unreadable'].includes(problem) ? text : `${text} ${t.targetStates.retrying}`;
}

function Status({
  source,
  path,
  changed,
}: {
  source: PulledSource;
  path: `/api/channels/${string}/pull`;
  changed: () => void;
}) {
  const change = async (method: 'PUT' | 'DELETE', body?: { paused: boolean }) => {
    const answer = await ask(method, path, body);
    toast(answer.ok ? t.saved : explain(answer));
    changed();
  };
  return (
    <ul class="list">
      <li class="wrap">
        <Sign state={source.state} />
        <div class="grow" role="status">
          <strong>
            <bdi>{source.server}</bdi>
          </strong>
          <p class="muted small">{statusOf(source)}</p>
          {source.detail && (
            <p class="muted small">
              <bdi lang="en">{source.detail}</bdi>
            </p>
          )}
        </div>
        <button
          type="button"
          class="btn"
          onClick={() => void change('PUT', { paused: !source.paused })}
        >
          {source.paused ? t.resumeTarget : t.pauseTarget}
        </button>
        <button
          type="button"
          class="btn danger"
          onClick={() => confirm(t.pullRemoveSure) && void change('DELETE')}
        >
          {t.remove}
        </button>
      </li>
    </ul>
  );
}

/** Without `hasForm`, it shows only a source that is set. */
export function Source({ channel, hasForm = false }: { channel: string; hasForm?: boolean }) {
  const path = `/api/channels/${channel}/pull` as const;
  const [isSet, noteSet] = useState(false);
  const load = async () => {
    const answer = await ask<Pull>('GET', path);
    if (!answer.ok) return undefined; // a failed refresh keeps what is being typed
    noteSet(answer.value.source !== null);
    return answer.value;
  };
  const everyMs = isSet ? REFRESH_MS : 0;
  const { value, again } = useLoaded(load, `${channel} ${everyMs}`, everyMs, undefined, true);
  const canSet = hasForm && value?.enabled;
  if (!value) return null;
  if (!value.source && !canSet) return hasForm ? <p class="note">{t.pullIsOff}</p> : null;
  const hint = (
    <>
      <bdi>rtsp://user:password@host:554/path</bdi>
      <br />
      {t.pullHint}
    </>
  );
  return (
    <section class="box stack" aria-label={t.pullTitle}>
      <h2>{t.pullTitle}</h2>
      {canSet && <p class="muted">{t.pullText}</p>}
      {value.source && <Status source={value.source} path={path} changed={again} />}
      {canSet && (
        <Form
          method="PUT"
          path={path}
          button={t.pullConnect}
          done={(_, form) => {
            form.reset();
            again();
          }}
        >
          <PasswordField
            label={value.source ? t.pullNewAddress : t.pullAddress}
            hint={hint}
            name="address"
            required
            dir="auto"
            autocomplete="new-password"
          />
        </Form>
      )}
    </section>
  );
}
