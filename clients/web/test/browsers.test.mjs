// The page runs in Safari 15.4. TypeScript's `lib` excludes newer JavaScript, but not these.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

const SOURCES = new URL('../src/', import.meta.url);
const read = (path) => readFileSync(new URL(path, SOURCES), 'utf8');

const TOO_NEW = [
  /\(\?<[=!]/, // lookbehind: the whole script fails to load
  /AbortSignal\.any|URL\.(canParse|parse)|Response\.json|CompressionStream|OffscreenCanvas/,
  /\.(requestSubmit|showPicker|checkVisibility|showPopover|startViewTransition)\(/,
  /navigator\.(userActivation|wakeLock|permissions)\.|screen\.orientation\.|[pP]arams\.size/,
];

function filesIn(folder) {
  return readdirSync(new URL(folder, SOURCES), { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? filesIn(`${folder}${entry.name}/`) : folder + entry.name,
  );
}

test('no script uses what Safari 15.4 lacks', () => {
  const isTooNew = (file) => TOO_NEW.some((pattern) => pattern.test(read(file)));
  assert.deepEqual(filesIn('./').filter(isTooNew), []);
});

test('each colour has the same values without light-dark()', () => {
  const fallbacks = read('style/fallbacks.css');
  const tokens = read('style/tokens.css').matchAll(/(--[a-z-]+): light-dark\((#\w+), (#\w+)\)/g);
  for (const [, name, light, dark] of tokens) {
    assert.match(fallbacks, new RegExp(`${name}: ${light}\\b.*${name}: ${dark}\\b`, 's'));
  }
});
