import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { Taps, sideOf } = await load('player/controls/taps.ts');

const [LEFT, MIDDLE, RIGHT] = [0.1, 0.5, 0.9];

/** Each tap is [x, ms]. */
function skips(...all) {
  const taps = new Taps();
  return all.map(([x, ms]) => taps.add(sideOf(x), ms));
}

test('two taps on a side skip, and slower ones after them add up', () => {
  const taps = [0, 200, 900, 1600, 3000].map((ms) => [RIGHT, ms]);
  assert.deepEqual(skips(...taps), [0, 1, 2, 3, 0]);
  assert.deepEqual(skips([LEFT, 0], [LEFT, 200]), [0, 1]);
});

test('slow taps, and taps in the middle, stay single', () => {
  assert.deepEqual(skips([RIGHT, 0], [RIGHT, 700]), [0, 0]);
  assert.deepEqual(skips([MIDDLE, 0], [MIDDLE, 100]), [0, 0]);
});

test('the other side begins a new series', () => {
  assert.deepEqual(skips([RIGHT, 0], [RIGHT, 100], [LEFT, 200], [LEFT, 300]), [0, 1, 0, 1]);
});
