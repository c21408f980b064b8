// How far a speaker's audio and video must be moved against each other for the mix.
//
// The browser aligns them too, but it begins only about 10 s after connecting, and then moves
// slowly. It also aligns the video with the loudspeaker, while the mix takes the audio before that.

/** How much later than its video the browser plays a connection's audio, by two measures. */
export interface Playout {
  /** By the times in the jitter buffers. It misses delays at the sender. */
  bufferLagMs: number;
  /** By the sender's clock, at the loudspeaker. It is wrong for a while after the sender stalls. */
  clockLagMs?: number;
}

export const SHIFT_MAX_MS = 300;
/** Smaller shifts are left out, because each one costs a copy of the frames or bends the pitch. */
const SHIFT_MIN_MS = 30;

/** Positive: delay the video by that much. Negative: delay the audio. */
export function shiftFor({ bufferLagMs, clockLagMs }: Playout, outputLatencyMs: number): number {
  const byClockMs = clockLagMs === undefined ? Infinity : clockLagMs - outputLatencyMs;
  // The median with 0 is the part on which both measures agree.
  const [, agreedMs] = [0, bufferLagMs, byClockMs].sort((a, b) => a - b);
  if (Math.abs(agreedMs) < SHIFT_MIN_MS) return 0;
  return Math.max(-SHIFT_MAX_MS, Math.min(SHIFT_MAX_MS, agreedMs));
}
