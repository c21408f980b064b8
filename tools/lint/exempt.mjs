// Reads and shortens the list of files that a linter leaves alone.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { LintError } from './run.mjs';

const LIST = 'tools/lint/exempt.txt';

const readLines = () => (existsSync(LIST) ? readFileSync(LIST, 'utf8').split('\n') : []);

/** [{ linter, path, line, place }] for each line "LINTER PATH". */
export function readExemptions(linters) {
  const exemptions = [];
  for (const [i, line] of readLines().entries()) {
    if (line === '' || line.startsWith('#')) continue;
    const place = `${LIST}:${i + 1}`;
    const [, linter, path] = /^(\S+) (.+)$/.exec(line) ?? [];
    if (!linters.includes(linter)) {
      throw new LintError(`${place}: expected one of ${linters.join(', ')}, and then a path`);
    }
    exemptions.push({ linter, path, line, place });
  }
  return exemptions;
}

export function dropExemptions(exemptions) {
  if (exemptions.length === 0) return;
  const dropped = new Set(exemptions.map(({ line }) => line));
  const kept = readLines().filter((line) => !dropped.has(line));
  writeFileSync(LIST, kept.join('\n'));
}
