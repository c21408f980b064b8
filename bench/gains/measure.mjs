// The subjects of ./dev bench gains. Each has a file of its name.
import { resolve } from 'node:path';
import { weir } from '../../tests/e2e/lib/cluster.mjs';
import { readArguments, runParts } from '../lib/command.mjs';

const USAGE = './dev bench gains [--quick] [SUBJECT...]';
const SUBJECTS = ['qualities', 'chat', 'ingest', 'idle', 'log'];

const { values, positionals } = readArguments({ quick: { type: 'boolean' } }, USAGE);
const programs = { released: resolve(process.env.WEIR_OTHER), current: weir };
await runParts({ all: SUBJECTS, wanted: positionals, usage: USAGE }, async (subject) => {
  const { measure } = await import(`./${subject}.mjs`);
  await measure({ quick: values.quick === true, programs });
});
