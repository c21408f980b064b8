export const SAMPLE_RATE = 48_000;
export const CHANNELS = 2;
export const BLOCK_MS = 20;
export const BLOCK_FRAMES = (SAMPLE_RATE * BLOCK_MS) / 1000;

export interface SoundBlock {
  /** One channel after the other. */
  samples: Float32Array<ArrayBuffer>;
  /** Date.now() at its end: a worklet shares no other clock with the page. */
  dateMs: number;
  /** The AudioContext's time at its end. */
  contextMs: number;
}
