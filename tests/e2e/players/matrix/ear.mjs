// An audio worklet, which gets every sample, however busy the page is.
/* global AudioWorkletProcessor, registerProcessor */
import { listener } from './marks.mjs';

class Ear extends AudioWorkletProcessor {
  take = listener((tone) => this.port.postMessage(tone));

  process([[left = []]]) {
    for (const sample of left) this.take(sample);
    return true;
  }
}

registerProcessor('ear', Ear);
