import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { isFinished, merged, parsePositions } = await load('home/position_list.ts');

test('a video is finished in its last twentieth, but at most half a minute early', () => {
  const at = (s, lengthS) => isFinished({ position_ms: s * 1000, duration_ms: lengthS * 1000 });
  assert.deepEqual([at(10, 20), at(19, 20)], [false, true]);
  assert.deepEqual([at(3560, 3600), at(3570, 3600)], [false, true]);
  assert.equal(at(100, 0), false, 'a live stream');
});

test('the newest position of each video counts, and the oldest videos are dropped', () => {
  const many = Array.from({ length: 400 }, (_, i) => ({ broadcast: `${i}`, watched_ms: i }));
  const again = { broadcast: '399', watched_ms: 1000 };
  const all = merged(many, [again]);
  assert.deepEqual([all.length, all[0], all[1], all.at(-1)], [300, again, many[398], many[100]]);
});

test('stored positions are only for their viewer, and damaged ones are ignored', () => {
  const text = JSON.stringify({ user: 'ann', list: [{ position_ms: 1 }] });
  assert.equal(parsePositions(text, 'ann').length, 1);
  for (const other of [text, null, '{', 'null', '{"user":"","list":[null]}']) {
    assert.deepEqual(parsePositions(other, ''), []);
  }
});
