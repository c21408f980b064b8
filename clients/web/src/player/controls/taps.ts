// Counts a finger's taps on the picture. Two on a side skip, and each further one adds to that.

const DOUBLE_MS = 400;
export const SERIES_MS = 800;
const SIDE = 0.4; // of the picture's width

/** Left, middle or right. */
export type Side = -1 | 0 | 1;

/** `x` runs from 0 at the left edge to 1 at the right one. */
export function sideOf(x: number): Side {
  if (x < SIDE) return -1;
  return x > 1 - SIDE ? 1 : 0;
}

export class Taps {
  private side: Side = 0;
  private atMs = 0;
  private skips = 0;

  /** Whether a tap would belong to the one before, even if a button has appeared under it. */
  continues(side: Side, atMs: number): boolean {
    if (side === 0 || side !== this.side) return false;
    return atMs - this.atMs <= (this.skips > 0 ? SERIES_MS : DOUBLE_MS);
  }

  /** Returns the number of skips in this tap's series, or 0 for a single tap. */
  add(side: Side, atMs: number): number {
    this.skips = this.continues(side, atMs) ? this.skips + 1 : 0;
    this.side = side;
    this.atMs = atMs;
    return this.skips;
  }
}
