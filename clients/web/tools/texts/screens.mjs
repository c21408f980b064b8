// Finds the texts that the main script does not need. They are loaded with their screens.
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join, parse } from 'node:path';
import { fileURLToPath } from 'node:url';

const SOURCES = fileURLToPath(new URL('../../src', import.meta.url));
const IMPORT = /(?:from |import ?\(?)'(\.[^']*)'/g;
const TYPE_IMPORT = /^import type [^;]*;/gm;
const TEXT = /\bt\s*\.(\w+)/g;
/** A part of a screen that loads its own texts, as a screen does. */
const PART = /withTexts\(\s*'(\w+)',\s*import\('([^']+)'\),?\s*\)/g;

function fileAt(importer, path) {
  const paths = ['.ts', '.tsx', '/index.ts'].map((end) => join(dirname(importer), path + end));
  return paths.find(existsSync);
}

/** The names behind `t.` in a file and in all that it imports now or later, up to its parts. */
function readFrom(entry) {
  const files = new Set([entry]);
  const names = new Set();
  const parts = [];
  for (const file of files) {
    const code = readFileSync(file, 'utf8').replace(TYPE_IMPORT, '');
    for (const [, name] of code.matchAll(TEXT)) names.add(name);
    for (const [, name, path] of code.matchAll(PART)) parts.push([fileAt(file, path), name]);
    for (const [, path] of code.replace(PART, '').matchAll(IMPORT)) {
      const next = fileAt(file, path);
      if (next) files.add(next);
    }
  }
  return { names, parts };
}

/** What each screen and each part uses, by its file. `hosts` are those that load a part. */
function readEntries(main) {
  const folder = join(SOURCES, 'screens');
  const screens = readdirSync(folder).map((file) => [join(folder, file), { hosts: [main] }]);
  const entries = new Map(screens);
  const addParts = (host) => {
    for (const [file, name] of host.parts) {
      if (name !== parse(file).name) throw new Error(`withTexts('${name}') does not name ${file}`);
      if (!entries.has(file)) entries.set(file, { hosts: [] });
      entries.get(file).hosts.push(host);
    }
  };
  addParts(main);
  for (const [file, entry] of entries) addParts(Object.assign(entry, readFrom(file)));
  return entries;
}

/** The screens and parts that load each such text or group of texts, by its name. */
export function screensOfTexts() {
  const main = readFrom(join(SOURCES, 'main.tsx'));
  const users = new Map();
  const isLoadedBefore = ({ hosts }, name) =>
    hosts?.every((host) => host.names.has(name) || isLoadedBefore(host, name));
  for (const [file, entry] of readEntries(main)) {
    for (const name of entry.names) {
      if (isLoadedBefore(entry, name)) continue;
      users.set(name, [...(users.get(name) ?? []), parse(file).name]);
    }
  }
  return users;
}
