// Runs the groups in lines/. Each file exports a function that takes { quick, beside } and prints
// its lines. `beside` is another version of the program, or undefined.
import { readdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';

const folder = new URL('lines/', import.meta.url);
const groups = readdirSync(folder).map((file) => file.replace(/\.mjs$/, ''));

function usage() {
  console.error(`usage: ./dev bench years [--quick] [--beside PROGRAM] [${groups.join('|')}]...`);
  process.exit(2);
}

function parse() {
  const options = { quick: { type: 'boolean' }, beside: { type: 'string' } };
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch {
    return usage();
  }
}

const { values, positionals } = parse();
if (!positionals.every((name) => groups.includes(name))) usage();
for (const name of positionals.length > 0 ? positionals : groups) {
  const { default: measure } = await import(new URL(`${name}.mjs`, folder));
  await measure({ quick: values.quick === true, beside: values.beside && resolve(values.beside) });
}
