// Converts audio to the encoder's sample rate, by cubic interpolation. At equal rates, the samples
// stay as they are.
import { CHANNELS, SAMPLE_RATE } from './sound_block';

const POINTS = 4;

export class Resampler {
  /** The newest input frames, with their channels interleaved. */
  private readonly recent = new Float32Array(POINTS * CHANNELS);
  private readonly frame = new Float32Array(CHANNELS);
  /** Of the next output frame, in input frames after the second recent one. */
  private position = 0;

  /** `emit` gets each output frame, and must copy it. */
  constructor(
    private readonly inputRate: number,
    private readonly emit: (frame: Float32Array) => void,
  ) {}

  /** `input` has one array per channel. A missing channel is silent. */
  write(input: Float32Array[], frames: number): void {
    for (let i = 0; i < frames; i++) {
      this.recent.copyWithin(0, CHANNELS);
      for (let channel = 0; channel < CHANNELS; channel++) {
        this.recent[(POINTS - 1) * CHANNELS + channel] = input[channel]?.[i] ?? 0;
      }
      for (; this.position < 1; this.position += this.inputRate / SAMPLE_RATE) {
        for (let channel = 0; channel < CHANNELS; channel++) {
          this.frame[channel] = this.interpolate(channel);
        }
        this.emit(this.frame);
      }
      this.position--;
    }
  }

  /** Lagrange's polynomial through the four recent samples, which lie at -1, 0, 1 and 2. */
  private interpolate(channel: number): number {
    const { recent, position: x } = this;
    return (
      (-recent[channel] * x * (x - 1) * (x - 2)) / 6 +
      (recent[CHANNELS + channel] * (x + 1) * (x - 1) * (x - 2)) / 2 -
      (recent[2 * CHANNELS + channel] * (x + 1) * x * (x - 2)) / 2 +
      (recent[3 * CHANNELS + channel] * (x + 1) * x * (x - 1)) / 6
    );
  }
}
