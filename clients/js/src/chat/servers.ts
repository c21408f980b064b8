import type { Round } from '../net/stall.js';
import type { SocketClass } from './socket.js';

/** Where a connection may go, and what it shows there. A `Site` and the web app each have one. */
export interface Servers {
  readonly WebSocket: SocketClass;
  /** A connection is about to be made. */
  connecting?(): void;
  /** The server for the next connection, unless it is stalled. */
  usual(): string;
  /** The servers that may get this client's credentials, without `from`. */
  others(from: string): string[];
  /** Those of them that a round of a search may ask. undefined: the client skips this round. */
  candidates(from: string, round: Round, isWriting: boolean): string[] | undefined;
  /** `from` does not answer. Resolves once `usual()` is the server to try next. */
  failed(from: string): Promise<unknown>;
  /** `from` answers but delivers nothing, and the connection leaves it. */
  stalled(from: string): void;
  /** The time to stay away from a stalled server is over. */
  detourEnded?(): void;
  /** The log-in at this server for a client without a token. */
  pass?(origin: string): string | undefined;
  ticket?(room: string): string | undefined;
}
