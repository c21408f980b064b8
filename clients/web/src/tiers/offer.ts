// What a channel sells, and which tier a buyer needs.
import { ask, type ChannelOffer, type Payments, type Result } from '../net/api';
import type { Subject } from '../net/tickets';
import { noteTierNames, tierNames } from '../net/tier_names';
import { tierName, TIERS } from './names';

/** The node says it in the page, so that the buttons are there at once and nothing moves. */
export const isSelling = document.querySelector('meta[name="weir-payments"]') !== null;

/** A node of 0.4 has only prices, and only for users. */
async function loadPrices(channel: string): Promise<Result<ChannelOffer>> {
  const answer = await ask<Payments>('GET', `/api/channels/${channel}/prices`);
  if (!answer.ok) return answer;
  const tiers = TIERS.map(() => ({ name: '', text: '', emotes: 0 }));
  return { ok: true, value: { ...answer.value, tiers, channel_tier: 0, live_tier: 0 } };
}

async function askOffer(channel: string, query = ''): Promise<Result<ChannelOffer>> {
  const answer = await ask<ChannelOffer>('GET', `/api/channels/${channel}/offer${query}`);
  if (answer.ok)
    noteTierNames(
      channel,
      answer.value.tiers.map(({ name }) => name),
    );
  return answer;
}

export async function loadOffer(channel: string, { broadcast = 'live', clip }: Subject = {}) {
  const order = broadcast === 'live' ? '&order=date' : '';
  const answer = await askOffer(
    channel,
    clip ? `?clip=${clip}` : `?broadcast=${broadcast}${order}`,
  );
  return !answer.ok && answer.status === 404 ? loadPrices(channel) : answer;
}

const asked = new Set<string>();

/** Asks once per channel. */
export function loadTierNames(channel: string): void {
  if (!isSelling || tierNames.peek().has(channel) || asked.has(channel)) return;
  asked.add(channel);
  void askOffer(channel);
}

/** As tierName, on a page that is not the channel's. Its component renders again with the name. */
export function loadedTierName(channel: string, tier: number): string {
  loadTierNames(channel);
  return tierName(channel, tier);
}

/** What the offer's video needs, or else live streams. null: no subscription admits. */
export function subjectTier(offer: ChannelOffer): number | null {
  return offer.video_tier === undefined ? offer.live_tier : offer.video_tier;
}

/** A higher tier may cost less than the needed one. */
export function cheapestTier(prices: number[], needed: number): number {
  const admitting = TIERS.filter((tier) => tier >= needed);
  return admitting.reduce((best, tier) => (prices[tier - 1]! < prices[best - 1]! ? tier : best));
}
