// tests/promises.txt names the tests of each promise in the security model.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

const PAGES = ['reference/security.md', 'operating/stolen.md', 'operating/secrets.md'];

const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

/** The text below each heading, in one line and without markup. */
function readSections() {
  const parts = PAGES.flatMap((page) => read(`docs/${page}`).split(/^#+ /m).slice(1));
  const plain = (text) => text.replace(/\]\(.*?\)|[[`*]/g, '').replace(/\s+/g, ' ');
  return new Map(parts.map((part) => [part.split('\n')[0], plain(part)]));
}

function readPromises() {
  const found = [];
  let section;
  for (const line of read('tests/promises.txt').match(/^[^#\n].*/gm)) {
    if (line.startsWith('[')) section = line.slice(1, -1);
    else if (line.startsWith(' ')) found.at(-1).tests.push(line.trim());
    else found.push({ section, words: line, tests: [] });
  }
  return found;
}

function exists(entry) {
  const [, file, beginning] = /^(\S+): (.+)/.exec(entry);
  const isUnit = file.startsWith('unit/');
  const source = read(isUnit ? `tests/${file}.c` : `tests/${file}.test.mjs`);
  const names = isUnit ? /(?<=^static void )\w+__\w+/gm : /(?<=\b(test|it)\(\s*['"`]).*/g;
  return source.match(names).some((name) => name.startsWith(beginning));
}

const [sections, promises] = [readSections(), readPromises()];

test('each section of the security model has promises', () => {
  assert.deepEqual([...new Set(promises.map(({ section }) => section))], [...sections.keys()]);
});

test('each promise is in its section, and names a test', () => {
  const isWrong = ({ section, words, tests }) =>
    !sections.get(section).includes(words) || tests.length === 0;
  assert.deepEqual(promises.filter(isWrong), []);
});

test('each named test exists', () => {
  assert.deepEqual(
    promises.flatMap(({ tests }) => tests).filter((entry) => !exists(entry)),
    [],
  );
});
