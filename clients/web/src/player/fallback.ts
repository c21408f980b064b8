// Plays in instant mode while the playlist stands still and frames keep coming, as when the cluster
// has no quorum (docs/reference/player.md).
//
//   LL-HLS --overdue--> trials --frames are ahead--> active --the playlist has caught up--> LL-HLS
import { jittered } from 'weir-client/net/backoff';
import { isSampled } from '../net/crowd';
import * as delivery from '../net/delivery';
import { Stall, type Round } from 'weir-client/net/stall';
import { Failover } from './failover';
import { Line } from './instant/line';
import { positionAt } from './position';

const PAUSES = { firstMs: 400, maxMs: 20_000, factor: 3 };
const AHEAD_MS = 1200; // an open part and its wait for audio explain less
const TRIAL_MS = 2000;
const POLL_MS = 3000;
const CAUGHT_UP_MS = 3000;

export interface FallbackPlayer {
  /** Of a rendition that never pauses. undefined: instant mode can't play the viewer's choice. */
  playlist(): string | undefined;
  /** Of the picture on screen. */
  date(): number | undefined;
  startInstant(): void;
}

const originOf = (playlist: string) => delivery.origin(delivery.channelOf(playlist));
const ownPosition = (playlist: string) => positionAt(originOf(playlist), playlist);

function hasFramesAfter(playlist: string, date: number): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (hasFrames: boolean) => {
      clearTimeout(timer);
      line.close();
      resolve(hasFrames);
    };
    const timer = setTimeout(() => end(false), TRIAL_MS);
    const line = new Line(playlist, {
      chunk: ({ epoch, time }) => {
        if (epoch + 1000 * time > date) end(true);
      },
      closed: () => end(false),
      refused: () => undefined,
      probed: () => undefined,
    });
  });
}

export class Fallback {
  private readonly trials = new Stall(PAUSES, (round) => this.tryInstant(round));
  private isTrying = false;
  /** While it is active: looks for a server whose playlist goes on. */
  private search: Failover | undefined;

  constructor(private readonly player: FallbackPlayer) {}

  get isActive(): boolean {
    return this.search !== undefined;
  }

  /** Call it regularly. */
  see(isOverdue: boolean): void {
    if (isOverdue) this.trials.begin();
    else this.trials.end();
  }

  end(): void {
    this.trials.end();
    this.search?.end();
    this.search = undefined;
  }

  private async tryInstant(round: Round): Promise<void> {
    const playlist = this.player.playlist();
    if (!playlist || this.isTrying || !isSampled(delivery.channelOf(playlist), round)) return;
    this.isTrying = true;
    const position = await ownPosition(playlist);
    const isAhead =
      position !== undefined &&
      !round.isOutdated() &&
      (await hasFramesAfter(playlist, position + AHEAD_MS)) &&
      (await ownPosition(playlist)) === position;
    this.isTrying = false;
    if (isAhead && !round.isOutdated()) await this.run(playlist, position);
  }

  private async run(playlist: string, stalledAt: number): Promise<void> {
    let position = stalledAt;
    const search = new Failover({
      reception: () => ({ playlist, origin: originOf(playlist), position, mayBeCongested: false }),
      reconnect: () => undefined, // the line follows a move by itself
    });
    this.end();
    this.search = search;
    search.begin();
    this.player.startInstant();
    while (this.search === search) {
      await new Promise((resolve) => setTimeout(resolve, jittered(POLL_MS)));
      position = (await ownPosition(playlist)) ?? position;
      const shown = this.player.date() ?? 0;
      const hasCaughtUp = position > Math.max(stalledAt, shown - CAUGHT_UP_MS);
      if (hasCaughtUp && this.search === search) this.end();
    }
  }
}
