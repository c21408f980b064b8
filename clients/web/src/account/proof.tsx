// The present password, for changes that could take an account from its user.
import type { Me } from '../net/api';
import { PasswordField } from '../parts/field';
import { t } from '../text';

/** Users without a password prove it by a recent log-in. */
export function Proof({ user }: { user: Me }) {
  if (!user.has_password) return null;
  return (
    <PasswordField label={t.oldPassword} name="password" autocomplete="current-password" required />
  );
}
