import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { chapterLine, filledLines, movedRuns, sorted } = await load([
  'videos/manage/chapter_lines.ts',
  'videos/manage/order.ts',
]);

test('chapters are shown as lines, and sent without the empty ones', () => {
  const marks = [
    { at_ms: 10_050, title: '' },
    { at_ms: 3_600_000, title: 'End' },
  ];
  assert.deepEqual(marks.map(chapterLine), ['0:10.050', '1:00:00 End']);
  assert.deepEqual(filledLines('1:00 - End\r\n\n (0:00) Start'), [
    { number: 1, line: '1:00 - End' },
    { number: 3, line: '(0:00) Start' },
  ]);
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
