// Mixes the microphone and a screen's sound into one track, which outlasts changes of the devices.
import { signal } from '@preact/signals';
import { DeviceClock } from './device_clock';
import { BLOCK_MS, CHANNELS, SAMPLE_RATE, type SoundBlock } from './sound_block';
import tapUrl from './tap?worker&url';

const METER_RANGE_DB = 60;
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

  newTrack(): MediaStreamTrack {
    const output = this.context.createMediaStreamDestination();
    this.bus.connect(output);
    return output.stream.getAudioTracks()[0];
  }

  close(): void {
    void this.context.close();
  }

  private take({ samples, dateMs }: SoundBlock): void {
    const startedMs = performance.now() - Math.max(0, Date.now() - dateMs) - BLOCK_MS;
    const atMs = this.clock.map(this.blocks++ * BLOCK_MS, startedMs);
    this.onSound?.(samples, atMs);
    for (const sample of samples) this.peak = Math.max(this.peak, Math.abs(sample));
    if (this.blocks % METER_BLOCKS !== 0) return;
    const share = 1 + (20 * Math.log10(this.peak)) / METER_RANGE_DB;
    this.level.value = Math.round(100 * Math.min(1, Math.max(0, share)));
    this.peak = 0;
  }
}
