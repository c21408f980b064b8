// What the nodes answer under /api (docs/reference/api.md).
import { getAdmitted } from './access';
import { backoffMs } from './backoff';
import type { Broadcast, BroadcastList, Category, CategoryList, Channel, ChannelList, Clip, Failure, Follows, Found, Site, Stream, StreamPage } from './generated';
import * as nodes from './nodes';
import { cookieUser, pass, passFor } from './pass';
import { PersonalAnswer } from './personal';
import type { AnswerOf, BodyArgument, BodyOf, Change } from './requests';
import { ticketOf, withTicket } from './tickets';

export type * from './generated';

export type Result<T> = { ok: true; value: T } | { ok: false; status: number; code: string; message: string; failure?: Partial<Failure> };

const TRIES = 7; // while the nodes elect a new leader
const PAUSES = { firstMs: 300, maxMs: 1500, factor: 1.6 };
const NO_ANSWER = { ok: false, status: 0, code: 'no_answer', message: '' } as const;
const REPEATABLE = new Set(['GET', 'PUT', 'DELETE']);
const NETWORK_TRIES = 3;
const ANSWER_MS = 20_000;
const UPLOAD_MS = 120_000;

/** These set or need a cookie of the page's own address. */
const WITH_COOKIES = new Set(['/api/login', '/api/signup', '/api/logout', '/api/me/oidc', '/api/me/password']);

/** One request to the node at `origin`. It throws without an answer. */
export async function askAt<T>(origin: string, method: string, path: string, body?: BodyInit): Promise<Result<T>> {
  const signal = AbortSignal.timeout(body instanceof Blob ? UPLOAD_MS : ANSWER_MS);
  const bearer = passFor(origin);
  const headers = { 'Accept-Language': document.documentElement.lang, ...(bearer !== undefined && { Authorization: `Bearer ${bearer}` }) };
  const response = await fetch(origin + withTicket(path), { method, body, headers, cache: 'no-store', signal });
  const answer = (response.status === 204 ? {} : await response.json()) as T & Partial<Failure>;
  if (response.ok) return { ok: true, value: answer };
  return { ok: false, status: response.status, code: answer.error ?? '', message: answer.message ?? '', failure: answer };
}

/** What a pass may not do is repeated at the page's own address, if that answers. */
async function askWithFallback<T>(origin: string, method: string, path: string, body?: BodyInit): Promise<Result<T>> {
  const result = await askAt<T>(origin, method, path, body);
  if (result.ok || result.code !== 'cookie_required' || !(await nodes.answers(location.origin))) return result;
  return askAt<T>(location.origin, method, path, body);
}

function isPassing(method: string, code: string): boolean {
  return code === 'unavailable' || (method === 'PUT' && ['unknown_outcome', 'stopping', 'busy'].includes(code));
}

/** The node in use, unless the user would be logged out there. */
export function usualOrigin(): string {
  return pass.peek() === undefined && cookieUser() !== undefined ? location.origin : nodes.origin();
}

async function originFor(method: string, path: string): Promise<string> {
  if (!nodes.hasOthers.peek()) return location.origin;
  const first = WITH_COOKIES.has(path) ? location.origin : usualOrigin();
  if (REPEATABLE.has(method) || (await nodes.answers(first))) return first;
  await nodes.failed(first);
  return WITH_COOKIES.has(path) ? nodes.origin() : usualOrigin();
}

/**
 * A request as the user who is logged in. It goes to a node that answers, and waits while the nodes elect a leader. Without an answer a
 * POST is not repeated, because the node may have done it.
 */
export async function askUnchecked<T>(method: string, path: string, body?: object): Promise<Result<T>> {
  const data = body === undefined || body instanceof Blob ? body : JSON.stringify(body);
  for (let tries = 1; ; tries++) {
    const origin = await originFor(method, path);
    try {
      const result = await askWithFallback<T>(origin, method, path, data);
      if (result.ok || tries === TRIES) return result;
      // The pass may have expired, or be of an earlier log-in. The cookie decides.
      if (result.status === 401 && method === 'GET' && passFor(origin) !== undefined) pass.value = undefined;
      else if (!isPassing(method, result.code)) return result;
    } catch {
      await nodes.failed(origin);
      if (!REPEATABLE.has(method) || tries >= NETWORK_TRIES) return NO_ANSWER;
    }
    await nodes.sleep(backoffMs(PAUSES, tries - 1));
  }
}

/** The same with the types of the endpoint's row. */
export const ask = askUnchecked as {
  <T = object>(method: 'GET', path: string): Promise<Result<T>>;
  <M extends Change, P extends string>(method: M, path: P, ...body: BodyArgument<BodyOf<M, P>>): Promise<Result<AnswerOf<M, P>>>;
};

/**
 * undefined: there is no such thing, or the visitor may not see it. Other failures throw. A refresh of public state may be a
 * second old, and costs the cluster nothing.
 */
