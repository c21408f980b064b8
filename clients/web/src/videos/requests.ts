// Reads a channel's videos and collections, with all that the viewer may see.
import {
  listFor,
  type Broadcast,
  type BroadcastList,
  type Collection,
  type CollectionPlace,
  type CollectionPlaces,
} from '../net/api';
import { useList } from '../parts/use_list';

/** Parameters of the API's list. Empty ones are left out. */
export type Filter = Partial<
  Record<'order' | 'q' | 'state' | 'kind' | 'collection' | 'personal' | 'passages', string>
>;

export function videosPath(channel: string, filter: Filter): string {
  const query = new URLSearchParams(Object.entries(filter).filter(([, value]) => value));
  return `/api/channels/${channel}/broadcasts?${query}`;
}

export const collectionsPath = (channel: string) => `/api/channels/${channel}/collections` as const;

/** A node of 0.4 also lists the live broadcast. */
export const hasEnded = (video: Broadcast) => !video.live;

async function getVideos(path: string, isRefresh: boolean) {
  const page = await listFor<BroadcastList>(path, isRefresh);
  // The running broadcast is a result if its chapters or captions match.
  const isListed = (video: Broadcast) => hasEnded(video) || 'passages' in video;
  return page && { ...page, broadcasts: page.broadcasts.filter(isListed) };
}

export function useVideos(channel: string, filter: Filter, size: number) {
  return useList<Broadcast, BroadcastList>(videosPath(channel, filter), 'broadcasts', {
    size,
    get: getVideos,
  });
}

export function useCollections(channel: string, size: number) {
  return useList<Collection>(collectionsPath(channel), 'collections', { size, get: listFor });
}

/** The collections that contain a video, each with the video's neighbours. */
export async function placesOf(channel: string, video: string): Promise<CollectionPlace[]> {
  const path = `/api/channels/${channel}/broadcasts/${video}/collections`;
  return (await listFor<CollectionPlaces>(path))?.collections ?? [];
}

/** All open pages ask when a broadcast ends, so a relay responds. null: it was never live. */
export async function lastLiveMs(channel: string): Promise<number | null> {
  const page = await getVideos(`${videosPath(channel, { order: 'newest' })}&limit=1`, true);
  return page?.last_live_ms ?? page?.broadcasts.find((video) => !video.uploaded)?.ended_ms ?? null;
}
