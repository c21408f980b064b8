// Who is told that a followed channel is live, and how.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { day } from '../app/format';
import { toast } from '../app/toast';
import { siteName } from '../brand/brand';
import { ask, type Me, type NotifySettings } from '../net/api';
import { Switch } from '../parts/field';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { t } from '../text';

const canPush = 'serviceWorker' in navigator && 'PushManager' in window && window.isSecureContext;

function base64(key: ArrayBuffer | null): string {
  return btoa(String.fromCharCode(...new Uint8Array(key ?? new ArrayBuffer(0))))
    .replace(/\+/g, '-')
    .replace(/\//g, '_')
    .replace(/=+$/, '');
}

function bytes(text: string): Uint8Array<ArrayBuffer> {
  const plain = atob(text.replace(/-/g, '+').replace(/_/g, '/'));
  return Uint8Array.from(plain, (c) => c.charCodeAt(0));
}

/** The browser's name, so that users recognise their devices. */
function deviceName(): string {
  const agent = navigator.userAgent;
  const browser =
    [
      ['Edg/', 'Edge'],
      ['Firefox/', 'Firefox'],
      ['Chrome/', 'Chrome'],
      ['Safari/', 'Safari'],
    ].find(([mark]) => agent.includes(mark!))?.[1] ?? '';
  const system = /\(([^;)]+)/.exec(agent)?.[1] ?? '';
  return `${browser}, ${system}`.slice(0, 60);
}

async function subscribe(key: string): Promise<string | undefined> {
  if ((await Notification.requestPermission()) !== 'granted') return t.notAllowed;
  const worker = await navigator.serviceWorker.register('/sw.js');
  await navigator.serviceWorker.ready;
  const push = await worker.pushManager.subscribe({
    userVisibleOnly: true,
    applicationServerKey: bytes(key),
  });
  const answer = await ask('POST', '/api/me/push', {
    endpoint: push.endpoint,
    p256dh: base64(push.getKey('p256dh')),
    auth: base64(push.getKey('auth')),
    name: deviceName(),
  });
  return answer.ok ? undefined : explain(answer);
}

export function Notifications({ user }: { user: Me }) {
  const { value, again } = useLoaded(
    () => ask<NotifySettings>('GET', '/api/me/notifications'),
    'notifications',
  );
  const [isBusy, busy] = useState(false);
  const settings = value?.ok ? value.value : undefined;
  const set = async (change: Partial<NotifySettings>) => {
    const answer = await ask('PUT', '/api/me/notifications', change);
    if (!answer.ok) toast(explain(answer));
    again();
  };
  const add = async () => {
    busy(true);
    const problem = await subscribe(settings!.push_key).catch((e: Error) => e.message);
    busy(false);
    toast(problem ?? t.saved);
    again();
  };
  if (!settings) return <div class="box">{value && !value.ok ? explain(value) : t.loading}</div>;
  return (
    <div class="box stack">
      <h2>{t.tellMeLive}</h2>
      <Switch isOn={settings.live_push} change={(on) => void set({ live_push: on })}>
        {t.byPush}
        <br />
        <span class="muted small">{t.byPushText}</span>
      </Switch>
      <Switch
        isOn={settings.live_email}
        disabled={!user.verified}
        change={(on) => void set({ live_email: on })}
      >
        {t.byEmail}
        <br />
        <span class="muted small">{user.verified ? <bdi>{user.email}</bdi> : t.needsEmail}</span>
      </Switch>
      <ul class="list">
        {settings.devices.map((d) => (
          <li key={d.id}>
            <Icon name="bell" />
            <div class="grow">
              <bdi>{d.name || d.id}</bdi>
              <p class="muted small">{t.sinceDay(day(d.created_ms))}</p>
            </div>
            <button
              type="button"
              class="btn"
              onClick={() => void ask('DELETE', `/api/me/push/${d.id}`).then(again)}
            >
              {t.remove}
            </button>
          </li>
        ))}
      </ul>
      {canPush ? (
        <p>
          <button type="button" class="btn main" disabled={isBusy} onClick={() => void add()}>
            <Icon name="bell" />
            {t.thisBrowser}
          </button>
        </p>
      ) : (
        <p class="note warn">
          <Icon name="info" />
          <span>{t.noPush(siteName())}</span>
        </p>
      )}
    </div>
  );
}
