// Loads what the home screen shows besides live streams. It asks as the user, because a refusal in
// one channel must not become the screen's refusal.
import { ticketAtHand } from '../net/access';
import * as api from '../net/api';
import type { ChannelFacts } from '../parts/channel_identity';
import { firstOfEach } from '../parts/use_list';
import { isUnanswered, sharePlaces } from '../ties/order';
import { isFinished, isUnfinished } from './position_list';
import { loadPositions, positions } from './positions';

const CHANNELS = 12;
const MORE_CHANNELS = 100; // as many as an account can create
const EVENTS = 6;
const UNANSWERED_EVENTS = 3;
const VIDEOS = 12;
const PER_CHANNEL = 2;
const CLIPS = 8;
const UNFINISHED = 8;
const SERIES = 2;
const UNFINISHED_TRIED = 24; // some may be deleted

export type Video = (api.FoundVideo | api.Broadcast) & ChannelFacts & { channel: string };

export interface Content {
  events: api.UpcomingEvent[];
  unfinished: Video[];
  /** What follows the videos that the viewer has just finished, in their collections. */
  sequels: Video[];
  /** The user's own, or else some of the site. */
  channels: api.PersonalChannel[];
  hasOwnChannels: boolean;
  videos: Video[];
  videosNext: string | null | undefined;
  /** A node has failed to answer a part. */
  isIncomplete: boolean;
}

/** undefined: it is gone or refused, or the node is of release 0.4. Other failures throw. */
async function get<T>(path: string): Promise<T | undefined> {
  const answer = await api.ask<T>('GET', path);
  if (answer.ok) return answer.value;
  if (answer.status === 0 || answer.status >= 429) throw new Error(answer.message);
  return undefined;
}

/** All that a node of release 0.4 knows of the user's channels. */
export async function followedChannels(): Promise<api.PersonalChannel[]> {
  return (await api.follows()).map((name) => ({ name }));
}

async function ownPart(): Promise<Partial<api.PersonalHome>> {
  const home = await get<api.PersonalHome>('/api/me/home');
  return home ?? { channels: (await followedChannels()).slice(0, CHANNELS) };
}

/** The browser may have the ticket of a password. */
function pathOf({ channel, broadcast }: api.Position, rest = ''): string {
  const ticket = ticketAtHand(channel, broadcast);
  const query = new URLSearchParams({ ...(rest && { personal: '1' }), ...(ticket && { ticket }) });
  return `/api/channels/${channel}/broadcasts/${broadcast}${rest}?${query}`;
}

/** Empty if the video is gone or refused. */
export async function videoAt(position: api.Position): Promise<Video[]> {
  const video = await get<api.Broadcast>(pathOf(position));
  return video ? [{ ...video, channel: position.channel }] : [];
}

async function videoAfter(position: api.Position): Promise<Video[]> {
  const places = await get<api.CollectionPlaces>(pathOf(position, '/collections'));
  const next = places?.collections.find((place) => place.next)?.next;
  return next ? [{ ...next, channel: position.channel }] : [];
}

async function findSequels(): Promise<Video[]> {
  await loadPositions(true);
  const finished = firstOfEach(positions.peek().filter(isFinished), (p) => p.channel);
  return (await Promise.all(finished.slice(0, SERIES).map(videoAfter))).flat();
}

export function newVideos(isUser: boolean, after = ''): Promise<api.NewVideos | undefined> {
  const query = new URLSearchParams({
    limit: String(VIDEOS),
    order: 'date',
    ...api.firstOr(after),
  });
  return isUser ? get(`/api/me/videos?${query}`) : api.json(`/api/videos?${query}`, true);
}

async function unfinishedVideos(): Promise<Video[]> {
  await loadPositions(true);
  const untried = positions.peek().filter(isUnfinished).slice(0, UNFINISHED_TRIED);
  const videos: Video[] = [];
  while (untried.length > 0 && videos.length < UNFINISHED) {
    const next = untried.splice(0, UNFINISHED - videos.length);
    videos.push(...(await Promise.all(next.map(videoAt))).flat());
  }
  return videos;
}

