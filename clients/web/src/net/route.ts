// The servers that deliver one channel to this page: the relays to which it is steered, then nodes.
import { backoffMs } from 'weir-client/net/backoff';
import { Origins, type Probe } from 'weir-client/net/origins';

const AWAY_CHECKS = 240; // ten minutes, as delivery.ts calls them
const RETURNS_MAX = 5; // a relay that the nodes no longer list may still say that it is ready
const AVOIDANCE = { firstMs: 10_000, maxMs: 300_000, factor: 4 };
const FORGET_MS = 300_000; // the awaited video may have ended

/** A server that was left because it delivered nothing. It may still say that it is ready. */
interface Stalled {
  times: number;
  avoidedUntil: number;
  hasRecovered(): Promise<boolean>;
}

export class Route {
  /** undefined: no relay is in use. */
  origins: Origins | undefined;
  /** All its servers carry protected channels. */
  isTrusted = false;
  private relays: string[] = [];
  /** The last ones that were offered. After a restart, the nodes list none at first. */
  private formerRelays: string[] = [];
  private awayChecks = 0;
  private returns = 0;
  private readonly stalled = new Map<string, Stalled>();

  /** `moved` is called whenever another server is in use. */
  constructor(
    private readonly probe: Probe,
    private readonly moved: () => void,
  ) {}

  isRelay(origin: string): boolean {
    return this.relays.includes(origin);
  }

  /** Changes to the first of these relays that answers. Without one, the route is not used. */
  async steer(relays: string[], nodes: string[], isTrusted = false): Promise<void> {
    const origins = await this.choose(relays, nodes);
    const latest = this.origins?.current;
    const isOtherKind = isTrusted !== this.isTrusted;
    this.isTrusted = isTrusted;
    this.origins = origins;
    this.relays = relays;
    if (relays.length > 0) this.formerRelays = relays;
    if (origins?.current !== latest || (origins && isOtherKind)) this.moved();
  }

  /** True when the page uses a node although one of its relays is ready, so it should be steered
   * again. Nodes are not sized for the relays' audience. Only relays are asked, with `isReady`. */
  async mayReturn(isReady: Probe): Promise<boolean> {
    const at = this.origins?.current;
    if (at !== undefined && this.isRelay(at)) {
      this.awayChecks = this.returns = 0;
      return false;
    }
    const [first, ...others] = this.formerRelays;
    if (first === undefined || this.returns === RETURNS_MAX) return false;
    if (++this.awayChecks > AWAY_CHECKS) return false;
    const former = new Origins(first, this.unlessStalled(isReady));
    former.learn(others);
    const hasReady = await former.confirm();
    if (hasReady) this.returns++;
    return hasReady;
  }

  /** Nodes are not asked: their open connections would win against a relay's handshake. */
  private async choose(relays: string[], nodes: string[]): Promise<Origins | undefined> {
    const [first, ...others] = relays;
    if (first === undefined) return undefined;
    const choice = new Origins(first, this.unlessStalled(this.probe));
    choice.learn(others);
    if (first !== this.origins?.current && !(await choice.confirm())) return undefined;
    const origins = new Origins(first, this.probe);
    origins.current = choice.current;
    origins.learn([...others, ...nodes.filter((node) => !relays.includes(node))]);
    return origins;
  }

  /** As Origins.leave. Steering returns to `from` after a pause, once it has recovered. */
  leave(from: string, to: string, hasRecovered: Stalled['hasRecovered']): void {
    if (this.origins?.current !== from) return;
    const times = this.stallOf(from)?.times ?? 0;
    const avoidedUntil = Date.now() + backoffMs(AVOIDANCE, times);
    this.stalled.set(from, { times: times + 1, avoidedUntil, hasRecovered });
    this.origins.leave(from, to);
    this.moved();
  }

  private stallOf(origin: string): Stalled | undefined {
    const stall = this.stalled.get(origin);
    return stall && Date.now() < stall.avoidedUntil + FORGET_MS ? stall : undefined;
  }

  private unlessStalled(probe: Probe): Probe {
    return async (origin, signal) => {
      const stall = this.stallOf(origin);
      if (stall && (Date.now() < stall.avoidedUntil || !(await stall.hasRecovered()))) {
        throw new Error(`${origin} delivers no video`);
      }
      return probe(origin, signal);
    };
  }

  /** Runs Origins.failed or Origins.suspect. */
  async replace(search: (origins: Origins) => Promise<boolean>): Promise<boolean> {
    const { origins } = this;
    if (!origins) return false;
    const before = origins.current;
    const found = await search(origins);
    if (origins === this.origins && origins.current !== before) this.moved();
    return found;
  }
}
