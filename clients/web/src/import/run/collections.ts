// Turns playlists into collections.
import type { Broadcast, BulkResult, CollectionTexts } from 'weir-client/api/generated';
import type { Why } from '../../parts/problem';
import type { Collection as Playlist } from '../read';
import type { Omission } from './audiences';
import { finishStep, hasArrived, type Item } from './item';
import { inBulks, type Site } from './site';

export interface Offer {
  playlist: Playlist;
  /** Its videos that have arrived, in its order. */
  items: Item[];
  isChosen: boolean;
  /** The owner has chosen it, so it also gets the videos that were in it once. */
  isWhole: boolean;
}

export const isPending = (item: Item) => item.pending.includes('collections');

/** A collection's title shows with its first video, so only public playlists are preselected. */
export function offersOf(playlists: Playlist[], all: Item[], ticks: Map<string, boolean>): Offer[] {
  const arrived = new Map(all.filter(hasArrived).map((item) => [item.video.source, item]));
  const offerOf = (playlist: Playlist) => {
    const items = playlist.videos.flatMap((source) => arrived.get(source) ?? []);
    const isDue = playlist.privacy === 'public' && items.some(isPending);
    const tick = ticks.get(playlist.source);
    return { playlist, items, isChosen: tick ?? isDue, isWhole: tick === true && !isDue };
  };
  return playlists.map(offerOf).filter((offer) => offer.items.length > 0);
}

/** The runs of videos to add, each with the member that follows it in the playlist. */
function insertionsOf({ items, isWhole }: Offer, members: Set<string>) {
  const runs: { broadcasts: string[]; before?: string }[] = [];
  let broadcasts: string[] = [];
  for (const item of items) {
    const id = item.broadcast!;
    if (members.has(id)) {
      runs.push({ broadcasts, before: id });
      broadcasts = [];
    } else if (isWhole || isPending(item) || members.size === 0) {
      broadcasts.push(id);
    }
  }
  return [...runs, { broadcasts, before: undefined }];
}

/** The nodes find an earlier collection by the playlist's source, whatever its title is now. */
async function fill(site: Site, offer: Offer): Promise<Why | undefined> {
  const { title, description, source } = offer.playlist;
  const made = await site.ask<CollectionTexts>('POST', '/collections', {
    title,
    description,
    source,
  });
  if (!made.ok) return made;
  const id = made.value.collection;
  const listPath = `/broadcasts?collection=${id}&personal=1&limit=100`;
  const videos = await site.list<Broadcast>(listPath, 'broadcasts');
  // Another node may not know a new collection yet.
  if (!videos.ok && videos.status !== 404) return videos;
  const members = new Set(videos.ok ? videos.value.map((video) => video.broadcast) : []);
  for (const { broadcasts: all, before } of insertionsOf(offer, members)) {
    for (const broadcasts of inBulks(all)) {
      const path = `/collections/${id}/videos`;
      const answer = await site.ask<BulkResult>('POST', path, { broadcasts, before });
      if (!answer.ok) return answer;
      const failed = answer.value.failed.find(({ error }) => error !== 'not_found');
      if (failed) return { status: 0, code: failed.error, message: failed.message };
    }
  }
  return undefined;
}

/** `filled` gets the sources of the playlists that are complete. */
export async function fillCollections(
  site: Site,
  offers: Offer[],
  filled: Set<string>,
): Promise<Omission[]> {
  const chosen = offers.filter((offer) => offer.isChosen);
  // Also those of unticked playlists, so that a repeat does not tick them again.
  const finished = new Set(offers.flatMap((offer) => offer.items));
  const omissions: Omission[] = [];
  for (const offer of chosen) {
    const why = await fill(site, offer);
    if (site.isStopped) return omissions;
    if (!why) {
      filled.add(offer.playlist.source);
      continue;
    }
    omissions.push({ title: offer.playlist.title, why });
    for (const item of offer.items) finished.delete(item);
  }
  await finishStep(site, [...finished], 'collections');
  return omissions;
}
