// Mixes the microphone, a screen's sound and speakers into one track, which outlasts their changes.
import { signal } from '@preact/signals';
import { DeviceClock, timeBeside } from './device_clock';
import { levelOf } from './level';
import { BLOCK_MS, CHANNELS, SAMPLE_RATE, type SoundBlock } from './sound_block';
import tapUrl from './tap?worker&url';

const METER_BLOCKS = 5;

/** Firefox 140 connects devices only to a context at the sound card's rate. */
function openContext(): AudioContext {
  const wanted = new AudioContext({ sampleRate: SAMPLE_RATE });
  const native = new AudioContext();
  try {
    wanted.createMediaStreamSource(native.createMediaStreamDestination().stream);
  } catch {
    void wanted.close();
    return native;
  }
  void native.close();
  return wanted;
}

export class Mixer {
  /** From 0 to 100. */
  readonly level = signal(0);
  onSound?: (samples: SoundBlock['samples'], atMs: number) => void;
  private readonly context = openContext();
  private readonly bus = new GainNode(this.context, {
    channelCount: CHANNELS,
    channelCountMode: 'explicit',
  });
  private readonly clock = new DeviceClock();
  private readonly inputs = new Map<string, AudioNode>();
  private blocks = 0;
  private peak = 0;
  /** From the context's time to the time that its blocks get. */
  private contextOffsetMs = -Infinity;

  /** False if the browser keeps the context suspended, as Firefox does without a sound output. */
  get hasStarted(): boolean {
    return this.blocks > 0;
  }

  async start(): Promise<void> {
    const { context } = this;
    await context.audioWorklet.addModule(tapUrl);
    const tap = new AudioWorkletNode(context, 'tap');
    tap.port.onmessage = ({ data }: MessageEvent<SoundBlock>) => this.take(data);
    this.bus.connect(tap).connect(context.destination); // the tap's output is silent
    context.onstatechange = () => this.resume();
  }

  /** A phone call interrupts the context. */
  resume(): void {
    if (this.context.state !== 'running') this.context.resume().catch(() => undefined);
  }

  setInput(name: string, stream: MediaStream | undefined): void {
    this.inputs.get(name)?.disconnect();
    this.inputs.delete(name);
    if (!stream?.getAudioTracks().length) return;
    const input = this.context.createMediaStreamSource(stream);
    input.connect(this.bus);
    this.inputs.set(name, input);
  }

  /** The time that the audio which is being mixed now will get. */
  nowMs(): number {
    return timeBeside(1000 * this.context.currentTime + this.contextOffsetMs, performance.now());
  }

  newTrack(): MediaStreamTrack {
    const output = this.context.createMediaStreamDestination();
    this.bus.connect(output);
    return output.stream.getAudioTracks()[0];
  }

  close(): void {
    void this.context.close();
  }

  private take({ samples, dateMs, contextMs }: SoundBlock): void {
    const startedMs = performance.now() - Math.max(0, Date.now() - dateMs) - BLOCK_MS;
    const atMs = this.clock.map(this.blocks++ * BLOCK_MS, startedMs);
    this.contextOffsetMs = atMs + BLOCK_MS - contextMs;
    this.onSound?.(samples, atMs);
    for (const sample of samples) this.peak = Math.max(this.peak, Math.abs(sample));
    if (this.blocks % METER_BLOCKS !== 0) return;
    this.level.value = levelOf(this.peak);
    this.peak = 0;
  }
}
