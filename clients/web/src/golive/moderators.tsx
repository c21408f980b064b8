// Who helps in a channel.
import { useLoaded } from '../app/hooks';
import { day } from '../app/format';
import { toast } from '../app/toast';
import { confirmRole } from '../audience/roles';
import { ask, type RoleList } from '../net/api';
import type { BodyOf } from '../net/requests';
import { Field } from '../parts/field';
import { Icon } from '../parts/icon';
import { Pebble } from '../parts/pebble';
import { explain } from '../parts/problem';
import { t } from '../text';

const ROLES = ['vip', 'moderator', 'editor'];

type Role = BodyOf<'PUT', '/api/channels/*/roles/*'>['role'];

export function Moderators({ channel }: { channel: string }) {
  const { value, again } = useLoaded(() => ask<RoleList>('GET', `/api/channels/${channel}/roles`), channel);
  const roles = value?.ok ? value.value.roles : [];
  const set = async (user: string, role: Role) => {
    if (!confirmRole(user, role)) return false;
    const answer = await ask('PUT', `/api/channels/${channel}/roles/${encodeURIComponent(user)}`, { role });
    toast(answer.ok ? t.saved : explain(answer));
    again();
    return answer.ok;
  };
  const add = (e: SubmitEvent) => {
    e.preventDefault();
    const data = new FormData(e.currentTarget as HTMLFormElement);
    const field = (e.currentTarget as HTMLFormElement).elements.namedItem('user') as HTMLInputElement;
    void set(String(data.get('user')).trim().replace(/^@/, '').toLowerCase(), data.get('role') as Role).then((isDone) => { if (isDone) field.value = ''; });
  };
  return (
    <div class="box stack">
      <p class="muted">{t.teamText}</p>
      <p class="muted">{t.teamWatches}</p>
      <form class="row wrap bottom" onSubmit={add}>
        <Field label={t.name} name="user" required autocomplete="off" autocapitalize="none" spellcheck={false} />
        <label class="field">{t.role}<select name="role" defaultValue="moderator">{ROLES.map((r) => <option key={r} value={r} selected={r === 'moderator'}>{t.roles[r]}</option>)}</select></label>
        <button class="btn main"><Icon name="plus" />{t.add}</button>
      </form>
      <ul class="list">
        {roles.map((r) => (
          <li key={r.user}>
            <Pebble user={r.user} size="s" />
            <div class="grow"><strong><bdi>{r.user}</bdi></strong><p class="muted small">{t.roles[r.role] ?? r.role} · {t.byAt(r.by, day(r.since_ms))}</p></div>
            <button type="button" class="btn danger" onClick={() => void set(r.user, '')}>{t.remove}</button>
          </li>
        ))}
      </ul>
    </div>
  );
}
