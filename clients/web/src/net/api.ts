// What the nodes answer under /api (docs/reference/api.md).
import { get, sleep } from './nodes';

export interface Rendition { name: string; width: number; height: number; frame_rate: number; bandwidth: number }

export interface Stream {
  channel: string;
  owner?: string;
  display_name?: string;
  title: string;
  category: string;
  language?: string;
  tags?: string[];
  viewers?: number;
  broadcast: string;
  started_ms: number;
  ready: boolean;
  playlist: string;
  renditions: Rendition[];
  thumbnail: string | null;
}

export type ChannelSettings = Record<string, string | boolean>;

export interface Channel {
  name: string;
  owner: string;
  owner_display_name: string;
  title: string;
  category: string;
  language: string;
  tags: string[];
  description: string;
  followers?: number;
  subscribers: number;
  /** The public ones. */
  settings?: ChannelSettings;
  /** Its owner's account was deleted. */
  closed?: boolean;
}

export interface Broadcast {
  broadcast: string;
  live: boolean;
  title?: string;
  category?: string;
  peak_viewers?: number;
  views?: number;
  started_ms: number;
  ended_ms: number | null;
  duration_ms: number;
  playlist: string;
  thumbnail: string | null;
}

export interface Clip {
  clip: string;
  title: string;
  by: string;
  created_ms: number;
  /** null: it was deleted. */
  broadcast: string | null;
  from_ms: number;
  duration_ms: number;
  page: string;
  playlist: string;
  thumbnail: string;
  download: string;
}

export interface Category { name: string; channels: number; viewers: number; thumbnail?: string | null }

export interface Found {
  channels: { name: string; display_name: string; title: string; category: string; live: boolean }[];
  categories: { name: string; channels: number }[];
  broadcasts: { channel: string; display_name: string; broadcast: string; title: string; category: string; started_ms: number; duration_ms: number;
    thumbnail: string | null }[];
  meant: string | null;
}

export interface Me {
  user: string;
  display_name: string;
  created_ms: number;
  email: string;
  verified: boolean;
  role: '' | 'staff' | 'operator';
  channels: string[];
  provider: boolean;
  /** Log-ins need a code. */
  factor: boolean;
  has_password: boolean;
  /** It gets the mails until `email` is verified. */
  confirmed_email: string;
  /** The staff's reasons, by channel. */
  suspended_channels?: Record<string, string>;
}

/** Amounts are in the smallest unit of the currency; `share` is the streamer's, per cent. */
export interface Payments { share: number; prices: { currency: string; digits: number; tiers: number[] }[] }

export interface Site { signup: 'closed' | 'invitation' | 'provider' | 'open'; provider?: string; mail?: boolean; servers?: string[]; payments?: Payments }

export type Result<T> = { ok: true; value: T } | { ok: false; status: number; code: string; message: string };

const TRIES = 8; // while the nodes elect a new leader
const AGAIN_MS = 250;
const NO_ANSWER = { ok: false, status: 0, code: 'no_answer', message: '' } as const;
const REPEATABLE = new Set(['GET', 'PUT', 'DELETE']);
const NETWORK_TRIES = 3;
const ANSWER_MS = 20_000;
const UPLOAD_MS = 120_000;

async function once<T>(method: string, path: string, body: BodyInit | undefined): Promise<Result<T>> {
  const patience = AbortSignal.timeout(body instanceof Blob ? UPLOAD_MS : ANSWER_MS);
  const response = await fetch(path, { method, body, cache: 'no-store', signal: patience });
  const answer = (await response.json()) as T & { error?: string; message?: string };
  if (response.ok) return { ok: true, value: answer };
  return { ok: false, status: response.status, code: answer.error ?? '', message: answer.message ?? '' };
}

/**
 * A request as the user who is logged in. It goes to the page's own address, because the log-in belongs to that, and waits while the
 * nodes elect a leader. Without an answer a POST is not repeated, because the node may have done it.
 */
export async function ask<T = object>(method: string, path: string, body?: object): Promise<Result<T>> {
  const data = body === undefined || body instanceof Blob ? body : JSON.stringify(body);
  for (let tries = 1; ; tries++) {
    try {
      const result = await once<T>(method, path, data);
      if (result.ok || result.code !== 'unavailable' || tries === TRIES) return result;
      await sleep(AGAIN_MS);
    } catch {
      if (!REPEATABLE.has(method) || tries >= NETWORK_TRIES) return NO_ANSWER;
      await sleep(AGAIN_MS);
    }
  }
}

/** undefined: there is no such thing. Other failures throw. */
export async function json<T>(path: string): Promise<T | undefined> {
  const answer = await get(path);
  if (answer.status === 404) return undefined;
  if (!answer.ok) throw new Error(`${path}: HTTP ${answer.status}`);
  return (await answer.json()) as T;
}

export interface StreamQuery { order?: 'viewers' | 'newest' | 'small'; category?: string; language?: string; limit?: number; after?: string; channel?: string }

export interface StreamPage { streams: Stream[]; total?: number; next?: string | null }

const LISTED_MS = 10_000;
let listed = { time: 0, streams: [] as Stream[] };

export async function streams(query: StreamQuery): Promise<StreamPage> {
  const words = Object.entries(query).filter(([, v]) => v !== undefined && v !== '').map(([k, v]) => [k, String(v)]);
  const page = (await json<StreamPage>(`/api/streams?${new URLSearchParams(words)}`)) ?? { streams: [] };
  listed = { time: Date.now(), streams: page.streams };
  return page;
}

/** The stream as the newest list had it: a click on its card need not wait for an answer. */
export function justListed(channel: string): Stream | undefined {
  return Date.now() - listed.time < LISTED_MS ? listed.streams.find((s) => s.channel === channel) : undefined;
}

/** The channel's stream; undefined: it is not live. */
export async function stream(channel: string): Promise<Stream | undefined> {
  return (await streams({ channel })).streams.find((s) => s.channel === channel);
}

export function channel(name: string): Promise<Channel | undefined> {
  return json<Channel>(`/api/channels/${name}`);
}

export async function broadcasts(name: string): Promise<Broadcast[]> {
  const list = await json<{ broadcasts: Broadcast[] }>(`/api/channels/${name}/broadcasts`);
  return (list?.broadcasts ?? []).sort((a, b) => b.started_ms - a.started_ms);
}

export async function broadcast(name: string, id: string): Promise<Broadcast | undefined> {
  for (let after = ''; ;) {
    const page = await json<{ broadcasts: Broadcast[]; next: string | null }>(`/api/channels/${name}/broadcasts?limit=100${after && `&after=${after}`}`);
    const found = page?.broadcasts.find((b) => b.broadcast === id);
    if (found || !page?.next) return found;
    after = page.next;
  }
}

export function clip(name: string, id: string): Promise<Clip | undefined> {
  return json<Clip>(`/api/channels/${name}/clips/${id}`);
}

export async function categories(): Promise<Category[]> {
  const list = (await json<{ categories: Category[] }>('/api/categories'))?.categories ?? [];
  return list.sort((a, b) => b.viewers - a.viewers || b.channels - a.channels);
}

export async function search(text: string, limit: number): Promise<Found> {
  const nothing: Found = { channels: [], categories: [], broadcasts: [], meant: null };
  return (await json<Found>(`/api/search?${new URLSearchParams({ q: text, limit: String(limit) })}`)) ?? nothing;
}

export async function site(): Promise<Site> {
  return (await json<Site>('/api/site')) ?? { signup: 'closed' };
}
