// Chooses the node that a client talks to. Every node serves everything. The client starts at its
// own address, which for a page is the one that it was loaded from. It changes to another node only
// when a request fails and that node answers, or when that node has video which this one lacks.
import type { NodeAddress, RelayAddress } from '../api/generated.js';

/** Resolves when `origin` answers; rejects when it does not. */
export type Probe = (origin: string, signal: AbortSignal) => Promise<unknown>;

const AVOID_MS = 15_000;
const STAGGER_MS = 300;
const PROBE_MS = 5000;
const LOOPBACK = new Set(['localhost', '127.0.0.1', '[::1]']);
const UNSPECIFIED = new Set(['0.0.0.0', '[::]']);

function parse(url: string): URL | undefined {
  try {
    return new URL(url);
  } catch {
    return undefined;
  }
}

function isSame(a: URL, b: URL): boolean {
  const host = a.hostname === b.hostname || (LOOPBACK.has(a.hostname) && LOOPBACK.has(b.hostname));
  return host && a.port === b.port && a.protocol === b.protocol;
}

function isUsable(u: URL | undefined, own: URL): u is URL {
  return (
    u !== undefined &&
    /^https?:$/.test(u.protocol) &&
    !UNSPECIFIED.has(u.hostname) &&
    (own.protocol !== 'https:' || u.protocol === 'https:')
  );
}

/** Origins at which the page may reach these relays, in their order. One may be the page's own. */
export function relayOrigins(page: string, relays: RelayAddress[]): string[] {
  const own = new URL(page);
  const usable = relays.map((r) => parse(r.public)).filter((u): u is URL => isUsable(u, own));
  return usable.map((u) => (isSame(u, own) ? own.origin : u.origin));
}

/**
 * Origins other than the page's own at which the page may reach nodes.
 *
 * `http` and `https` are addresses inside the cluster. A client can reach them only if its own
 * address is such a one. Behind a proxy it uses public addresses. A client of an https address
 * leaves out http addresses: browsers block them there, and a token would travel unencrypted.
 *
 * A page that was loaded from a relay may also use other relays, and nodes on that relay's host.
 */
export function otherOrigins(
  page: string,
  nodes: NodeAddress[],
  relays: RelayAddress[] = [],
): string[] {
  const own = new URL(page);
  const inner = nodes.map((n) => {
    if (own.protocol !== 'https:') return parse(`http://${n.http}`);
    return parse(n.https ? `https://${n.https}` : '');
  });
  const listed = relayOrigins(page, relays);
  const isAtRelay = listed.includes(own.origin);
  const isDirect = inner.some(
    (u) => u && (isSame(u, own) || (isAtRelay && u.hostname === own.hostname)),
  );
  const others = new Set(isAtRelay ? listed.filter((origin) => origin !== own.origin) : []);
  nodes.forEach((n, i) => {
    const usable = [isDirect ? inner[i] : undefined, parse(n.public ?? '')].find((u) =>
      isUsable(u, own),
    );
    if (usable && !isSame(usable, own)) others.add(usable.origin);
  });
  return [...others];
}

export class Origins {
  current: string;
  private all: string[];
  private readonly badUntil = new Map<string, number>();
  private search: Promise<boolean> | undefined;

  constructor(
    private readonly own: string,
    private readonly probe: Probe,
  ) {
    this.current = own;
    this.all = [own];
  }

  get count(): number {
    return this.all.length;
  }

  /** The one in use is first. */
  list(): string[] {
    return [this.current, ...this.others(this.current)];
  }

  has(origin: string): boolean {
    return this.all.includes(origin);
  }

  /** Replaces the list of other nodes. The one in use stays until it fails, even if unlisted. */
  learn(others: string[]): void {
    this.all = [this.own, ...others];
    if (!this.has(this.current)) this.all.push(this.current);
  }

  /**
   * A request to `from` failed. Looks for a node that answers and resolves once `current` is the
   * one to ask next: true for another node, which has just answered; false when no other did.
   */
  failed(from: string): Promise<boolean> {
    if (from === this.current) this.badUntil.set(from, Date.now() + AVOID_MS);
    return this.replace(from, [...this.others(from), from]);
  }

  /** The same for a node that may be well: it is asked first, and stays when it answers soon. */
  suspect(from: string): Promise<boolean> {
    return this.replace(from, [from, ...this.others(from)]);
  }

  /** `from` answers but delivers nothing, and `to` does. */
  leave(from: string, to: string): void {
    if (from !== this.current || !this.has(to)) return;
    this.badUntil.set(from, Date.now() + AVOID_MS);
    this.current = to;
  }

  /** Uses the first one that answers. False: none does. */
  async confirm(): Promise<boolean> {
    const found = await this.find(this.list());
    this.current = found ?? this.current;
    return found !== undefined;
  }

  private replace(from: string, candidates: string[]): Promise<boolean> {
    if (from !== this.current) return Promise.resolve(true); // already replaced
    if (this.all.length === 1) return Promise.resolve(false);
    this.search ??= this.find(candidates).then((found) => {
      this.search = undefined;
      if (from !== this.current) return true; // it was left meanwhile
      this.current = found ?? this.own;
      return found !== undefined && found !== from;
    });
    return this.search;
  }

  /** Nodes after `from` in the list, recently failed ones last. */
  private others(from: string): string[] {
    const at = this.all.indexOf(from);
    const ring = [...this.all.slice(at + 1), ...this.all.slice(0, at)];
    const isBad = (o: string) => (this.badUntil.get(o) ?? 0) > Date.now();
    return [...ring.filter((o) => !isBad(o)), ...ring.filter(isBad)];
  }

  /** The first that answers. The next one is asked as soon as one fails or takes long. */
  private find(candidates: string[]): Promise<string | undefined> {
    const waiting = [...candidates];
    const cancel = new AbortController();
    return new Promise((done) => {
      let open = 0;
      let timer: ReturnType<typeof setTimeout> | undefined;
      const finish = (found: string | undefined) => {
        clearTimeout(timer);
        clearTimeout(limit);
        cancel.abort();
        done(found);
      };
      const next = () => {
        clearTimeout(timer);
        const origin = waiting.shift();
        if (origin === undefined) {
          if (open === 0) finish(undefined);
          return;
        }
        open++;
        timer = setTimeout(next, STAGGER_MS);
        this.probe(origin, cancel.signal).then(
          () => finish(origin),
          () => {
            open--;
            if (!cancel.signal.aborted) next();
          },
        );
      };
      const limit = setTimeout(() => finish(undefined), PROBE_MS);
      next();
    });
  }
}
