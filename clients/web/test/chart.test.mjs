// The marks on the axes of charts.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { labelledOf, ticksFor } = await load('parts/chart_scale.ts');

test('a scale has round marks around zero and all values', () => {
  assert.deepEqual(ticksFor([0, 0]), [0, 1]);
  assert.deepEqual(ticksFor([2]), [0, 1, 2]);
  assert.deepEqual(ticksFor([1.2]), [0, 0.5, 1, 1.5]);
  assert.deepEqual(ticksFor([-4.99, 31]), [-10, 0, 10, 20, 30, 40]);
  assert.deepEqual(ticksFor([1_000_001]), [0, 500_000, 1_000_000, 1_500_000]);
});

test('at most four values have a label', () => {
  assert.deepEqual(labelledOf(1), [0]);
  assert.deepEqual(labelledOf(24), [2, 8, 14, 20]);
});
