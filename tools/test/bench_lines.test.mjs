// The lines of ./dev bench lines, and how it judges a viewer.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { figuresOf } from '../../bench/lines/figures.mjs';
import { makeLine } from '../../bench/lines/lines.mjs';

const LINE = { from: 0, calmAt: 10, to: 30 };
const RATES = { source: 2000, audio: 50 };
const STEP_S = 0.125;

/** Each part is [from, to, quality, delay]. Between them, nothing plays. */
function judge(...parts) {
  const notes = [];
  for (const [from, to, quality, delay] of parts) {
    for (let at = from; at < to; at += STEP_S) notes.push({ at, quality, delay, seconds: STEP_S });
  }
  return figuresOf(LINE, { moves: notes, samples: notes }, RATES);
}

test('a line depends only on its seed', () => {
  for (const name of ['fall', 'slow_start', 'pauses', 'mobile']) {
    assert.deepEqual(makeLine(name, 1), makeLine(name, 1));
    assert.notDeepEqual(makeLine(name, 1), makeLine(name, 2));
  }
});

test('stalls count at the start, in the middle and at the end, but not for the rate', () => {
  const { stall, kbit } = judge([2, 10, 'source'], [13, 26, 'source']);
  assert.deepEqual([Math.round(stall), kbit], [9, 2000]);
});

test('sound only has its own rate', () => {
  const { stall, kbit, soundShare } = judge([0, 15, 'source'], [15, 30, 'audio']);
  assert.deepEqual([stall, kbit, soundShare], [0, 1025, 0.5]);
});

test('a recovery has the best quality and a low delay, and lasts', () => {
  assert.equal(judge([0, 12, 'source', 0.5], [14, 30, 'source', 0.5]).recover, 4);
  assert.equal(judge([0, 17, 'audio', 0.5], [17, 30, 'source', 0.5]).recover, 7);
  assert.equal(judge([0, 30, 'source', 1.5]).recover, Infinity);
});

test('a player that plays nothing has no good figure', () => {
  const { stall, kbit, cents, recover } = judge();
  assert.deepEqual([stall, kbit, cents, recover], [30, 0, NaN, Infinity]);
});
