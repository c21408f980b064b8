// What the nodes answer under /api (docs/reference/api.md).
import { getAdmitted } from './access';
import { ask } from './ask';
import type {
  Category,
  CategoryList,
  Channel,
  ChannelList,
  Clip,
  Follows,
  Found,
  Site,
  Stream,
  StreamPage,
  Video,
} from 'weir-client/api/generated';
import { cookieUser } from './pass';
import { PersonalAnswer } from './personal';
import { noteTierSettings } from './tier_names';
import { ticketOf } from './tickets';

export * from './ask';
export type * from 'weir-client/api/generated';

/**
 * undefined: there is no such thing, or the visitor may not see it. Other failures throw. A refresh of public state may be a
 * second old, and costs the cluster nothing.
 */
export async function json<T>(path: string, isRefresh = false): Promise<T | undefined> {
  const answer = await getAdmitted(path, isRefresh);
  if (!answer || answer.status === 404) return undefined;
  if (!answer.ok) throw new Error(`${path}: HTTP ${answer.status}`);
  return (await answer.json()) as T;
}

export interface StreamQuery {
  order?: 'viewers' | 'newest' | 'small';
  category?: string;
  language?: string;
  limit?: number;
  after?: string;
  channel?: string;
  spread?: 1;
}

const LISTED_MS = 10_000;
let listed = { time: 0, streams: [] as Stream[] };

export async function streams(query: StreamQuery, isRefresh = false): Promise<StreamPage> {
  const words = Object.entries(query)
    .filter(([, v]) => v !== undefined && v !== '')
    .map(([k, v]) => [k, String(v)]);
  const page = (await json<StreamPage>(
    `/api/streams?${new URLSearchParams(words)}`,
    isRefresh,
  )) ?? { streams: [] };
  listed = { time: Date.now(), streams: page.streams };
  return page;
}

/** The stream as the newest list had it: a click on its card need not wait for an answer. */
export function justListed(channel: string): Stream | undefined {
  return Date.now() - listed.time < LISTED_MS
    ? listed.streams.find((s) => s.channel === channel)
    : undefined;
}

/** The channel's stream; undefined: it is not live. */
export async function stream(channel: string, isRefresh = false): Promise<Stream | undefined> {
  return (await streams({ channel }, isRefresh)).streams.find((s) => s.channel === channel);
}

/** Asks again with the log-in. undefined: there is none, or no answer. */
async function personal<T>(path: string): Promise<T | undefined> {
  const answer = cookieUser() === undefined ? undefined : await ask<T>('GET', path);
  return answer?.ok ? answer.value : undefined;
}

const personalChannel = new PersonalAnswer<Channel>();
/** What a personal answer about the channel depends on. */
export const readerOf = (name: string) => [name, cookieUser(), ticketOf(name)];

export async function channel(name: string, isRefresh = false): Promise<Channel | undefined> {
  const path = `/api/channels/${name}`;
  const shared = await json<Channel>(path, isRefresh);
  if (shared) noteTierSettings(shared.name, shared.settings);
  if (!shared?.hides_title) return shared;
  const own = await personalChannel.get(readerOf(name), isRefresh, () => personal(path));
  const { title, category, tags, hides_title } = own ?? shared;
  return { ...shared, title, category, tags, hides_title };
}

/** A list with what only this user may see. For others, a wholly protected collection is missing. */
export async function listFor<T extends object>(
  path: string,
  isRefresh = false,
): Promise<T | undefined> {
  const shared = await json<T & { is_partial?: boolean }>(path, isRefresh);
  if ((shared && !shared.is_partial) || cookieUser() === undefined) return shared;
  const own = await ask<T>('GET', `${path}${path.includes('?') ? '&' : '?'}personal=1`);
  if (own.ok) return own.value;
  if ([401, 403, 404].includes(own.status)) return shared;
  if (!shared) throw new Error(`${path}: HTTP ${own.status}`);
  return { ...shared, incomplete: true };
}

/** The channels that the user follows, the newest first. */
export async function follows(): Promise<string[]> {
  const answer = await ask<Follows>('GET', '/api/me/follows');
  if (!answer.ok) throw new Error(answer.message);
  return answer.value.follows.sort((a, b) => b.since_ms - a.since_ms).map((f) => f.channel);
}

/** A page of the open channels; '' is any language. */
export async function channels(language: string, limit: number, after = ''): Promise<ChannelList> {
  const query = new URLSearchParams({ language, limit: String(limit), ...(after && { after }) });
  const page = (await json<ChannelList>(`/api/channels?${query}`)) ?? { channels: [], next: null };
  return page.channels.length === 0 && page.next ? channels(language, limit, page.next) : page;
}

export function broadcast(name: string, id: string): Promise<Video | undefined> {
  return json<Video>(`/api/channels/${name}/broadcasts/${id}`);
}

export function clip(name: string, id: string): Promise<Clip | undefined> {
  return json<Clip>(`/api/channels/${name}/clips/${id}`);
}

export async function categories(isRefresh = false): Promise<Category[]> {
  const list = (await json<CategoryList>('/api/categories', isRefresh))?.categories ?? [];
  return list.sort((a, b) => b.viewers - a.viewers || b.channels - a.channels);
}

/** A first page shares its places between accounts, so later pages may repeat some of its items. */
export const firstOr = (after: string): Record<string, string> =>
  after ? { after } : { spread: '1' };

/** With all that the user may watch. `after` continues one list. `more` has further parameters. */
export async function search(text: string, limit: number, after = '', more = {}): Promise<Found> {
  const nothing: Found = { channels: [], categories: [], broadcasts: [], clips: [], meant: null };
  const query = new URLSearchParams({ q: text, limit: String(limit), ...firstOr(after), ...more });
  query.set('order', 'date');
  // An older node has no personal search, and finds no clips.
  const own = await personal<Found>(`/api/me/search?${query}`);
  const incomplete = cookieUser() !== undefined;
  return own ?? { ...nothing, incomplete, ...(await json<Found>(`/api/search?${query}`, true)) };
}

export async function site(): Promise<Partial<Site> & Pick<Site, 'signup'>> {
  return (await json<Site>('/api/site')) ?? { signup: 'closed' };
}
