// Whether the user may edit a channel's videos.
import { ask, type OwnRoles } from '../net/api';
import { useLoaded } from './hooks';
import { expectedUser } from './session';

/** Owners and editors manage the channel. */
export function useEditor(name: string, owner: string | undefined): boolean {
  const user = expectedUser();
  const roles = useLoaded(
    async () => (user && user !== owner ? ask<OwnRoles>('GET', '/api/me/roles') : null),
    `${user} ${user === owner}`,
  ).value;
  return (
    user !== undefined &&
    (user === owner ||
      (roles?.ok === true &&
        roles.value.roles.some((r) => r.channel === name && r.role === 'editor')))
  );
}
