// How far LL-HLS plays behind the newest part. All times are in seconds.
//
// At a node the distance is the least one. A relay's line to the cluster may lose packets. On such
// a line many parts are a little late, and a few are late enough to empty the buffer. So the small
// delays raise the distance before a large one comes.

const LEAST_PARTS = 1.7;
const TRIAL = 10; // a relay's line is unknown until it has delivered this much video
const MEMORY = 60;
const REGULAR = 0.1; // the encoder's pacing alone makes parts up to 0.07 late
const DELAY_FACTOR = 8;
const ON_TIME = 0.04;
const TOO_CLOSE = 0.2;
const CATCH_UP_RATE = 1.1;
const FALL_BACK_RATE = 0.95;

/** What the playlist says. */
export interface PartTimes {
  partTarget: number;
  partHoldBack: number;
}

export class HoldBack {
  private readonly least: number;
  private readonly most: number;
  private relayed = 0; // seconds of video since the last part from a node
  private lastArrival: number | undefined;
  private delays: { at: number; delay: number }[] = [];

  constructor(
    { partTarget, partHoldBack }: PartTimes,
    private isAtRelay: boolean,
  ) {
    this.least = LEAST_PARTS * partTarget;
    this.most = Math.max(this.least, partHoldBack);
  }

  /** A part of this duration has been loaded. */
  arrived(duration: number, now: number, isAtRelay: boolean): void {
    const delay = now - (this.lastArrival ?? now) - duration;
    this.lastArrival = now;
    this.isAtRelay = isAtRelay;
    this.relayed = isAtRelay ? this.relayed + duration : 0;
    this.delays = this.delays.filter(({ at }) => at > now - MEMORY);
    if (isAtRelay && delay > REGULAR) this.delays.push({ at: now, delay });
  }

  get target(): number {
    if (!this.isAtRelay) return this.least;
    if (this.relayed < TRIAL) return this.most;
    // One late part says nothing about the line: the page itself may have been busy.
    const [, second = REGULAR] = this.delays.map(({ delay }) => delay).sort((a, b) => b - a);
    return Math.min(this.most, this.least + DELAY_FACTOR * (second - REGULAR));
  }

  get isRaised(): boolean {
    return this.target > this.least;
  }
}

/** The playback rate of a player that is `surplus` farther behind than it should be. */
export function playbackRate(surplus: number, mayFallBack: boolean): number {
  if (surplus > ON_TIME) return CATCH_UP_RATE;
  if (surplus < -TOO_CLOSE && mayFallBack) return FALL_BACK_RATE;
  return 1;
}
