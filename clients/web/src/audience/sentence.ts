// Words who can watch. A viewer needs the rights of the site, the channel and the video.
import type { Audience } from '../net/api';
import { t } from '../text';
import { tierName, TIERS } from '../tiers/names';

/** Only an owner knows the optional members. */
export interface Rule {
  audience: Audience;
  tier?: number;
  /** The names of its groups and guests. */
  invited?: string[];
}

export const WITH_GUESTS: string[] = ['password', 'invited', 'subscribers'];

const guestsOf = ({ audience, invited = [] }: Rule) =>
  WITH_GUESTS.includes(audience) ? invited : [];
const isTeam = (rule: Rule) => rule.audience === 'invited' && rule.invited?.length === 0;

/** True: everybody whom `inner` admits passes `outer` too. */
function isWithin(inner: Rule, outer: Rule): boolean {
  if (isTeam(inner) || outer.audience === 'public') return true;
  if (outer.audience === 'unlisted') return inner.audience !== 'public';
  if (outer.audience === 'users')
    return ['users', 'invited', 'subscribers'].includes(inner.audience);
  if (inner.audience !== outer.audience) return false;
  const hasTier = inner.audience !== 'subscribers' || (inner.tier ?? 1) >= (outer.tier ?? 1);
  return hasTier && guestsOf(inner).every((name) => guestsOf(outer).includes(name));
}

function describe(channel: string, rule: Rule): string {
  const { audience, tier = 1 } = rule;
  const guests = guestsOf(rule);
  if (isTeam(rule)) return t.people.only_team;
  let people: string = t.people[audience];
  if (audience === 'subscribers' && tier > 1) {
    const name = tierName(channel, tier);
    people = tier < TIERS.length ? t.peopleFromTier(name) : t.peopleOfTopTier(name);
  }
  if (guests.length === 0) return people;
  return t.peopleAndGuests(audience === 'invited' ? t.people.team : people, guests.join(', '));
}

/** `rules` begins with the outermost. Those that exclude nobody else are left out. */
export function peopleOf(channel: string, rules: Rule[]): string {
  let needed: Rule[] = [];
  for (const rule of rules) {
    if (needed.some((other) => isWithin(other, rule))) continue;
    needed = [rule, ...needed.filter((other) => !isWithin(rule, other))];
  }
  return needed.map((rule) => describe(channel, rule)).reduce((a, b) => t.peopleOfBoth(a, b));
}

export const siteRule = (isPrivate = false): Rule => ({ audience: isPrivate ? 'users' : 'public' });
