// Who may sign up and stream, and invitations.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { LinkList } from '../groups/links';
import { ask, type InvitationList } from '../net/api';
import { CopyField } from '../parts/field';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { t } from '../text';

const PATH = '/api/admin/invitations';

export function Invitations() {
  const [code, show] = useState<string>();
  const { value: list, again } = useLoaded(() => ask<InvitationList>('GET', PATH), PATH);
  const invite = async () => {
    const answer = await ask('POST', PATH, {});
    if (answer.ok) show(answer.value.invitation);
    else toast(explain(answer));
    again();
  };
  return (
    <div class="cols">
      <div class="box stack">
        <p><button type="button" class="btn main" onClick={() => void invite()}><Icon name="plus" />{t.invite}</button></p>
        {code && <CopyField label={t.invitationLink} value={`${location.origin}/-/signup?invitation=${encodeURIComponent(code)}`} />}
        {list?.ok && <LinkList base="/api/admin" links={list.value.invitations} changed={again} />}
      </div>
    </div>
  );
}
