import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { keyOf } = await load('player/shortcuts.ts');

test('keyOf: other scripts go by the place of the key, Latin layouts by its letter', () => {
  const cases = [
    ['ن', 'KeyK', 'k'],
    ['л', 'KeyK', 'k'],
    ['K', 'KeyK', 'k'],
    ['m', 'Semicolon', 'm'],
    [',', 'KeyM', ','],
    [' ', 'Space', ' '],
    ['ArrowLeft', 'ArrowLeft', 'ArrowLeft'],
  ];
  for (const [key, code, expected] of cases) assert.equal(keyOf({ key, code }), expected, key);
});
