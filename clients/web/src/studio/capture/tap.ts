// An audio worklet that hands the mixed sound to the page. Without input, that is silence.
import { BLOCK_FRAMES, CHANNELS, type SoundBlock } from './sound_block';

declare class AudioWorkletProcessor {
  readonly port: MessagePort;
}
declare function registerProcessor(name: string, processor: typeof AudioWorkletProcessor): void;

class Tap extends AudioWorkletProcessor {
  private readonly samples = new Float32Array(CHANNELS * BLOCK_FRAMES);
  private filled = 0;

  process([input]: Float32Array[][], [output]: Float32Array[][]): boolean {
    for (let i = 0; i < output[0].length; i++) {
      for (let channel = 0; channel < CHANNELS; channel++) {
        this.samples[channel * BLOCK_FRAMES + this.filled] = input[channel]?.[i] ?? 0;
      }
      if (++this.filled === BLOCK_FRAMES) {
        this.filled = 0;
        this.port.postMessage({ samples: this.samples, dateMs: Date.now() } satisfies SoundBlock);
      }
    }
    return true;
  }
}

registerProcessor('tap', Tap);
