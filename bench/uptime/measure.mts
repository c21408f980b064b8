// The command line of ./dev bench uptime. README.md has the method.
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { readArguments, refuse } from '../../bench/lib/command.mjs';
import { top } from '../../tests/e2e/lib/cluster.mjs';
import { planBatches, type Result, runBatch } from './batch.mjs';
import { printFigures, printHeading, printResult } from './report.mjs';
import type { Step } from './scenario.mjs';
import { SCENARIOS } from './scenarios.mjs';

const USAGE = './dev bench uptime [--list] [--quick] [--seconds N] [--jobs N] [FAULT...]';
const OPTIONS = {
  list: { type: 'boolean' },
  quick: { type: 'boolean' },
  seconds: { type: 'string' },
  jobs: { type: 'string' },
};
const JOBS_PER_CORE = 4;
// Both outlast media.grace_ms, after which a broadcast would end.
const FULL = { faultSeconds: 60, recoverySeconds: 15 };
const QUICK = { faultSeconds: 40, recoverySeconds: 8 };

interface Arguments {
  values: { list?: boolean; quick?: boolean; seconds?: string; jobs?: string };
  positionals: string[];
}

const { values, positionals } = readArguments(OPTIONS, USAGE) as Arguments;

function numberOf(option: 'seconds' | 'jobs', otherwise: number): number {
  const number = Number(values[option] ?? otherwise);
  if (!Number.isInteger(number) || number < 1) refuse(`--${option} needs a count above 0`, USAGE);
  return number;
}

function chooseScenarios(): string[] {
  const all = Object.keys(SCENARIOS);
  const unknown = positionals.find((name) => !all.includes(name));
  if (unknown !== undefined) refuse(`'${unknown}' is not one of: ${all.join(' ')}`, USAGE);
  if (positionals.length > 0) return positionals;
  return all.filter((name) => !values.quick || SCENARIOS[name].isQuick);
}

async function measure(names: string[]) {
  const times = values.quick ? QUICK : FULL;
  const faultSeconds = numberOf('seconds', times.faultSeconds);
  const step: Step = { name: 'measure', ...times, faultSeconds };
  const batches = planBatches(names, numberOf('jobs', JOBS_PER_CORE * availableParallelism()));
  const logs = join(top, 'build/uptime/logs', new Date().toISOString().replace(/[-:]/g, ''));
  const results: Result[] = [];
  console.log(`# batches: ${batches.length}; logs: ${logs}`);
  printHeading();
  for (const [i, batch] of batches.entries()) {
    const ofBatch = await runBatch(batch, step, join(logs, String(i + 1)));
    ofBatch.forEach(printResult);
    results.push(...ofBatch);
  }
  printFigures(results);
  if (results.some(({ error }) => error)) process.exitCode = 1;
}

if (values.list) {
  for (const name of chooseScenarios()) {
    const { figure = '-', about } = SCENARIOS[name];
    console.log(name.padEnd(20) + figure.padEnd(15) + about);
  }
} else {
  await measure(chooseScenarios());
}
