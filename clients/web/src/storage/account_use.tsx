// What all channels of an account use of its budget.
import { clock } from '../app/format';
import { useLoaded } from '../app/hooks';
import { ask, type AccountStorage } from '../net/api';
import { Problem } from '../parts/problem';
import { t } from '../text';
import { size } from './size';

/** Without `user`, it is the own account. It loads again when `turn` changes. */
export function AccountUse({ user, turn = '' }: { user?: string; turn?: string }) {
  const path = user ? `/api/admin/users/${user}/storage` : '/api/me/storage';
  const { value } = useLoaded(() => ask<AccountStorage>('GET', path), `${path} ${turn}`);
  if (!value) return null;
  if (!value.ok) return <Problem why={value} />;
  const use = value.value;
  const used = size(use.counted_bytes ?? use.bytes);
  const sum = use.budget_bytes ? t.usedOfBudget(used, size(use.budget_bytes)) : used;
  const parts = t.accountUseParts(
    size(use.stored_bytes - (use.cache_bytes ?? 0)),
    size(use.upload_bytes - (use.original_bytes ?? 0)),
    size(use.log_bytes),
  );
  const recognised = Math.ceil((use.recognised_ms ?? 0) / 1000);
  return (
    <div>
      <p>{t.accountUse(use.user, sum)}</p>
      <p class="muted small">
        {parts} {use.incomplete && t.accountUseIncomplete}
      </p>
      {recognised > 0 && <p class="muted small">{t.accountRecognised(clock(recognised))}</p>}
    </div>
  );
}
