// Sends an alert that only the alerts page shows.
import { toast } from '../app/toast';
import { useAct, type InRoom } from '../chat/hooks';
import { Icon } from '../parts/icon';
import { t } from '../text';

export function TestAlert({ room, needsKey }: InRoom & { needsKey: boolean }) {
  const { act, problem } = useAct(room);
  const send = async () => {
    if (await act({ type: 'test_alert' })) toast(needsKey ? t.testAlertNeedsKey : t.testAlertSent);
  };
  return (
    <>
      <p>
        <button type="button" class="btn" disabled={!room.you.value} onClick={() => void send()}>
          <Icon name="bell" />
          {t.sendTestAlert}
        </button>
      </p>
      {problem}
    </>
  );
}
