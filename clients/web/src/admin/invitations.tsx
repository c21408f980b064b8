// Who may sign up and stream, and invitations.
import { useState } from 'preact/hooks';
import { toast } from '../app/toast';
import { ask } from '../net/api';
import { CopyField } from '../parts/field';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { t } from '../text';
import { PolicyForm } from './policy_form';

export function Invitations() {
  const [code, show] = useState<string>();
  const invite = async () => {
    const answer = await ask('POST', '/api/admin/invitations', {});
    if (answer.ok) show(answer.value.invitation);
    else toast(explain(answer));
  };
  return (
    <div class="cols">
      <PolicyForm group="people" title={t.whoMayJoin} />
      <div class="box stack">
        <p><button type="button" class="btn main" onClick={() => void invite()}><Icon name="plus" />{t.invite}</button></p>
        {code && <CopyField label={t.invitationLink} value={`${location.origin}/-/signup?invitation=${encodeURIComponent(code)}`} />}
      </div>
    </div>
  );
}
