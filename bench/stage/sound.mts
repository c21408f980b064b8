// A PulseAudio server with one null sink, which has a mouth and an ear for each seat as its
// channels. A recording of that sink has all of them on one clock.
import { type ChildProcess, execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { range, start, words } from '../../bench/lib/run.mjs';
import { until } from '../../tests/e2e/lib/cluster.mjs';
import { PITCHES_HZ, SAMPLE_RATE, SAMPLES_PER_MS, type Span, spansOf } from './tones.mjs';

const SEATS = PITCHES_HZ.length;
const CHANNELS = 2 * SEATS;
const FRAME_BYTES = CHANNELS * Float32Array.BYTES_PER_ELEMENT;
const CHANNEL_MAP = range(CHANNELS)
  .map((channel) => `aux${channel}`)
  .join();
const FORMAT = `--raw --format=float32le --rate=${SAMPLE_RATE} --channels=${CHANNELS}
  --channel-map=${CHANNEL_MAP} --no-remix`;

export const mouthOf = (seat: number) => 2 * seat;
export const earOf = (seat: number) => 2 * seat + 1;

function modules(socket: string): string[] {
  const mono = 'channels=1 channel_map=mono remix=no';
  return [
    `native-protocol-unix auth-anonymous=1 socket=${socket}`,
    `null-sink sink_name=all format=float32le rate=${SAMPLE_RATE} channels=${CHANNELS}
      channel_map=${CHANNEL_MAP} norewinds=1`,
    ...range(SEATS).flatMap((seat) => [
      `remap-source source_name=mouth${seat} master=all.monitor ${mono}
        master_channel_map=aux${mouthOf(seat)}`,
      `remap-sink sink_name=ear${seat} master=all ${mono} master_channel_map=aux${earOf(seat)}`,
    ]),
  ];
}

export class Tape {
  private readonly chunks: Buffer[] = [];
  private bytes = 0;
  /** The time of its first sample, as of Date.now. The chunk that was least late tells it. */
  private startMs = Infinity;

  constructor(private readonly recorder: ChildProcess) {
    recorder.stdout?.on('data', (chunk: Buffer) => {
      this.chunks.push(chunk);
      this.bytes += chunk.length;
      this.startMs = Math.min(this.startMs, Date.now() - this.lengthMs);
    });
  }

  get lengthMs(): number {
    return this.bytes / FRAME_BYTES / SAMPLES_PER_MS;
  }

  get endMs(): number {
    return this.startMs + this.lengthMs;
  }

  stop(): void {
    this.recorder.stdout?.removeAllListeners('data');
    this.recorder.kill();
  }

  /** When the channel had the tone, as times of Date.now. */
  spans(channel: number, hz: number, pauseMs?: number): Span[] {
    const all = Buffer.concat(this.chunks);
    const samples = Float32Array.from({ length: Math.floor(all.length / FRAME_BYTES) }, (_, i) =>
      all.readFloatLE(i * FRAME_BYTES + channel * Float32Array.BYTES_PER_ELEMENT),
    );
    return spansOf(samples, hz, pauseMs).map(({ fromMs, toMs }) => ({
      fromMs: this.startMs + fromMs,
      toMs: this.startMs + toMs,
    }));
  }
}

export class Sound {
  private readonly server: string;
  private pid?: number;

  private constructor(private readonly dir: string) {
    this.server = `unix:${join(dir, 'socket')}`;
  }

  static async start(dir: string): Promise<Sound> {
    const sound = new Sound(dir);
    const socket = join(dir, 'socket');
    const loads = modules(socket).map((line) => `--load=module-${words(line).join(' ')}`);
    const options = words(`-n --daemonize=no --exit-idle-time=-1 --use-pid-file=no
      --log-level=error --log-target=file:${join(dir, 'log')}`);
    mkdirSync(dir);
    const env = { PATH: process.env.PATH, HOME: dir, XDG_RUNTIME_DIR: dir };
    sound.pid = start('pulseaudio', [...options, ...loads], { env, stdio: 'ignore' }).pid;
    const sinks = () => String(execFileSync('pactl', ['-s', sound.server, 'list', 'sinks']));
    await until('PulseAudio', () => existsSync(socket) && sinks().includes(`ear${SEATS - 1}`));
    return sound;
  }

  /** For the browser of that seat. */
  environment(seat: number) {
    return { PULSE_SERVER: this.server, PULSE_SOURCE: `mouth${seat}`, PULSE_SINK: `ear${seat}` };
  }

  /** A sound card never waits for a CPU, so the server and its clients get real-time priority. */
  prioritize(): void {
    const clients = String(execFileSync('pactl', ['-s', this.server, 'list', 'clients']));
    const pids = [...clients.matchAll(/process\.id = "(\d+)"/g)].map(([, pid]) => pid);
    for (const pid of [String(this.pid), ...pids].filter((one) => existsSync(`/proc/${one}`))) {
      execFileSync('chrt', words(`--all-tasks --rr --pid 9 ${pid}`));
    }
  }

  async record(): Promise<Tape> {
    const args = words(`-s ${this.server} -d all.monitor --latency-msec=10 ${FORMAT}`);
    const tape = new Tape(start('parec', args, { stdio: ['ignore', 'pipe', 'inherit'] }));
    await until('a recording', () => tape.lengthMs > 0, 10_000, 10);
    return tape;
  }

  /** Plays `sampleAt(channel, ms)` into those channels. Returns the player. */
  play(seconds: number, channels: number[], sampleAt: (channel: number, ms: number) => number) {
    const samples = new Float32Array(seconds * SAMPLE_RATE * CHANNELS);
    for (const channel of channels) {
      for (let i = 0; i < seconds * SAMPLE_RATE; i++) {
        samples[i * CHANNELS + channel] = sampleAt(channel, i / SAMPLES_PER_MS);
      }
    }
    const file = join(this.dir, 'played');
    writeFileSync(file, samples);
    return start('pacat', [...words(`-s ${this.server} -d all ${FORMAT}`), file]) as ChildProcess;
  }
}
