// The open rooms of a site, and the connections that they share.
import type { Network } from '../net/network.js';
import type { Nodes } from '../net/nodes.js';
import { Connection } from './connection.js';
import { Room, type RoomOptions } from './room.js';
import type { Servers } from './servers.js';
import type { SocketClass } from './socket.js';

export interface RoomsOptions {
  nodes: Nodes;
  network: Network;
  token: string | undefined;
  WebSocket: SocketClass;
  /** Resolves when the nodes are known, or could not be learnt. */
  learn(): Promise<void>;
  actsOnce(): Promise<boolean>;
  report(error: unknown): void;
}

const REFRESH_MS = 60_000;
const FAILURES_UNTIL_WARNING = 2;

function serversOf({ nodes, WebSocket, learn }: RoomsOptions, noteFailure: () => void): Servers {
  const others = (from: string) => nodes.origins.list().filter((other) => other !== from);
  return {
    WebSocket,
    connecting: () => void learn(),
    usual: () => nodes.origins.current,
    others,
    candidates: others,
    failed: (from) => {
      noteFailure();
      return nodes.origins.failed(from);
    },
    stalled: (from) => void nodes.origins.suspect(from),
  };
}

export class Rooms {
  private readonly rooms = new Set<Room>();
  private connections: Connection[] = [];
  private failures = 0;
  private refresh: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly options: RoomsOptions) {}

  open(name: string, options: RoomOptions): Room {
    const { network, actsOnce, report } = this.options;
    const room = new Room(name, options, this.connectionFor(name), {
      sleep: (ms) => network.sleep(ms),
      actsOnce,
      report,
      ended: (ended) => this.forget(ended),
    });
    if (this.rooms.size === 0) this.refreshLater();
    this.rooms.add(room);
    return room;
  }

  async close(): Promise<void> {
    await Promise.all([...this.rooms].map((room) => room.close()));
  }

  private connectionFor(room: string): Connection {
    const shared = this.connections.find((connection) => connection.hasPlaceFor(room));
    if (shared) return shared;
    const servers = serversOf(this.options, () => this.warnIfSilent());
    const connection = new Connection(servers, this.options.token);
    this.connections.push(connection);
    // A room that is ready must survive the loss of its node, so the others are learnt first.
    void this.options.learn().then(() => connection.open());
    return connection;
  }

  /** Rooms wait for a site that is down, so a mistyped address would go unnoticed. */
  private warnIfSilent(): void {
    const hasAnswered = this.connections.some(({ node }) => node !== '');
    if (hasAnswered || ++this.failures !== FAILURES_UNTIL_WARNING) return;
    const { current } = this.options.nodes.origins;
    console.warn(`weir-client: no Weir site answers at ${current}/chat; the rooms keep trying`);
  }

  private forget(room: Room): void {
    this.rooms.delete(room);
    this.connections = this.connections.filter((connection) => !connection.isEnded);
    if (this.rooms.size === 0) clearTimeout(this.refresh);
  }

  /** Nodes come and go while a bot runs. */
  private refreshLater(): void {
    this.refresh = setTimeout(() => {
      void this.options.learn();
      this.refreshLater();
    }, REFRESH_MS);
  }
}
