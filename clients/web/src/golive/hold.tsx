// After the end of a broadcast, encoders are refused until the team allows them again.
import { toast } from '../app/toast';
import { ask, type Hold } from '../net/api';
import { explain } from '../parts/problem';
import { t } from '../text';

interface Props {
  channel: string;
  hold: Hold;
  onLifted: () => void;
}

export function HoldNote({ channel, hold, onLifted }: Props) {
  const lift = async () => {
    const answer = await ask('DELETE', `/api/channels/${channel}/hold`);
    const done = hold.pauses ? t.pauseLifted : t.pressStart;
    toast(answer.ok ? done : explain(answer));
    onLifted();
  };
  const text = hold.pauses ? t.holdPauses : t.holdText;
  return (
    <div class="box stack" role="status">
      <h2>{hold.by_staff ? t.holdByStaff : t.holdTitle}</h2>
      <p>{hold.locked ? t.holdLocked : text}</p>
      <p>
        <button type="button" class="btn main" disabled={hold.locked} onClick={() => void lift()}>
          {t.holdLift}
        </button>
      </p>
    </div>
  );
}
