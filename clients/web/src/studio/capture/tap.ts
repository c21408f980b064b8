// An audio worklet that hands the mixed sound to the page. Without input, that is silence.
import { Resampler } from './resampler';
import { BLOCK_FRAMES, CHANNELS, type SoundBlock } from './sound_block';

declare const sampleRate: number;
declare const currentTime: number;
declare class AudioWorkletProcessor {
  readonly port: MessagePort;
}
declare function registerProcessor(name: string, processor: typeof AudioWorkletProcessor): void;

class Tap extends AudioWorkletProcessor {
  private readonly samples = new Float32Array(CHANNELS * BLOCK_FRAMES);
  private readonly resampler = new Resampler(sampleRate, (frame) => this.append(frame));
  private filled = 0;

  process([input]: Float32Array[][], [output]: Float32Array[][]): boolean {
    this.resampler.write(input, output[0].length);
    return true;
  }

  private append(frame: Float32Array): void {
    for (let channel = 0; channel < CHANNELS; channel++) {
      this.samples[channel * BLOCK_FRAMES + this.filled] = frame[channel];
    }
    if (++this.filled < BLOCK_FRAMES) return;
    this.filled = 0;
    const times = { dateMs: Date.now(), contextMs: 1000 * currentTime };
    this.port.postMessage({ samples: this.samples, ...times } satisfies SoundBlock);
  }
}

registerProcessor('tap', Tap);
