// Who helps in a channel.
import { day } from '../app/format';
import { toast } from '../app/toast';
import { confirmRole } from '../audience/roles';
import { ask, type RoleList } from '../net/api';
import type { BodyOf } from 'weir-client/api/requests';
import { Field, SelectField } from '../parts/field';
import { CustomForm, type Values } from '../parts/form';
import { Rows } from '../parts/list';
import { Pebble } from '../parts/pebble';
import { explain } from '../parts/problem';
import { useList } from '../parts/use_list';
import { t } from '../text';

const ROLES = ['vip', 'moderator', 'editor'];

type Role = BodyOf<'PUT', '/api/channels/*/roles/*'>['role'];

export function Moderators({ channel }: { channel: string }) {
  const path = `/api/channels/${channel}/roles` as const;
  const list = useList<RoleList['roles'][number]>(path, 'roles');
  const set = async (user: string, role: Role) =>
    confirmRole(user, role)
      ? ask('PUT', `${path}/${encodeURIComponent(user)}`, { role })
      : undefined;
  const remove = async (user: string) => {
    const answer = await set(user, '');
    if (answer) toast(answer.ok ? t.saved : explain(answer));
    list.again();
  };
  const add = ({ user = '', role }: Values) =>
    set(user.trim().replace(/^@/, '').toLowerCase(), role as Role);
  const added = (_: unknown, form: HTMLFormElement) => {
    (form.elements.namedItem('user') as HTMLInputElement).value = '';
    toast(t.saved);
    list.again();
  };
  return (
    <div class="box stack">
      <p class="muted">{t.teamText}</p>
      <p class="muted">{t.teamWatches}</p>
      <CustomForm
        class="row wrap bottom"
        button={t.add}
        buttonClass="btn main"
        send={add}
        done={added}
      >
        <Field
          label={t.userName}
          name="user"
          required
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
        />
        <SelectField
          label={t.role}
          name="role"
          defaultValue="moderator"
          options={ROLES.map((r) => [r, t.roles[r] ?? r])}
        />
      </CustomForm>
      <Rows list={list} empty={t.nobodyYet}>
        {(r) => (
          <li key={r.user}>
            <Pebble user={r.user} size="s" />
            <div class="grow">
              <strong>
                <bdi>{r.user}</bdi>
              </strong>
              <p class="muted small">
                {t.roles[r.role] ?? r.role} · {t.byAt(r.by, day(r.since_ms))}
              </p>
            </div>
            <button type="button" class="btn danger" onClick={() => void remove(r.user)}>
              {t.remove}
            </button>
          </li>
        )}
      </Rows>
    </div>
  );
}
