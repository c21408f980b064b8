// The servers that deliver one channel to this page: the relays to which it is steered, then nodes.
import { Origins, type Probe } from './origins';

export class Route {
  /** undefined: no relay is in use. */
  origins: Origins | undefined;
  private relays: string[] = [];

  /** `moved` is called whenever another server is in use. */
  constructor(
    private readonly probe: Probe,
    private readonly moved: () => void,
  ) {}

  isRelay(origin: string): boolean {
    return this.relays.includes(origin);
  }

  /** Changes to the first of these servers that answers. Without relays, the route is not used. */
  async steer(relays: string[], nodes: string[]): Promise<void> {
    const before = this.origins?.current;
    const [first, ...others] = new Set([...relays, ...nodes]);
    let origins: Origins | undefined;
    if (first !== undefined && relays.length > 0) {
      origins = new Origins(first, this.probe);
      origins.learn(others);
      if (first !== before) await origins.suspect(first);
    }
    const latest = this.origins?.current;
    this.origins = origins;
    this.relays = relays;
    if (origins?.current !== latest) this.moved();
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
