import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { PersonalAnswer } = await load('net/personal');

test('refreshes keep a personal answer for five minutes, or until its basis changes', async (t) => {
  let [nowMs, asked] = [0, 0];
  t.mock.method(performance, 'now', () => nowMs);
  const answer = new PersonalAnswer();
  const get = (user, isRefresh = true) => answer.get([user], isRefresh, async () => ++asked);
  assert.equal(await get('vera'), 1);
  nowMs = 299_999;
  assert.equal(await get('vera'), 1);
  nowMs++;
  assert.equal(await get('vera'), 2);
  assert.equal(await get('vera', false), 3);
  assert.equal(await get('bob'), 4);
});

test('a failure is not kept, and ends the earlier answer', async () => {
  const answer = new PersonalAnswer();
  await answer.get([], false, async () => 'first');
  assert.equal(await answer.get([], false, async () => undefined), undefined);
  assert.equal(await answer.get([], true, async () => 'second'), 'second');
});
