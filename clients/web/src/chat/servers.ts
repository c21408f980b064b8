// Where the page's connection to a room goes: to the channel's relay if it may, else to a node.
import type { Servers } from 'weir-client/chat/servers';
import type { Round } from 'weir-client/net/stall';
import { isSampled } from '../net/crowd';
import * as delivery from '../net/delivery';
import * as nodes from '../net/nodes';
import { passFor } from '../net/pass';
import { ticketOf } from '../net/tickets';

export interface RoomRouting {
  mayUseRelay(): boolean;
  /** The connection may belong at another server now. */
  move(): void;
}

export class RoomServers implements Servers {
  readonly WebSocket = WebSocket;
  readonly pass = passFor;
  readonly ticket = ticketOf;
  /** The connection follows the channel's route. */
  isRouted = false;

  constructor(
    private readonly room: string,
    private readonly routing: RoomRouting,
  ) {}

  connecting(): void {
    this.isRouted = this.routing.mayUseRelay();
  }

  usual(): string {
    return this.isRouted ? delivery.origin(this.room) : nodes.origin();
  }

  others(from: string): string[] {
    return this.isRouted
      ? delivery.others(this.room, from)
      : nodes.trusted().filter((other) => other !== from);
  }

  /** Nodes are not sized for the relays' audience, so the first rounds ask only relays. */
  candidates(from: string, round: Round, isWriting: boolean): string[] | undefined {
    if (!isWriting && !isSampled(this.room, round)) return undefined;
    const peers = this.isRouted ? delivery.peers(this.room, from) : [];
    return round.number < peers.length ? peers : this.others(from);
  }

  failed(from: string): Promise<unknown> {
    return this.isRouted ? delivery.failed(from, this.room) : nodes.failed(from);
  }

  stalled(from: string): void {
    if (from === nodes.origin()) void nodes.leaveIfUnready();
  }

  detourEnded(): void {
    this.routing.move();
  }
}
