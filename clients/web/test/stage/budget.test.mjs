// When a pair stops its video in favour of the audio.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from '../load.mjs';

const { Budget, REPORT_MS, encodingFor } = await load('stage/talk/budget');

const FREE = { roundTripMs: 60, loss: 0 };
const QUEUED = { roundTripMs: 500, loss: 0 };

/** Returns the seconds at which the video stops and resumes, in turn. */
function changes(size, seconds, reportAt) {
  const budget = new Budget();
  const result = [];
  budget.see(FREE, size);
  for (let ms = REPORT_MS; ms <= 1000 * seconds; ms += REPORT_MS) {
    const before = budget.allowsVideo;
    budget.see(reportAt(ms / 1000), size);
    if (budget.allowsVideo !== before) result.push(ms / 1000);
  }
  return result;
}

test('random loss, single late reports and a busy computer stop no video', () => {
  for (const reportAt of [
    () => ({}),
    () => ({ ...FREE, loss: 0.08 }),
    (second) => (second % 5 < 1 ? QUEUED : FREE),
    () => ({ ...QUEUED, availableBps: 500_000 }),
  ]) {
    assert.deepEqual(changes('small', 120, reportAt), []);
  }
});

test("a queue or heavy loss stops a small video before the mixer's, and for longer", () => {
  for (const report of [QUEUED, { ...FREE, loss: 0.3 }]) {
    const reportAt = (second) => (second <= 6 ? report : FREE);
    assert.deepEqual(changes('small', 60, reportAt), [1.5, 21.5]);
    assert.deepEqual(changes('full', 60, reportAt), [5, 13]);
  }
});

test("a low estimate stops a small video, and leaves the line to the mixer's", () => {
  const reportAt = () => ({ ...FREE, availableBps: 100_000 });
  assert.deepEqual(changes('small', 10, reportAt), [1.5]);
  assert.deepEqual(changes('full', 120, reportAt), []);
});

test('on a line that stays thin, the pauses double up to a limit', () => {
  const times = changes('small', 480, () => QUEUED);
  const pauses = times.flatMap((time, index) => (index % 2 ? [time - times[index - 1]] : []));
  assert.deepEqual(pauses, [20, 40, 80, 160, 160]);
});

test('after the line has recovered, the next pause is short again', () => {
  const reportAt = (second) => (second <= 30 || second > 200 ? QUEUED : FREE);
  assert.deepEqual(changes('small', 222, reportAt), [1.5, 21.5, 23, 63, 201.5, 221.5]);
});

test('a video is scaled by its shorter side, and never enlarged', () => {
  const scale = (size, width, height) => encodingFor(size, { width, height }).scaleResolutionDownBy;
  assert.deepEqual(
    [scale('small', 720, 1280), scale('full', 1920, 1080), scale('full', 640, 360), scale('small')],
    [4, 1.5, 1, 1],
  );
  assert.equal(encodingFor('full', {}).maxBitrate, 1_500_000);
});
