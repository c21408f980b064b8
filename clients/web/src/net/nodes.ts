// The page's one `Nodes` of weir-client, with the page's tickets, log-in and signals.
import { signal } from '@preact/signals';
import type { Network } from 'weir-client/net/network';
import { Nodes } from 'weir-client/net/nodes';
import { passFor } from './pass';
import { isSitePrivate, withTicket } from './tickets';

const REFRESH_MS = 60_000;
const RELAYED_REFRESH_MS = 3_600_000; // sites with relays have far more viewers per node

export function sleep(ms: number): Promise<void> {
  return new Promise((done) => setTimeout(done, ms));
}

export const network: Network = { fetch: (url, init) => fetch(url, init), sleep };

/** The lists of a private site need the log-in, and other nodes get no cookie. */
function logInFor(url: string): Record<string, string> | undefined {
  if (!isSitePrivate.peek()) return undefined;
  const { origin: at, pathname } = new URL(url);
  const bearer = pathname.startsWith('/api/') ? passFor(at) : undefined;
  return bearer === undefined ? undefined : { Authorization: `Bearer ${bearer}` };
}

const nodes = new Nodes(location.origin, network, logInFor);
const { origins } = nodes;

export const { probe } = nodes;
export const readiness = nodes.readiness.bind(nodes);
export const answers = nodes.answers.bind(nodes);
export const leaveIfUnready = nodes.leaveIfUnready.bind(nodes);
export const trusted = nodes.trusted.bind(nodes);
export const getFrom = nodes.get.bind(nodes);
export const all = origins.list.bind(origins);
export const leave = origins.leave.bind(origins);

/** The page knows other nodes or relays that it can reach. */
export const hasOthers = signal(false);
/** The site steers viewers to relays (delivery.ts). */
export const hasRelays = signal(false);
/** A node has answered, so the two above are valid. */
export const isKnown = signal(false);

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

/** As Origins.failed, for any URL at that node. */
export function failed(from: string): Promise<boolean> {
  return origins.failed(new URL(from, location.origin).origin);
}

/** As Origins.suspect, for any URL at that node. */
export function suspect(from: string): Promise<boolean> {
  return origins.suspect(new URL(from, location.origin).origin);
}

/** As Nodes.get, for a path. */
export function get(path: string): Promise<Response> {
  return nodes.get(() => origin() + withTicket(path));
}

let leaving: Promise<unknown> | undefined;

/** For a protected channel: a page that was loaded from an untrusted relay changes its server. */
export function leaveRelay(): Promise<unknown> {
  nodes.needsTrust = true;
  leaving ??= learn()
    .catch(() => undefined)
    .then(() => !trusted().includes(origin()) && origins.failed(origin()))
    .finally(() => (leaving = undefined));
  return leaving;
}

export async function learn(): Promise<void> {
  if (!(await nodes.learn())) return;
  hasOthers.value = origins.count > 1 || nodes.hasRelays;
  hasRelays.value = nodes.hasRelays;
  isKnown.value = true;
}

/** Learns the other nodes now and again from time to time. */
export function watch(): void {
  const again = () => void leaveIfUnready().then(watch);
  void learn()
    .catch(() => undefined)
    .then(() => setTimeout(again, hasRelays.peek() ? RELAYED_REFRESH_MS : REFRESH_MS));
}
