// The names that streamers have given to their tiers.
import { tierNames, TIERS } from '../net/tier_names';
import { t } from '../text';

export { TIERS };

const givenName = (channel: string, tier: number) => tierNames.value.get(channel)?.[tier - 1] ?? '';

/** "Tier 2" if it has no name, or the page has loaded neither the channel nor its offer. */
export function tierName(channel: string, tier: number): string {
  return givenName(channel, tier) || t.tierOf(tier);
}

export function needsTierText(channel: string, tier: number): string {
  const name = tierName(channel, tier);
  return tier < TIERS.length ? t.needsTier(name) : t.needsTopTier(name);
}

/** For a text that has the tier's number. */
export function withTierName(text: string, channel: string, tier: number): string {
  const name = givenName(channel, tier);
  return name === '' ? text : `${text} · ${name}`;
}
