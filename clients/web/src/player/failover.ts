// Moves a player that gets no live video to a server that has some (docs/reference/player.md).
// While the encoder pauses, no server is ahead, and the player stays.
import { isSampled } from '../net/crowd';
import * as delivery from '../net/delivery';
import { readiness, sleep } from '../net/nodes';
import type { Readiness } from 'weir-client/net/nodes';
import { Stall, type Round } from 'weir-client/net/stall';
import { positionAt } from './position';

const PAUSES = { firstMs: 500, maxMs: 20_000, factor: 1.5 };
const AHEAD_MS = 400;
const GRACE_MS = 200; // after a pause, video reaches the servers at slightly different times
const CONGESTED_ROUNDS = 2;

export interface Reception {
  /** The media playlist of the awaited rendition. */
  playlist: string;
  /** The server that should deliver it. */
  origin: string;
  /** Of the newest video that this server has delivered; as in position.ts. */
  position: number;
  /** Video may be on its way, on a slow connection. */
  mayBeCongested: boolean;
}

export interface Receiver {
  reception(): Reception | undefined;
  /** Repeats the open requests at the server that is in use now. */
  reconnect(): void;
}

export class Failover {
  private readonly stall = new Stall(PAUSES, (round) => this.search(round));
  /** The position that caused the last move of this stall. The next move needs a later one. */
  private movedFor = -Infinity;

  constructor(private readonly receiver: Receiver) {}

  /** Video is overdue. */
  begin(): void {
    this.stall.begin();
  }

  /** New video has arrived, or none is needed. */
  end(): void {
    this.stall.end();
    this.movedFor = -Infinity;
  }

  /** The receiver has made a new connection by itself. */
  reconnected(): void {
    this.stall.reconnected();
  }

  private async search(round: Round): Promise<void> {
    const reception = this.receiver.reception();
    if (!reception) return;
    const { origin, playlist } = reception;
    const channel = delivery.channelOf(playlist);
    const own = readiness(origin);
    // Behind a load balancer, the same address leads to other servers.
    const peer = round.choose(delivery.peers(channel, origin)) ?? origin;
    const asksPeer = isSampled(channel, round);
    if (asksPeer) void this.moveIfAhead(peer, reception, round, own);
    if ((await own) === 'ready' || round.isOutdated()) return;
    // Without a quorum no relay is ready, and the nodes are not sized for the relays' audience.
    if (!asksPeer && delivery.usesRelay(channel)) {
      return this.moveIfAhead(peer, reception, round, own);
    }

    const other = round.choose(delivery.others(channel, origin));
    if (other === undefined) {
      if ((await own) === 'unready') this.reconnect();
      return;
    }
    if (!asksPeer || other !== peer) void this.moveIfAhead(other, reception, round, own);
    if ((await delivery.suspect(origin, channel)) && !round.isOutdated()) this.reconnect();
  }

  private async moveIfAhead(
    other: string,
    { origin, playlist, position, mayBeCongested }: Reception,
    round: Round,
    own: Promise<Readiness>,
  ): Promise<void> {
    const theirs = await positionAt(other, playlist);
    if (theirs === undefined || theirs < Math.max(position, this.movedFor) + AHEAD_MS) return;
    const grace = sleep(GRACE_MS);
    const isReady = (await Promise.race([own, grace])) === 'ready';
    if (isReady && mayBeCongested && round.number < CONGESTED_ROUNDS) return;
    await grace;
    if (round.isOutdated()) return;

    this.movedFor = theirs;
    const hasRecovered = async () => ((await positionAt(origin, playlist)) ?? 0) >= theirs;
    delivery.leave(delivery.channelOf(playlist), origin, other, hasRecovered);
    if (!round.isOutdated()) this.reconnect(); // else the receiver has followed its route
  }

  private reconnect(): void {
    this.stall.reconnected();
    this.receiver.reconnect();
  }
}