export async function json<T>(path: string, isRefresh = false): Promise<T | undefined> {
  const answer = await getAdmitted(path, ask, isRefresh);
  if (!answer || answer.status === 404) return undefined;
  if (!answer.ok) throw new Error(`${path}: HTTP ${answer.status}`);
  return (await answer.json()) as T;
}

export interface StreamQuery { order?: 'viewers' | 'newest' | 'small'; category?: string; language?: string; limit?: number; after?: string; channel?: string }

const LISTED_MS = 10_000;
let listed = { time: 0, streams: [] as Stream[] };

export async function streams(query: StreamQuery, isRefresh = false): Promise<StreamPage> {
  const words = Object.entries(query).filter(([, v]) => v !== undefined && v !== '').map(([k, v]) => [k, String(v)]);
  const page = (await json<StreamPage>(`/api/streams?${new URLSearchParams(words)}`, isRefresh)) ?? { streams: [] };
  listed = { time: Date.now(), streams: page.streams };
  return page;
}

/** The stream as the newest list had it: a click on its card need not wait for an answer. */
export function justListed(channel: string): Stream | undefined {
  return Date.now() - listed.time < LISTED_MS ? listed.streams.find((s) => s.channel === channel) : undefined;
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
const personalBroadcasts = new PersonalAnswer<BroadcastList>();
const readerOf = (name: string) => [name, cookieUser(), ticketOf(name)];

export async function channel(name: string, isRefresh = false): Promise<Channel | undefined> {
  const path = `/api/channels/${name}`;
  const shared = await json<Channel>(path, isRefresh);
  if (!shared?.hides_title) return shared;
  const own = await personalChannel.get(readerOf(name), isRefresh, () => personal(path));
  const { title, category, tags, hides_title } = own ?? shared;
  return { ...shared, title, category, tags, hides_title };
}

/** A list of broadcasts or clips, with those that only this user may see. */
export async function listFor<T extends object>(path: string): Promise<T | undefined> {
  const shared = await json<T & { is_partial?: boolean }>(path);
  if (!shared?.is_partial) return shared;
  return (await personal<T>(`${path}${path.includes('?') ? '&' : '?'}personal=1`)) ?? shared;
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

/** The page at `path`, or the first later one whose list `member` has an item. */
export async function filledPage<T extends { next?: string | null }>(path: string, member: keyof T): Promise<Result<T>> {
  const answer = await ask<T>('GET', path);
  if (!answer.ok || !answer.value.next || (answer.value[member] as unknown[]).length > 0) return answer;
  const url = new URL(path, location.origin);
  url.searchParams.set('after', answer.value.next);
  return filledPage<T>(url.pathname + url.search, member);
}

export async function broadcasts(name: string, isRefresh = false): Promise<Broadcast[]> {
  const path = `/api/channels/${name}/broadcasts`;
  let list = await json<BroadcastList>(path, isRefresh);
  if (list?.is_partial) {
    // Without views and lengths, which change all the time.
    const basis = [readerOf(name), list.live, list.broadcasts.map((b) => [b.broadcast, b.title])];
    list = (await personalBroadcasts.get(basis, isRefresh, () => personal(`${path}?personal=1`))) ?? list;
  }
  return (list?.broadcasts ?? []).sort((a, b) => b.started_ms - a.started_ms);
}

export async function broadcast(name: string, id: string): Promise<Broadcast | undefined> {
  const one = await json<Broadcast>(`/api/channels/${name}/broadcasts/${id}`).catch(() => undefined);
  return one ?? findInList(name, id);
}

/** A node of an earlier version has no route for one broadcast. */
async function findInList(name: string, id: string): Promise<Broadcast | undefined> {
  for (let after = ''; ;) {
    const page = await json<BroadcastList>(`/api/channels/${name}/broadcasts?limit=100${after && `&after=${after}`}`);
    const found = page?.broadcasts.find((b) => b.broadcast === id);
    if (found || !page?.next) return found;
    after = page.next;
  }
}

export function clip(name: string, id: string): Promise<Clip | undefined> {
  return json<Clip>(`/api/channels/${name}/clips/${id}`);
}

export async function categories(isRefresh = false): Promise<Category[]> {
  const list = (await json<CategoryList>('/api/categories', isRefresh))?.categories ?? [];
  return list.sort((a, b) => b.viewers - a.viewers || b.channels - a.channels);
}

export async function search(text: string, limit: number): Promise<Found> {
  const nothing: Found = { channels: [], categories: [], broadcasts: [], clips: [], meant: null };
  // An older node finds no clips.
  return { ...nothing, ...(await json<Found>(`/api/search?${new URLSearchParams({ q: text, limit: String(limit) })}`)) };
}

export async function site(): Promise<Partial<Site> & Pick<Site, 'signup'>> {
  return (await json<Site>('/api/site')) ?? { signup: 'closed' };
}
