// The measure of `./dev bench uptime`.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lateAttempts, stalledSeconds } from '../../tests/e2e/lib/faults/losses.mjs';

const secondsAt = (...times) => times.map((at) => ({ at, seconds: 1 }));

test('video that arrives in time loses nothing', () => {
  assert.equal(stalledSeconds(secondsAt(1, 2, 3, 4), 0, 5), 0);
});

test('without video, all but the first second is lost', () => {
  assert.equal(stalledSeconds(secondsAt(8, 9, 21), 10, 20), 9);
});

test('a backlog neither repays a stall nor fills the buffer beyond 3 s', () => {
  assert.equal(stalledSeconds(secondsAt(6, 6, 6, 6, 6, 6), 0, 11), 5 + 2);
});

test('late and unanswered attempts count, unless they have time left', () => {
  const attempts = [{ at: 1, doneAt: 2 }, { at: 2, doneAt: 5 }, { at: 3 }, { at: 9 }];
  assert.equal(lateAttempts(attempts, 0, 10), 2);
});
