// How much must be buffered on this line, from the arrival of chunks and from stalls. All times are in seconds.

const FLOOR = 0.1; // browsers need this much sound in advance
const LEAST = 0.15;
const MOST = 0.5;
const PER_STALL = 0.06;
const MEMORY = 30;
const OPENING = 4; // the page is busy with itself at first, so those seconds are remembered only this long
const BAD_SECONDS = 4; // fewer are an outage, which LL-HLS would not hide either

interface Second { at: number; fastest: number; late: number; reorder: number; stalls: number }

export class Margin {
  private seconds: Second[] = [];
  private opened: number | undefined;
  private epoch = 0;
  private newest = -Infinity;
  private steps = [0, 0];

  private second(now: number): Second {
    const at = Math.floor(now);
    if (this.seconds[this.seconds.length - 1]?.at !== at) {
      const opened = (this.opened ??= at);
      const kept = this.seconds.filter((s) => s.at > at - (s.at < opened + OPENING ? OPENING : MEMORY));
      this.seconds = [...kept, { at, fastest: Infinity, late: 0, reorder: 0, stalls: 0 }];
    }
    return this.seconds[this.seconds.length - 1]!;
  }

  arrived({ time, reorder, epoch }: { time: number; reorder: number; epoch: number }, now: number): void {
    if (epoch !== this.epoch) this.restart(epoch);
    if (time <= this.newest) return; // repeated by another node
    const second = this.second(now);
    second.fastest = Math.min(second.fastest, now - time);
    second.late = Math.max(second.late, now - time - Math.min(...this.seconds.map((s) => s.fastest)));
    second.reorder = Math.max(second.reorder, reorder);
    if (this.newest > -Infinity) this.steps = [time - this.newest, this.steps[0]!];
    this.newest = time;
  }

  /** The encoder has connected again: its times say nothing about the earlier ones. */
  private restart(epoch: number): void {
    this.epoch = epoch;
    this.newest = -Infinity;
    for (const s of this.seconds) s.fastest = Infinity;
  }

  stalled(now: number): void {
    this.second(now).stalls++;
  }

  /** Without the `ignored` worst seconds. */
  private need(ignored: number): number {
    const late = this.seconds.map((s) => s.late).sort((a, b) => b - a)[ignored] ?? 0;
    return FLOOR + Math.min(...this.steps) / 2 + late + PER_STALL * this.seconds.reduce((n, s) => n + s.stalls, 0);
  }

  get target(): number {
    return Math.min(MOST, Math.max(LEAST, this.need(1))) + Math.max(0, ...this.seconds.map((s) => s.reorder));
  }

  get isHopeless(): boolean {
    return this.need(BAD_SECONDS - 1) > MOST;
  }

  /** Good enough to return to instant mode; stricter, so that the modes do not alternate. */
  get isCalm(): boolean {
    return this.need(0) < MOST * 0.7;
  }
}

/** The playback rate for a buffer that is `off` above its target. */
export function rateFor(off: number, isSettled: boolean): number {
  if (Math.abs(off) < 0.025) return 1;
  const rate = isSettled ? Math.min(1.05, 1 + off / 2) : Math.min(1.5, 1 + 3 * off);
  return Math.round(Math.max(0.95, rate) * 100) / 100;
}
