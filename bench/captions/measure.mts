// The command line of ./dev bench captions. README.md has the method.
import { readArguments, refuse, runParts } from '../../bench/lib/command.mjs';
import { measureBacklog } from './backlog.mjs';
import { measureFinding } from './found.mjs';
import { measureHang } from './hang.mjs';
import { measureSearch } from './search.mjs';
import { measureSpeech } from './speech.mjs';

const USAGE = './dev bench captions [--quick] [--hours N] [PART...]';

interface Arguments {
  values: { quick?: boolean; hours?: string };
  positionals: string[];
}

const OPTIONS = { quick: { type: 'boolean' }, hours: { type: 'string' } };
const { values, positionals } = readArguments(OPTIONS, USAGE) as Arguments;
const quick = values.quick ?? false;
const effort = { quick, hours: Number(values.hours ?? (quick ? 1 : 100)) };
if (!(effort.hours >= 1)) refuse('--hours needs a number of at least 1', USAGE);

const PARTS: Record<string, (options: typeof effort) => Promise<void>> = {
  found: measureFinding,
  search: measureSearch,
  speech: measureSpeech,
  hang: measureHang,
  backlog: measureBacklog,
};

await runParts({ all: Object.keys(PARTS), wanted: positionals, usage: USAGE }, (name: string) =>
  PARTS[name](effort),
);
