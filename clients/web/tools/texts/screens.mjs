// Finds the texts that are not needed for watching. They are loaded with their screens.
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join, parse } from 'node:path';
import { fileURLToPath } from 'node:url';

const SOURCES = fileURLToPath(new URL('../../src', import.meta.url));
const IMPORT = /(?:from |import ?\(?)'(\.[^']*)'/g;
const TEXT = /\bt\s*\.(\w+)/g;
/** For the screens on which people watch, the texts are not worth another request. */
const WITH_OWN_TEXTS = /^(account|admin|api|go-live|join|login|moderate|reset|setup|signup)$/;
const STUDIO = join(SOURCES, 'golive/tabs.tsx');
const WITH_TEXTS = /withTexts\('\w+', import\('([^']+)'\)\)/g;
/** The studio's pages that load their own texts, as screens do: by the name of their file. */
const TABS = [...readFileSync(STUDIO, 'utf8').matchAll(WITH_TEXTS)].map(([, path]) =>
  join('golive', `${path}.tsx`),
);
const isTab = (file) => TABS.some((tab) => join(SOURCES, tab) === file);

/** The names behind `t.` in a file, and in all that it imports now or later, except for TABS. */
function namesUsedBy(entry) {
  const files = new Set([entry]);
  const names = new Set();
  for (const file of files) {
    const code = readFileSync(file, 'utf8');
    for (const [, name] of code.matchAll(TEXT)) names.add(name);
    for (const [, path] of code.matchAll(IMPORT)) {
      const paths = ['.ts', '.tsx', '/index.ts'].map((end) => join(dirname(file), path + end));
      const next = paths.find(existsSync);
      if (next && !(file === STUDIO && isTab(next))) files.add(next);
    }
  }
  return names;
}

/** The screens of each such text or group of texts, by its name. */
export function screensOfTexts() {
  const entries = readdirSync(join(SOURCES, 'screens')).map((file) => join('screens', file));
  const users = new Map();
  for (const entry of ['main.tsx', ...entries, ...TABS]) {
    for (const name of namesUsedBy(join(SOURCES, entry))) {
      users.set(name, [...(users.get(name) ?? []), parse(entry).name]);
    }
  }
  const hasOwnTexts = (screen) =>
    WITH_OWN_TEXTS.test(screen) || TABS.some((tab) => parse(tab).name === screen);
  return new Map([...users].filter(([, screens]) => screens.every(hasOwnTexts)));
}
