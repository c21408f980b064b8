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

const river = { channel: 'river', started_ms: 1 };
const lake = { channel: 'lake', started_ms: 2 };

test('the list adds and removes followed channels', async () => {
  const asked = [];
  const describe = async (name) => {
    asked.push(name);
    return lake;
  };
  const update = (members) => checkOf().update([river], changes(members), describe);
  assert.deepEqual(await update({ began: ['lake', 'sea'] }), [lake, river]);
  assert.deepEqual(await update({ ended: ['river', 'pond'] }), []);
  assert.deepEqual(asked, ['lake']);
});

test('a stream that restarts between two polls is described once', async () => {
  const [check, list] = [checkOf(), changes({ began: ['river'] })];
  const again = { channel: 'river', started_ms: 3 };
  const updated = await check.update([river], list, async () => again);
  assert.deepEqual(updated, [again]);
  assert.equal(await check.update(updated, list, assert.fail), updated);
});

test('a stream that a relay does not describe is left to a node', async () => {
  const updated = await checkOf().update([], changes({ began: ['lake'] }), async () => undefined);
  assert.equal(updated, undefined);
});

test('a page that has the list asks a node every 20 minutes', () => {
  const followed = changes({ began: ['lake'], ended: ['river'] });
  assert.equal(firstRequestMs(checkOf(), followed), 1_200_000);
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

const signalsOf = (n) => Array.from({ length: n }, (_, i) => ({ key: i, state: 'quiet' }));

test('signals take turns, and only a changed one leads to a node', async () => {
  const check = checkOf({ news: [], follows: [], signals: signalsOf(20) });
  const stateOf = async ({ key }) => (key === 19 ? 'live' : 'quiet');
  assert.equal(await check.isSignalled(stateOf), false);
  assert.equal(await check.isSignalled(stateOf), true);
});

test('after a failed signal or incomplete news, a node is asked within a minute', async () => {
  const check = checkOf({ news: [], follows: [], signals: signalsOf(1) });
  assert.equal(await check.isSignalled(async () => undefined), false);
  for (const each of [check, checkOf({ news: [], follows: [], incomplete: true })]) {
    assert.equal(firstRequestMs(each, changes()), 60_000);
  }
});

test('the public list does not end a protected stream', async () => {
  const news = [{ ...river, unlisted: true }];
  assert.deepEqual(await checkOf().update(news, changes({ ended: ['river'] })), news);
});
