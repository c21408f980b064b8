// The command line of ./dev bench stage. README.md has the method.
import { readArguments, refuse, runParts } from '../../bench/lib/command.mjs';
import { measureAdmission } from './admission.mjs';
import { measureBackstage } from './backstage.mjs';
import { measureCpu } from './cpu.mjs';
import { measureDelay } from './delay.mjs';
import { measureFailover } from './failover.mjs';
import type { Settings } from './figures.mjs';
import { measureRemoval } from './removal.mjs';
import { measureSync } from './sync.mjs';
import { measureThin } from './thin.mjs';

const USAGE = './dev bench stage [--seconds N] [--rounds N] [--case NAME]... [PART...]';
const OPTIONS = {
  seconds: { type: 'string' },
  rounds: { type: 'string' },
  case: { type: 'string', multiple: true },
};
const PARTS: Record<string, (settings: Settings) => Promise<void>> = {
  delay: measureDelay,
  admission: measureAdmission,
  thin: measureThin,
  backstage: measureBackstage,
  failover: measureFailover,
  removal: measureRemoval,
  cpu: measureCpu,
  sync: measureSync,
};

interface Arguments {
  values: { seconds?: string; rounds?: string; case?: string[] };
  positionals: string[];
}

const { values, positionals } = readArguments(OPTIONS, USAGE) as Arguments;

function numberOf(option: 'seconds' | 'rounds'): number | undefined {
  if (values[option] === undefined) return undefined;
  const number = Number(values[option]);
  if (!Number.isInteger(number) || number < 1) refuse(`--${option} needs a count above 0`, USAGE);
  return number;
}

const settings = { seconds: numberOf('seconds'), rounds: numberOf('rounds'), cases: values.case };
await runParts({ all: Object.keys(PARTS), wanted: positionals, usage: USAGE }, (name: string) =>
  PARTS[name](settings),
);
