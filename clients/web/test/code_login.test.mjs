// How a device polls for its log-in.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { logInWithCode } = await load('login_code/polling');

const ok = (value) => ({ ok: true, value });
const refused = (code) => ({ ok: false, status: 400, code, message: '' });
const PENDING = ok({ state: 'authorization_pending' });
const APPROVED = ok({ user: 'ann' });

/** The polls get these answers. After the last one, the screen is left. */
async function run(answers, start) {
  const seen = { waits: [], polled: [], troubles: [] };
  let codes = 0;
  const ending = await logInWithCode({
    start: async () => start ?? ok({ device_code: `code${++codes}`, interval: 5 }),
    poll: async (code) => seen.polled.push(code) && answers.shift(),
    wait: async (ms) => seen.waits.push(ms / 1000) && answers.length > 0,
    show: (_, trouble) => seen.troubles.push(trouble?.code),
  });
  return { ...seen, ending, codes };
}

test('each slow_down adds five seconds for good', async () => {
  const slow = refused('slow_down');
  const { waits, ending, troubles } = await run([PENDING, slow, PENDING, slow, APPROVED]);
  assert.deepEqual(waits, [5, 5, 10, 10, 15]);
  assert.deepEqual(ending, { is: 'approved', answer: APPROVED.value });
  assert.ok(troubles.every((code) => code === undefined));
});

test('failed polls keep the code, are shown, and become rarer', async () => {
  const lost = refused('no_answer');
  const { waits, codes, troubles } = await run([lost, lost, lost, lost, PENDING, APPROVED]);
  assert.deepEqual([waits, codes], [[5, 10, 20, 30, 30, 5], 1]);
  assert.deepEqual(troubles.slice(-2), ['no_answer', undefined]);
});

test('an expired code is replaced twice', async () => {
  const { polled, ending } = await run(Array(5).fill(refused('expired_token')));
  assert.deepEqual([polled, ending.is], [['code1', 'code2', 'code3'], 'expired']);
});

test('a denial, a refused start and leaving end the polls', async () => {
  assert.equal((await run([refused('access_denied'), PENDING])).ending.is, 'denied');
  assert.equal((await run([], refused('rate_limited'))).ending.why.code, 'rate_limited');
  assert.equal((await run([PENDING])).ending.is, 'left');
});
