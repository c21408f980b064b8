// How far an import is, and how long the rest takes at its recent speed.
import type { Item } from './item';

/** Even for a tiny video, each state takes about as long as so many bytes. */
const STEP_BYTES = 2 << 20;
const SAMPLE_MS = 1000;
const FIRST_ESTIMATE_MS = 10_000;
/** Conversions end in bursts, so the speed is that of several minutes. */
const SAMPLES_MAX = 600;

/** Sending and converting a file count alike. */
function workLeftOf({ state, sent, percent, video }: Item): number {
  const size = video.file?.size ?? 0;
  if (state === 'waiting' || state === 'sending') return 3 * STEP_BYTES + 2 * size - sent;
  if (state === 'converting') return 2 * STEP_BYTES + size * (1 - percent / 100);
  return state === 'finishing' ? STEP_BYTES : 0;
}

const workLeft = (items: Item[]) => items.reduce((sum, item) => sum + workLeftOf(item), 0);

export class Pace {
  private readonly all: number;
  private readonly samples: { timeMs: number; left: number }[];

  constructor(private readonly items: Item[]) {
    this.all = workLeft(items);
    this.samples = [{ timeMs: Date.now(), left: this.all }];
  }

  sample(): void {
    if (Date.now() - this.last.timeMs < SAMPLE_MS) return;
    this.samples.push({ timeMs: Date.now(), left: workLeft(this.items) });
    if (this.samples.length > SAMPLES_MAX) this.samples.shift();
  }

  /** From 0 to 1. */
  get share(): number {
    return this.all > 0 ? Math.max(0, 1 - this.last.left / this.all) : 1;
  }

  /** undefined: it is too early to say, or nothing moves. */
  get msLeft(): number | undefined {
    const { last } = this;
    const first = this.samples[0]!;
    const spentMs = last.timeMs - first.timeMs;
    if (spentMs < FIRST_ESTIMATE_MS || first.left <= last.left) return undefined;
    return (last.left * spentMs) / (first.left - last.left);
  }

  private get last() {
    return this.samples[this.samples.length - 1]!;
  }
}
