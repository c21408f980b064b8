// What a part is asked to do, and how it prints its results.
import { type CpuInfo, cpus } from 'node:os';
import { percentile, print, sum } from '../../bench/lib/run.mjs';

export interface Settings {
  seconds?: number;
  rounds?: number;
  cases?: string[];
}

export const median = (values: number[]): number => percentile(values, 50);

/** The median as `name value unit`, and the range as a comment. */
export function printSpread(name: string, values: number[], unit: string, digits = 0): void {
  const [middle, least, most] = [median(values), Math.min(...values), Math.max(...values)].map(
    (value) => value.toFixed(digits),
  );
  console.log(`${name} ${middle} ${unit} # ${least} to ${most}, ${values.length} values`);
}

/** Collects the values of several figures over the rounds. */
export class Figures {
  private readonly all = new Map<string, { values: number[]; unit: string; digits: number }>();

  add(name: string, value: number, unit: string, digits = 0): void {
    const figure = this.all.get(name) ?? { values: [], unit, digits };
    figure.values.push(value);
    this.all.set(name, figure);
  }

  print(): void {
    for (const [name, { values, unit, digits }] of this.all)
      printSpread(name, values, unit, digits);
  }
}

/** Returns what prints how busy the cores have been since now. Near 100 %, browsers fall behind. */
export function watchLoad(name: string): () => void {
  const idleMs = () => sum(cpus(), ({ times }: CpuInfo) => times.idle + times.nice);
  const [before, startMs] = [idleMs(), performance.now()];
  return () => {
    const availableMs = (performance.now() - startMs) * cpus().length;
    print(`${name}_machine_load`, 100 - (100 * (idleMs() - before)) / availableMs, '%');
  };
}

/** Those of a part's cases that the command line wants. */
export function chooseCases<Case>(all: Record<string, Case>, { cases }: Settings) {
  const chosen = Object.entries(all).filter(([name]) => cases?.includes(name) ?? true);
  if (chosen.length === 0) throw new Error(`--case needs one of: ${Object.keys(all).join(' ')}`);
  return chosen;
}
