// Finds the texts that only one screen can show. They are loaded with that screen.
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join, parse } from 'node:path';
import { fileURLToPath } from 'node:url';

const SOURCES = fileURLToPath(new URL('../../src', import.meta.url));
const IMPORT = /(?:from |import ?\(?)'(\.[^']*)'/g;
const TEXT = /\bt\s*\.(\w+)/g;
const NAMES_MIN = 50; // fewer are not worth a request

/** The names behind `t.` in a file, and in all that it imports now or later. */
function namesUsedBy(entry) {
  const files = new Set([entry]);
  const names = new Set();
  for (const file of files) {
    const code = readFileSync(file, 'utf8');
    for (const [, name] of code.matchAll(TEXT)) names.add(name);
    for (const [, path] of code.matchAll(IMPORT)) {
      const paths = ['.ts', '.tsx', '/index.ts'].map((end) => join(dirname(file), path + end));
      files.add(paths.find(existsSync) ?? file);
    }
  }
  return names;
}

/** The screen of each such text or group of texts, by its name. */
export function screensOfTexts() {
  const folder = join(SOURCES, 'screens');
  const screens = readdirSync(folder).map((f) => [parse(f).name, namesUsedBy(join(folder, f))]);
  const all = [namesUsedBy(join(SOURCES, 'main.tsx')), ...screens.map(([, names]) => names)];
  return new Map(
    screens.flatMap(([screen, names]) => {
      const own = [...names].filter((name) => all.filter((used) => used.has(name)).length === 1);
      return own.length < NAMES_MIN ? [] : own.map((name) => [name, screen]);
    }),
  );
}
