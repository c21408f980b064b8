// How late video arrives, compared with the fastest recent arrival. No two clocks must agree.
import type { Arrival, Input } from './types';

const KEPT_S = 60;
const BASE_S = 30; // a delay that lasts longer belongs to the line
const RECENT_S = 4;
const MEASURED_MIN_S = 1.4;
const RECENT_MIN = 4; // arrivals
const BEFORE_KEY = 8; // frames
const KEY_TIMED_S = 0.03;
const KEY_BYTES_MIN = 6000;

export interface Second {
  at: number;
  /** The least difference between the time of an arrival and the stream's time. */
  fastest: number;
  late: number;
}

export interface Timing {
  seconds: Second[];
  /** The least `fastest`. */
  base: number;
  newest?: Arrival;
  /** The last arrivals, all of the quality `loading`. */
  recent: Arrival[];
  loading?: string;
  /** The durations of the last two arrivals. */
  steps: [number, number];
  /** The worst delay among the arrivals of the last input. */
  late: number;
}

export const NO_TIMING: Timing = {
  seconds: [],
  base: Infinity,
  recent: [],
  steps: [0, 0],
  late: 0,
};

function restarted(timing: Timing): Timing {
  const seconds = timing.seconds.map((second) => ({ ...second, fastest: Infinity }));
  return { ...NO_TIMING, seconds, loading: timing.loading };
}

function withSecond(timing: Timing, at: number): Timing {
  if (timing.seconds[timing.seconds.length - 1]?.at === at) return timing;
  const kept = timing.seconds.filter((second) => second.at > at - KEPT_S);
  const base = Math.min(...kept.filter((s) => s.at > at - BASE_S).map((s) => s.fastest));
  const recent = timing.recent.filter(
    (arrival, i, all) => arrival.at > at - RECENT_S || i >= all.length - RECENT_MIN,
  );
  return { ...timing, base, recent, seconds: [...kept, { at, fastest: Infinity, late: 0 }] };
}

function withArrival(before: Timing, arrival: Arrival): Timing {
  const continues = before.newest?.timeline === arrival.timeline;
  const timing = withSecond(continues ? before : restarted(before), Math.floor(arrival.at));
  const { newest } = timing;
  const recent = [...timing.recent, arrival];
  // Another node or quality repeats video from a key frame on.
  if (newest && arrival.end <= newest.end) {
    const goesBack = arrival.end <= (timing.recent[timing.recent.length - 1]?.end ?? Infinity);
    return { ...timing, recent: goesBack ? [arrival] : recent };
  }
  const offset = arrival.at - arrival.end;
  const base = Math.min(timing.base, offset);
  const seconds = timing.seconds.slice();
  const { at, fastest, late } = seconds.pop()!;
  seconds.push({ at, fastest: Math.min(fastest, offset), late: Math.max(late, offset - base) });
  return {
    seconds,
    base,
    newest: arrival,
    recent,
    loading: timing.loading,
    steps: [arrival.end - (newest ?? arrival).end, timing.steps[0]],
    late: Math.max(timing.late, offset - base),
  };
}

export function nextTiming(before: Timing, { arrivals, loading }: Input): Timing {
  const timing = arrivals.reduce(withArrival, { ...before, late: 0 });
  if (loading === timing.loading) return timing;
  return { ...timing, loading, recent: timing.recent.slice(-1) };
}

/** How much more video a faultless line would have delivered by now. */
export function backlog({ newest, base }: Timing, now: number): number {
  return newest ? Math.max(0, now - newest.end - base) : 0;
}

/**
 * The line's rate, if the last arrivals have fallen behind by `loss`. The longest wait is no
 * evidence, because a key frame or a pause may cause it. It can only halve the result.
 */
export function congestedRate({ recent }: Timing, loss: number): number | undefined {
  const sum = { wait: 0, video: 0, bytes: 0 };
  let longest = { ...sum };
  for (let i = recent.length - 1; i > 0; i--) {
    const { at, end, bytes } = recent[i]!;
    const previous = recent[i - 1]!;
    let step = { wait: at - previous.at, video: end - previous.end, bytes };
    if (step.wait > longest.wait) [step, longest] = [longest, step];
    sum.wait += step.wait;
    sum.video += step.video;
    sum.bytes += step.bytes;
    if (sum.wait - sum.video >= loss) {
      const without = sum.bytes / sum.wait;
      const overall = (sum.bytes + longest.bytes) / (sum.wait + longest.wait);
      return 8 * Math.max(without / 2, Math.min(without, overall));
    }
    if (sum.video - sum.wait >= loss) return undefined; // it is catching up
  }
  return undefined;
}

/**
 * The line's rate, from how much later the largest recent frame came than those before it. The
 * encoder may have caused that delay, so the true rate can be higher.
 */
export function keyFrameRate({ recent }: Timing): number {
  const sizes = recent.map(({ bytes }) => bytes);
  const index = sizes.lastIndexOf(Math.max(...sizes.slice(BEFORE_KEY)));
  const key = recent[index];
  if (!key || key.bytes < KEY_BYTES_MIN) return Infinity;
  const offsets = recent.slice(index - BEFORE_KEY, index).map(({ at, end }) => at - end);
  const late = key.at - key.end - Math.max(...offsets);
  return late < KEY_TIMED_S ? Infinity : (8 * key.bytes) / late;
}

/** Of the video that has just arrived; 0 while there is too little of it. */
export function arrivingBitRate({ recent }: Timing): number {
  const [first, ...later] = recent;
  const seconds = first ? recent[recent.length - 1]!.end - first.end : 0;
  if (seconds < MEASURED_MIN_S) return 0;
  return (8 * later.reduce((sum, { bytes }) => sum + bytes, 0)) / seconds;
}

/** Of the median arrival, which leaves out keyframes. */
export function medianBitRate({ recent }: Timing): number {
  const rates = recent.slice(1).map(({ bytes, end }, i) => (8 * bytes) / (end - recent[i]!.end));
  return rates.sort((a, b) => a - b)[(rates.length - 1) >> 1] ?? 0;
}
