// The bit rate of the picture. While packets queue up, the line is full: what the node receives
// then is its capacity.

export const SOUND_BPS = 96_000;
/** The node asks WHIP senders for the same. */
export const MUSIC_BPS = 128_000;
const MIN_BPS = 80_000;
const START_BPS = 1_500_000;
const WINDOW_MS = 1000;
const ROUND_TRIP_MAX_MS = 1000;
const CALM_MS = 150;
const FULL_MS = 400;
const FAR_BEHIND_MS = 2000;
const RISE = 1.25;
/** A line that has only paused must not take the rate to its minimum at once. */
const FALL_MAX = 4;
const RISE_WINDOWS = 2;
const RECOVERY_WINDOWS = 8;

export function bitrateFor(lines: number): number {
  if (lines <= 360) return 800_000;
  return lines <= 720 ? 2_500_000 : 4_500_000;
}

/** With few bits, fewer pictures keep text readable. */
export function frameRateAt(bps: number): number {
  if (bps >= 500_000) return 30;
  return bps >= 200_000 ? 15 : 7.5;
}

export class Rate {
  bps: number;
  /** What the audio takes of the connection. */
  audioBps = SOUND_BPS;
  /** The line has lowered it. */
  isReduced = false;
  private roundTripMs = ROUND_TRIP_MAX_MS;
  private window?: { fromMs: number; bytes: number; leastLagMs: number };
  private calmWindowsNeeded = RISE_WINDOWS;

  constructor(private readonly maxBps: number) {
    this.bps = Math.min(maxBps, START_BPS);
  }

  /** A new connection counts its bytes from 0. */
  restart(): void {
    this.window = undefined;
  }

  /** The node has received `bytes` in all, and lacks the last `lagMs` of the stream. */
  see(nowMs: number, bytes: number, lagMs: number): void {
    const next = { fromMs: nowMs, bytes, leastLagMs: Infinity };
    const window = (this.window ??= next);
    if (bytes > 0) this.roundTripMs = Math.min(this.roundTripMs, lagMs);
    window.leastLagMs = Math.min(window.leastLagMs, lagMs);
    if (nowMs - window.fromMs < WINDOW_MS) return;
    const queuedMs = window.leastLagMs - this.roundTripMs;
    if (queuedMs > FULL_MS)
      this.lower(((bytes - window.bytes) * 8000) / (nowMs - window.fromMs), queuedMs);
    else if (queuedMs < CALM_MS && --this.calmWindowsNeeded <= 0) this.raise();
    this.window = { ...next, leastLagMs: Infinity };
  }

  /** The rest of the line empties the queue. */
  private lower(lineBps: number, queuedMs: number): void {
    const fitting = lineBps * (queuedMs > FAR_BEHIND_MS ? 0.5 : 0.75) - this.audioBps;
    if (fitting >= this.bps) return;
    this.bps = Math.round(Math.max(fitting, this.bps / FALL_MAX, MIN_BPS));
    this.isReduced = true;
    this.calmWindowsNeeded = RECOVERY_WINDOWS;
  }

  private raise(): void {
    this.bps = Math.round(Math.min(this.maxBps, this.bps * RISE));
    this.isReduced &&= this.bps < this.maxBps;
    this.calmWindowsNeeded = RISE_WINDOWS;
  }
}
