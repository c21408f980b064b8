// Mixes the microphone, a screen's sound and speakers into one track, which outlasts their changes.
import { signal } from '@preact/signals';
import type { BacklogWatch } from './backlog_watch';
import { DeviceClock, timeBeside } from './device_clock';
import { levelOf } from './level';
import { SHIFT_MAX_MS } from './lip_sync';
import { BLOCK_MS, CHANNELS, SAMPLE_RATE, type SoundBlock } from './sound_block';
import tapUrl from './tap?worker&url';

const METER_BLOCKS = 5;
/** A changing delay bends the pitch, so it changes slowly. */
const DELAY_CHANGE_S = 3;

interface Input {
  source: MediaStreamAudioSourceNode;
  delay?: DelayNode;
}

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
  /** With one, the inputs' queued audio is dropped when it says so. */
  backlogWatch?: BacklogWatch;
  private readonly context = openContext();
  private readonly bus = new GainNode(this.context, {
    channelCount: CHANNELS,
    channelCountMode: 'explicit',
  });
  private readonly clock = new DeviceClock();
  private readonly inputs = new Map<string, Input>();
  private blocks = 0;
  private peak = 0;
  /** From the context's time to the time that its blocks get. */
  private contextOffsetMs = -Infinity;

  /** False if the browser keeps the context suspended, as Firefox does without a sound output. */
  get hasStarted(): boolean {
    return this.blocks > 0;
  }

  get outputLatencyMs(): number {
    return 1000 * (this.context.outputLatency ?? 0);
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
    const old = this.inputs.get(name);
    old?.source.disconnect();
    old?.delay?.disconnect();
    this.inputs.delete(name);
    if (!stream?.getAudioTracks().length) return;
    const source = this.context.createMediaStreamSource(stream);
    source.connect(this.bus);
    this.inputs.set(name, { source });
  }

  /** Up to SHIFT_MAX_MS. */
  delayInput(name: string, delayMs: number): void {
    const input = this.inputs.get(name);
    if (!input || (!input.delay && delayMs === 0)) return;
    if (!input.delay) {
      input.delay = new DelayNode(this.context, { maxDelayTime: SHIFT_MAX_MS / 1000 });
      input.source.disconnect();
      input.source.connect(input.delay).connect(this.bus);
    }
    input.delay.delayTime.setTargetAtTime(delayMs / 1000, this.context.currentTime, DELAY_CHANGE_S);
  }

  /** The time that the audio which is being mixed now will get. */
  nowMs(): number {
    const { currentTime, baseLatency } = this.context;
    const mappedMs = 1000 * currentTime + this.contextOffsetMs;
    return timeBeside(mappedMs, performance.now(), 1000 * baseLatency);
  }

  newTrack(): MediaStreamTrack {
    const output = this.context.createMediaStreamDestination();
    this.bus.connect(output);
    return output.stream.getAudioTracks()[0];
  }

  close(): void {
    void this.context.close();
  }

  private dropBacklog(): void {
    for (const input of this.inputs.values()) {
      input.source.disconnect();
      input.source = this.context.createMediaStreamSource(input.source.mediaStream);
      input.source.connect(input.delay ?? this.bus);
    }
  }

  private take({ samples, dateMs, contextMs }: SoundBlock): void {
    const startedMs = performance.now() - Math.max(0, Date.now() - dateMs) - BLOCK_MS;
    const atMs = this.clock.map(this.blocks++ * BLOCK_MS, startedMs);
    this.contextOffsetMs = atMs + BLOCK_MS - contextMs;
    const peak = samples.reduce((most, sample) => Math.max(most, Math.abs(sample)), 0);
    if (this.backlogWatch?.see(startedMs - contextMs, peak)) this.dropBacklog();
    this.onSound?.(samples, atMs);
    this.peak = Math.max(this.peak, peak);
    if (this.blocks % METER_BLOCKS !== 0) return;
    this.level.value = levelOf(this.peak);
    this.peak = 0;
  }
}
