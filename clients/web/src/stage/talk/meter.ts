// The level of a local microphone, for a page that has no `Mixer`.
import { signal } from '@preact/signals';
import { levelOf } from '../../studio/capture/level';

const READ_MS = 100;

export class Meter {
  /** From 0 to 100. */
  readonly level = signal(0);
  private readonly context = new AudioContext();
  private readonly analyser = new AnalyserNode(this.context);
  private readonly samples = new Float32Array(this.analyser.fftSize);
  private readonly timer = setInterval(() => this.read(), READ_MS);
  private input?: AudioNode;

  setStream(stream: MediaStream | undefined): void {
    this.input?.disconnect();
    this.input = undefined;
    if (!stream?.getAudioTracks().length) return;
    this.input = this.context.createMediaStreamSource(stream);
    this.input.connect(this.analyser);
    this.context.resume().catch(() => undefined);
  }

  close(): void {
    clearInterval(this.timer);
    void this.context.close();
  }

  private read(): void {
    this.analyser.getFloatTimeDomainData(this.samples);
    const peak = this.samples.reduce((most, sample) => Math.max(most, Math.abs(sample)), 0);
    this.level.value = levelOf(peak);
  }
}
