// The URL of the channel's alerts, and a test of them.
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { audienceOf, isProtected } from '../audience/result';
import { useRoom } from '../chat/hooks';
import { ask } from '../net/api';
import { CopyField } from '../parts/field';
import { explain, Problem } from '../parts/problem';
import { t } from '../text';
import { TestAlert } from './test_alert';

function Address({ channel, needsKey }: { channel: string; needsKey?: boolean }) {
  const path = `/api/channels/${channel}/alerts/address` as const;
  const { value: answer, again } = useLoaded(() => ask('POST', path, {}), path);
  const page = `${location.origin}/-/alerts/${channel}`;
  const renew = async () => {
    if (!confirm(t.renewAlertsSure)) return;
    const renewed = await ask('POST', path, { renew: true });
    toast(renewed.ok ? t.saved : explain(renewed));
    again();
  };
  if (!answer) return null;
  if (!answer.ok) {
    return (
      <>
        {answer.code === 'forbidden' ? <p>{t.alertsOfOwner}</p> : <Problem why={answer} />}
        {needsKey === false && <CopyField label={t.publicAlerts} value={page} />}
      </>
    );
  }
  return (
    <>
      <CopyField label={t.link} value={`${page}?key=${answer.value.key}`} isSecret />
      <p class="muted small">{t.secretAlertsHint}</p>
      <p>
        <button type="button" class="btn line danger" onClick={() => void renew()}>
          {t.renewAlerts}
        </button>
      </p>
    </>
  );
}

export function AlertsPage({ channel }: { channel: string }) {
  const room = useRoom(channel);
  const needsKey = useLoaded(() => audienceOf(channel, 'live').then(isProtected), channel).value;
  return (
    <section class="box stack">
      <h2>{t.alerts}</h2>
      <p>{t.alertsText}</p>
      {room && <TestAlert room={room} needsKey={needsKey !== false} />}
      <Address channel={channel} needsKey={needsKey} />
    </section>
  );
}
