// Sends an alert that only the alerts page shows. With a kind, it has that kind's saved design.
import { toast } from '../app/toast';
import { useAct, type InRoom } from '../chat/hooks';
import { Icon } from '../parts/icon';
import { t } from '../text';

export function TestAlert({ room, needsKey, kind }: InRoom & { needsKey: boolean; kind?: string }) {
  const { act, problem } = useAct(room);
  const send = async () => {
    if (!(await act({ type: 'test_alert', kind }))) return;
    toast(needsKey ? t.testAlertNeedsKey : t.testAlertSent);
  };
  return (
    <>
      <p>
        <button type="button" class="btn" disabled={!room.you.value} onClick={() => void send()}>
          <Icon name="bell" />
          {kind ? t.alertTestSaved : t.sendTestAlert}
        </button>
      </p>
      {problem}
    </>
  );
}
