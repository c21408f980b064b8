// Who may watch, sign up and stream.
import { PrivateSite } from '../audience/private_site';
import { t } from '../text';
import { PolicyForm } from './policy_form';

export function Access() {
  return (
    <div class="stack wide-gap">
      <PrivateSite />
      <PolicyForm group="people" title={t.whoMayJoin} />
    </div>
  );
}
