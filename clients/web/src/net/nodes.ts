// The node that this page talks to (origins.ts chooses it), and requests to it.
import { signal } from '@preact/signals';
import type { NodeAddresses } from 'weir-client/api/generated';
import { backoffMs } from 'weir-client/net/backoff';
import { Origins, otherOrigins, relayOrigins, type Probe } from 'weir-client/net/origins';
import { passFor } from './pass';
import { readiness } from './readiness';
import { isSitePrivate, withTicket } from './tickets';

const REFRESH_MS = 60_000;
const RELAYED_REFRESH_MS = 3_600_000; // sites with relays have far more viewers per node
const FETCH_TIMEOUT_MS = 5000;
const UNREADY_DELAY_MS = 1000;
const TRIES_MAX = 5;
const PAUSES = { firstMs: 200, maxMs: 1000 };

/** A node that is not ready counts as a slow one, so it is used only if the others are no better. */
export const probe: Probe = async (origin, abort) => {
  const state = await readiness(origin, abort);
  if (state === 'unready') await sleep(UNREADY_DELAY_MS);
  // For nodes before 0.5. The answer does not matter, so it need not be readable from another origin.
  if (state === 'unknown')
    await fetch(`${origin}/healthz`, { signal: abort, mode: 'no-cors', cache: 'no-store' });
};

const origins = new Origins(location.origin, probe);

/** The page knows other nodes or relays that it can reach. */
export const hasOthers = signal(false);
/** The site steers viewers to relays (delivery.ts). */
export const hasRelays = signal(false);
/** A node has answered, so the two above are valid. */
export const isKnown = signal(false);

export function all(): string[] {
  return origins.list();
}

export function origin(): string {
  return origins.current;
}

export function count(): number {
  return origins.count;
}

/** `url` of this page's origin, on the node that is in use now. Others are left alone. */
export function onCurrent(url: string): string {
  const u = new URL(url, location.origin);
  return u.origin === location.origin || origins.has(u.origin)
    ? origin() + withTicket(u.pathname + u.search)
    : url;
}

/**
 * Something asked of `from` failed at the network. Resolves once `origin()` is the one to ask next: true when that is another node,
 * which answers.
 */
export function failed(from: string): Promise<boolean> {
  return origins.failed(new URL(from, location.origin).origin);
}

/** `from` is silent, perhaps for a good reason. It is replaced only when it does not answer a probe soon. */
export function suspect(from: string): Promise<boolean> {
  return origins.suspect(new URL(from, location.origin).origin);
}

/** As Origins.leave. */
export function leave(from: string, to: string): void {
  origins.leave(from, to);
}

/** A node that is cut off keeps answering, with outdated lists and states. */
export async function leaveIfUnready(): Promise<void> {
  const from = origin();
  if (origins.count > 1 && (await readiness(from)) === 'unready') await origins.suspect(from);
}

export function sleep(ms: number): Promise<void> {
  return new Promise((done) => setTimeout(done, ms));
}

/** GET of a path from whichever node answers; several are tried before giving up. An HTTP error is an answer. */
export function get(path: string): Promise<Response> {
  return getFrom(() => origin() + withTicket(path), failed, origins.count);
}

/** The lists of a private site need the log-in, and other nodes get no cookie. */
function logInFor(url: string): HeadersInit | undefined {
  if (!isSitePrivate.peek()) return undefined;
  const { origin: at, pathname } = new URL(url);
  const bearer = pathname.startsWith('/api/') ? passFor(at) : undefined;
  return bearer === undefined ? undefined : { Authorization: `Bearer ${bearer}` };
}

/** The same among `servers` others: `current` gives the URL to ask now, and `replace` is told of failures. */
export async function getFrom(
  current: () => string,
  replace: (from: string) => Promise<boolean>,
  servers: number,
): Promise<Response> {
  let error: unknown;
  for (let i = 0; i < Math.min(TRIES_MAX, Math.max(2, servers)); i++) {
    if (i > 1) await sleep(backoffMs(PAUSES, i - 2));
    const from = current();
    try {
      const answer = await fetch(from, {
        signal: AbortSignal.timeout(FETCH_TIMEOUT_MS),
        headers: logInFor(from),
      });
      if (answer.status < 500) return answer;
      error = new Error(`${from}: HTTP ${answer.status}`);
    } catch (e) {
      error = e;
    }
    await replace(from);
  }
  throw error;
}

/** For a request that can't be repeated: the node at `at` answers now. A proxy alone gives 502. */
export async function answers(at: string): Promise<boolean> {
  const options = { signal: AbortSignal.timeout(FETCH_TIMEOUT_MS), cache: 'no-store' } as const;
  return fetch(`${at}/api/nodes`, options).then(
    (answer) => answer.status < 500,
    () => false,
  );
}

let untrusted: string[] = [];
let needsTrust = false;
let leaving: Promise<unknown> | undefined;

/** As all, without the relays that carry no protected channel. */
export function trusted(): string[] {
  return all().filter((other) => !untrusted.includes(other));
}

/** For a protected channel: a page that was loaded from an untrusted relay changes its server. */
export function leaveRelay(): Promise<unknown> {
  needsTrust = true;
  leaving ??= learn()
    .catch(() => undefined)
    .then(() => untrusted.includes(origin()) && origins.failed(origin()))
    .finally(() => (leaving = undefined));
  return leaving;
}

export async function learn(): Promise<void> {
  const answer = await get('/api/nodes');
  if (!answer.ok) return;
  const { nodes, relays = [] } = (await answer.json()) as NodeAddresses;
  untrusted = relayOrigins(
    location.origin,
    relays.filter((relay) => !relay.trusted),
  );
  origins.learn(
    otherOrigins(location.origin, nodes, relays).filter(
      (other) => !needsTrust || !untrusted.includes(other),
    ),
  );
  hasOthers.value = origins.count > 1 || relays.length > 0;
  hasRelays.value = relays.length > 0;
  isKnown.value = true;
}

/** Learns the other nodes now and again from time to time. */
export function watch(): void {
  const again = () => void leaveIfUnready().then(watch);
  void learn()
    .catch(() => undefined)
    .then(() => setTimeout(again, hasRelays.peek() ? RELAYED_REFRESH_MS : REFRESH_MS));
}
