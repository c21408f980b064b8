// The tickets that this page holds for protected channels (docs/streaming/audience.md), and how
// addresses carry them.
import { signal } from '@preact/signals';
import type { Audience } from 'weir-client/api/generated';

/** What a node has said is missing. `channel` is '' for a list of a private site. */
export interface Refusal {
  channel: string;
  /** Its id, or 'live'. Without it, the channel's right is missing. */
  broadcast?: string;
  audience: Audience;
  tier: number;
}

/** By channel. */
export const tickets = signal<ReadonlyMap<string, string>>(new Map());
/** Of a channel or a recording. */
export const refusal = signal<Refusal | undefined>(undefined);
/** Kept apart: a page that plays the live broadcast also asks for it by its id. */
export const liveRefusal = signal<Refusal | undefined>(undefined);
/** Kept apart too: a channel's page also asks for things of the site. */
export const siteRefusal = signal<Refusal | undefined>(undefined);
/** Lists need the log-in, also at other nodes. */
export const isSitePrivate = signal(false);

export function forgetRefusals(): void {
  refusal.value = liveRefusal.value = siteRefusal.value = undefined;
}

export function ticketOf(channel: string): string | undefined {
  return tickets.peek().get(channel);
}

export function holdTicket(channel: string, ticket: string | undefined): void {
  const next = new Map(tickets.peek());
  if (ticket === undefined) next.delete(channel);
  else next.set(channel, ticket);
  tickets.value = next;
}

const VIDEO = /^\/hls\/(?:~[^/]+\/)?([^/]+)\//;

/** The channel of an address below /hls/, else ''. */
export function channelOfVideo(path: string): string {
  return VIDEO.exec(path)?.[1] ?? '';
}

/** The channel that a request to the API is about, else ''. */
export function channelOfRequest(path: string): string {
  const found =
    /^\/api\/channels\/([a-z0-9_]+)/.exec(path) ??
    /^\/api\/streams\?(?:.*&)?channel=([a-z0-9_]+)/.exec(path);
  return found?.[1] ?? '';
}

/** What of its channel a request is about. Without a member: the channel itself. */
export interface Subject {
  broadcast?: string;
  clip?: string;
}

export function subjectOfRequest(path: string): Subject {
  if (/^\/api\/streams\?(?:.*&)?channel=/.test(path)) return { broadcast: 'live' };
  const [, kind, id] = /[/?](broadcast|clip)(?:s\/|=)([0-9a-f]{16}|live)/.exec(path) ?? [];
  return kind === undefined ? {} : { [kind]: id };
}

/** A path with its query, and the ticket of its channel if the page holds one. */
export function withTicket(path: string): string {
  const video = channelOfVideo(path);
  const ticket = ticketOf(video || channelOfRequest(path));
  if (ticket === undefined) return path;
  if (video) return path.replace(VIDEO, `/hls/~${ticket}/${video}/`);
  if (/[?&]ticket=/.test(path)) return path;
  return `${path}${path.includes('?') ? '&' : '?'}ticket=${ticket}`;
}
