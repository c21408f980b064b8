// Loads the audiences of a channel, for its owner.
import { ask, type AudienceSettings, type GroupList } from '../net/api';
import { t } from '../text';
import { siteRule, type Rule } from './sentence';

export type Groups = GroupList['groups'];

const NAMED_GUESTS_MAX = 10;

/** `broadcast` is an id, or 'live'. Without it: the whole channel. */
export function audiencePath(channel: string, broadcast?: string) {
  const path = `/api/channels/${channel}/audience` as const;
  return broadcast === undefined ? path : (`${path}/${broadcast}` as const);
}

export const loadAudience = (channel: string, broadcast?: string) =>
  ask<AudienceSettings>('GET', audiencePath(channel, broadcast));

export async function loadGroups(channel: string): Promise<Groups> {
  const answer = await ask<GroupList>('GET', `/api/channels/${channel}/groups`);
  return answer.ok ? answer.value.groups.sort((a, b) => a.name.localeCompare(b.name)) : [];
}

/** A node of 0.4 reports no groups. */
export function groupsOf({ groups = [] }: Partial<AudienceSettings>): string[] {
  return groups;
}

/** Guests who are not in `before` come first. The rest of a long list is only counted. */
export function invitedNames(
  chosen: Partial<AudienceSettings>,
  all: Groups,
  before: string[] = [],
) {
  const { guests = [] } = chosen;
  const groups = groupsOf(chosen).map((id) => all.find((g) => g.id === id)?.name ?? t.groups);
  const added = guests.filter((name) => !before.includes(name));
  const distinct = [...new Set([...added, ...guests])];
  const rest = distinct.splice(NAMED_GUESTS_MAX).length;
  return [...groups, ...distinct, ...(rest > 0 ? [`+${rest}`] : [])];
}

/** The rules of the site, the channel and, if it is given, the broadcast. undefined: not known. */
export async function loadRules(channel: string, broadcast?: string): Promise<Rule[] | undefined> {
  const scopes = broadcast === undefined ? [undefined] : [undefined, broadcast];
  const answers = await Promise.all(scopes.map((scope) => loadAudience(channel, scope)));
  const stored = answers.flatMap((answer) => (answer.ok ? [answer.value] : []));
  if (stored.length < scopes.length) return undefined;
  const groups = stored.some((one) => groupsOf(one).length > 0) ? await loadGroups(channel) : [];
  const rules = stored.map((one) => ({ ...one, invited: invitedNames(one, groups) }));
  return [siteRule(stored[0]?.private_site), ...rules];
}
