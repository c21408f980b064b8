import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { chapterLine, parseChapters, movedRuns, sorted } = await load([
  'videos/manage/chapter_lines.ts',
  'videos/manage/order.ts',
]);

test('chapters are read as people paste them', () => {
  const text = '1:00:00 - End\r\n\n(0:00) Start\n٢:٣٠ عقدة\n0:10.05';
  const { chapters, invalidLines } = parseChapters(text, 4_000_000);
  assert.deepEqual(invalidLines, []);
  assert.deepEqual(chapters.map(chapterLine), [
    '0:00 Start',
    '0:10.050',
    '2:30 عقدة',
    '1:00:00 End',
  ]);
});

test('all invalid lines of chapters are named', () => {
  const text = `0:00 A\nno time\n0:00 twice\n1:00 too late\n0:05 ${'x'.repeat(141)}`;
  assert.deepEqual(parseChapters(text, 60_000).invalidLines, [2, 3, 4, 5]);
});

test('only moved videos are stored, each run before its successor', () => {
  assert.deepEqual(
    movedRuns([...'ABcdE'], (item) => item < 'a'),
    [{ run: ['A', 'B'], before: 'c' }, { run: ['E'] }],
  );
});

test('a collection is sorted by upload, by date, or by title with its numbers', () => {
  const videos = [
    { title: 'Part 10', started_ms: 30, date_ms: -5 },
    { title: 'Part 1', started_ms: 20 },
    { title: 'part 2', started_ms: 10 },
  ];
  const startsBy = (by) => sorted(videos, by, 'en').map((video) => video.started_ms);
  assert.deepEqual(startsBy('uploaded'), [10, 20, 30]);
  assert.deepEqual(startsBy('date'), [30, 10, 20]);
  assert.deepEqual(startsBy('title'), [20, 10, 30]);
});
