import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { NewsCheck } = await load('app/news_check.ts');
const POLL_MS = 15_000;
const changes = (members) => ({ window_ms: 90_000, began: [], ended: [], ...members });

function checkOf(answer = { news: [{ channel: 'river' }], follows: ['river', 'lake'] }) {
  const check = new NewsCheck();
  check.take(answer, 0);
  return check;
}

/** The time of the first poll that leads to a node. */
function firstRequestMs(check, list, everyMs = POLL_MS) {
  let now = everyMs;
  while (!check.mustAsk(list, now)) now += everyMs;
  return now;
}

test('only a change of a followed channel leads to a node at once', () => {
  assert.equal(firstRequestMs(checkOf(), changes({ began: ['lake'] })), POLL_MS);
  assert.equal(firstRequestMs(checkOf(), changes({ ended: ['river'] })), POLL_MS);
  const known = changes({ began: ['river', 'sea'], ended: ['lake', 'pond'] });
  assert.equal(firstRequestMs(checkOf(), known), 1_200_000);
  assert.equal(firstRequestMs(checkOf(), known, 60_000), 1_200_000);
});

test('a page that may have missed a change asks a node', () => {
  assert.equal(firstRequestMs(checkOf(), changes(), 80_000), 80_000);
  assert.ok(new NewsCheck().mustAsk(changes(), 0));
});

test('without the list, or with an older node, it asks once a minute', () => {
  const unanswered = checkOf();
  assert.equal(firstRequestMs(unanswered, undefined), 60_000);
  assert.equal(unanswered.mustAsk(undefined, 75_000), false);
  assert.equal(firstRequestMs(checkOf(), changes({ window_ms: 0 })), 60_000);
  assert.equal(firstRequestMs(checkOf({ news: [] }), changes()), 60_000);
});
