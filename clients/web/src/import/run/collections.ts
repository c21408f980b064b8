// Turns playlists into collections. A collection has no source, so a repeat finds it by its title.
import type { Refused, Result } from 'weir-client/api/exchange';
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

interface Target {
  id: string;
  members: Set<string>;
}

const isPending = (item: Item) => item.pending.includes('collections');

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

/** A node stores a title in this form. */
const plain = (title: string) => title.normalize().replace(/\s+/g, ' ').trim();

class Collector {
  /** Those that other playlists have taken. */
  private readonly taken = new Set<string>();
  private existing: CollectionTexts[] | undefined;

  constructor(
    private readonly site: Site,
    private readonly playlists: Playlist[],
  ) {}

  async fill(offer: Offer): Promise<Why | undefined> {
    const target = await this.site.persist(() => this.findOrCreate(offer));
    if (!target.ok) return target;
    const { id, members } = target.value;
    this.taken.add(id);
    for (const { broadcasts: all, before } of insertionsOf(offer, members)) {
      for (const broadcasts of inBulks(all)) {
        const path = `/collections/${id}/videos`;
        const answer = await this.site.ask<BulkResult>('POST', path, { broadcasts, before });
        if (!answer.ok) return answer;
        const failed = answer.value.failed.find(({ error }) => error !== 'not_found');
        if (failed) return { status: 0, code: failed.error, message: failed.message };
      }
    }
    return undefined;
  }

  private async findOrCreate(offer: Offer): Promise<Result<Target>> {
    const found = await this.find(offer);
    if (found) return found;
    const { title, description } = offer.playlist;
    const body = { title, description };
    const created = await this.site.askOnce<CollectionTexts>('POST', '/collections', body);
    if (created.ok)
      return { ok: true, value: { id: created.value.collection, members: new Set() } };
    this.existing = undefined; // a request without a response may have created it
    return created;
  }

  /** Among playlists with one title, each takes the collection that has most of its videos. */
  private async find({ playlist, items }: Offer): Promise<Result<Target> | undefined> {
    const refusal = await this.listExisting();
    if (refusal) return refusal;
    const isNamesake = (other: { title: string }) => plain(other.title) === plain(playlist.title);
    const isOnlyOne = this.playlists.filter(isNamesake).length === 1;
    let best: Target | undefined;
    let mostShared = -1;
    for (const { collection: id } of this.existing!.filter(isNamesake)) {
      if (this.taken.has(id)) continue;
      const path = `/broadcasts?collection=${id}&personal=1&limit=100`;
      const videos = await this.site.list<Broadcast>(path, 'broadcasts');
      if (!videos.ok) return videos;
      const members = new Set(videos.value.map((video) => video.broadcast));
      const shared = items.filter((item) => members.has(item.broadcast!)).length;
      const mayBeIt = isOnlyOne || shared > 0 || members.size === 0;
      if (mayBeIt && shared > mostShared) [best, mostShared] = [{ id, members }, shared];
    }
    return best && { ok: true, value: best };
  }

  private async listExisting(): Promise<Refused | undefined> {
    if (this.existing) return undefined;
    const path = '/collections?personal=1&limit=100';
    const list = await this.site.list<CollectionTexts>(path, 'collections');
    if (!list.ok) return list;
    this.existing = list.value;
    return undefined;
  }
}

export async function fillCollections(site: Site, offers: Offer[]): Promise<Omission[]> {
  const playlists = offers.map((offer) => offer.playlist);
  const collector = new Collector(site, playlists);
  const chosen = offers.filter((offer) => offer.isChosen);
  const finished = new Set(chosen.flatMap((offer) => offer.items));
  const omissions: Omission[] = [];
  for (const offer of chosen) {
    const why = await collector.fill(offer);
    if (site.isStopped) return omissions;
    if (!why) continue;
    omissions.push({ title: offer.playlist.title, why });
    for (const item of offer.items) finished.delete(item);
  }
  await finishStep(site, [...finished], 'collections');
  return omissions;
}