async function newestOf<T>(channels: api.PersonalChannel[], kind: 'broadcasts' | 'clips') {
  const of = async ({ name, owner = name, tie }: api.PersonalChannel) => {
    const order = kind === 'broadcasts' ? '&order=newest' : '';
    const path = `/api/channels/${name}/${kind}?limit=${PER_CHANNEL}&personal=1${order}`;
    const page = await get<Record<string, T[]>>(path).catch(() => undefined);
    return (page?.[kind] ?? []).map((item) => ({ ...item, channel: name, account: owner, tie }));
  };
  return (await Promise.all(channels.map(of))).flat();
}

/** On a large site, the newest videos would never include those of the user's channels. */
async function withVideosOf(channels: api.PersonalChannel[], ofSite: Video[]): Promise<Video[]> {
  const lacking = channels.filter(({ name }) => ofSite.every((v) => v.channel !== name));
  const own = (await newestOf<api.Broadcast>(lacking, 'broadcasts'))
    .filter((video) => !video.live && !video.draft)
    .sort((a, b) => (b.date_ms ?? b.started_ms) - (a.date_ms ?? a.started_ms));
  return [...ofSite, ...sharePlaces(own, VIDEOS / 3, (video) => video.account)];
}

export async function loadClips(channels: api.PersonalChannel[]) {
  const clips = await newestOf<api.Clip>(channels, 'clips');
  clips.sort((a, b) => b.created_ms - a.created_ms);
  return sharePlaces(clips, CLIPS, (clip) => clip.account);
}

/** The site's events fill the places that the user's own leave free. Unanswered ties take none. */
function chooseEvents(own: api.UpcomingEvent[], others: api.UpcomingEvent[]) {
  const byStart = (a: api.UpcomingEvent, b: api.UpcomingEvent) => a.start_ms - b.start_ms;
  const all = firstOfEach([...own, ...others.sort(byStart)], (event) => event.id);
  const chosen = all.filter((event) => !isUnanswered(event)).slice(0, EVENTS);
  const free = Math.max(EVENTS - chosen.length, UNANSWERED_EVENTS);
  return [...chosen.sort(byStart), ...all.filter(isUnanswered).slice(0, free)];
}

/** It reads on if one account has most of the first page. */
async function siteChannels(): Promise<api.PersonalChannel[]> {
  const ownerOf = (channel: api.PersonalChannel) => channel.owner ?? channel.name;
  const { channels, next } = await api.channels('', CHANNELS);
  const countOf = (owner: string) => channels.filter((c) => ownerOf(c) === owner).length;
  if (!next || channels.every((c) => countOf(ownerOf(c)) <= CHANNELS / 2)) return channels;
  const more = await api.channels('', MORE_CHANNELS, next);
  return sharePlaces<api.PersonalChannel>([...channels, ...more.channels], CHANNELS, ownerOf);
}

export async function loadContent(isUser: boolean): Promise<Content> {
  let hasFailed = false;
  const fail = () => {
    hasFailed = true;
    return undefined;
  };
  const [own, schedule, ofSite, unfinished = [], sequels = []] = await Promise.all([
    isUser ? ownPart().catch(fail) : undefined,
    api.json<api.UpcomingEvents>('/api/schedule', true).catch(fail),
    newVideos(isUser).catch(fail),
    unfinishedVideos().catch(fail),
    findSequels().catch(fail),
  ]);
  let channels = own?.channels ?? [];
  const hasOwnChannels = channels.length > 0;
  if (!hasOwnChannels) {
    const listed = (await siteChannels().catch(fail)) ?? [];
    const all = [...(own?.other_channels ?? []), ...listed];
    channels = sharePlaces(all, CHANNELS, (channel) => channel.owner ?? channel.name);
  }
  let videos: Video[] = ofSite?.broadcasts ?? [];
  if (!ofSite || (hasOwnChannels && ofSite.next)) videos = await withVideosOf(channels, videos);
  const otherEvents = [...(own?.other_events ?? []), ...(schedule?.events ?? [])];
  const events = chooseEvents(own?.events ?? [], otherEvents);
  const isIncomplete = hasFailed || Boolean(own?.incomplete || ofSite?.incomplete);
  const videosNext = ofSite?.next;
  return {
    events,
    unfinished,
    sequels,
    channels,
    hasOwnChannels,
    videos,
    videosNext,
    isIncomplete,
  };
}
