// The marks on a chart's axes.

const STEPS_MAX = 4;
const LABELS_MAX = 4;

/** Round numbers in rising order that include 0 and all values. Whole values get whole marks. */
export function ticksFor(values: number[]): number[] {
  const lowest = Math.min(0, ...values);
  const highest = Math.max(0, ...values);
  const finest = values.every(Number.isInteger) ? 1 : 0.1;
  const least = Math.max(finest, (highest - lowest) / STEPS_MAX);
  const power = 10 ** Math.floor(Math.log10(least));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10);
  const first = Math.floor(lowest / step);
  const last = Math.max(first + 1, Math.ceil(highest / step));
  return Array.from({ length: last - first + 1 }, (_, i) => (first + i) * step);
}

/** The indexes of the values that get a label, evenly spread. */
export function labelledOf(count: number): number[] {
  const every = Math.ceil(count / LABELS_MAX);
  const all = Array.from({ length: count }, (_, i) => i);
  return all.filter((i) => i % every === Math.floor((every - 1) / 2));
}
