// The servers that deliver one channel to this page: the relays to which it is steered, then nodes.
import { Origins, type Probe } from './origins';

export class Route {
  /** undefined: no relay is in use. */
  origins: Origins | undefined;
  /** All its servers carry protected channels. */
  isTrusted = false;
  private relays: string[] = [];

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
    if (origins?.current !== latest || (origins && isOtherKind)) this.moved();
  }

  /** Nodes are not asked: their open connections would win against a relay's handshake. */
  private async choose(relays: string[], nodes: string[]): Promise<Origins | undefined> {
    const [first, ...others] = relays;
    if (first === undefined) return undefined;
    const origins = new Origins(first, this.probe);
    origins.learn(others);
    if (first !== this.origins?.current && !(await origins.confirm())) return undefined;
    origins.learn([...others, ...nodes.filter((node) => !relays.includes(node))]);
    return origins;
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
