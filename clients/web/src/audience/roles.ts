// Each role opens protected video, so giving one asks first.
import { t } from '../text';

const WITH_DRAFTS = ['editor', 'staff', 'operator'];

/** `role` '' takes a role away, which needs no question. */
export function confirmRole(user: string, role: string): boolean {
  if (role === '') return true;
  return confirm(WITH_DRAFTS.includes(role) ? t.roleSeesDrafts(user) : t.roleSeesVideo(user));
}
