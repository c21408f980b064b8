// The command line of ./dev bench captions. README.md has the method.
import { readArguments, runParts } from '../../bench/lib/command.mjs';
import { measureFinding } from './found.mjs';
import { measureSearch } from './search.mjs';
import { measureSpeech } from './speech.mjs';

const USAGE = './dev bench captions [--quick] [PART...]';

interface Arguments {
  values: { quick?: boolean };
  positionals: string[];
}

const { values, positionals } = readArguments({ quick: { type: 'boolean' } }, USAGE) as Arguments;
const effort = { quick: values.quick ?? false };

const PARTS: Record<string, (options: typeof effort) => Promise<void>> = {
  found: measureFinding,
  search: measureSearch,
  speech: measureSpeech,
};

await runParts({ all: Object.keys(PARTS), wanted: positionals, usage: USAGE }, (name: string) =>
  PARTS[name](effort),
);
