// Tells the operator that an upgrade can still be rolled back.
import { day } from '../app/format';
import type { NodeList } from '../net/api';
import { Icon } from '../parts/icon';
import { t } from '../text';

const COMMAND = 'weir cluster finalize';

type Upgrade = NonNullable<NodeList['upgrade']>;

function nextStep({ state, waits_for: blocker, finalize_ms: ms }: Upgrade): string {
  if (blocker?.reason === 'down') return t.upgrade.nodeDown(blocker.node);
  if (blocker) return t.upgrade.nodeOlder(blocker.node);
  if (state === 'rolling') return t.upgrade.rolling;
  return ms === null ? t.upgrade.manual : t.upgrade.due(day(ms));
}

export function UpgradeNote({ upgrade }: { upgrade: Upgrade | undefined }) {
  if (!upgrade?.rollback_to) return null;
  const mayFinalize = upgrade.state === 'pending' && !upgrade.waits_for;
  return (
    <p class="note">
      <Icon name="server" />
      <span>
        <strong>{t.upgrade.open(upgrade.rollback_to)}</strong> {nextStep(upgrade)}{' '}
        {mayFinalize && <code>{COMMAND}</code>}
      </span>
    </p>
  );
}
