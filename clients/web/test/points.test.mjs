import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { earnPoints } = await load('chat/points.ts');

test('a page makes one request for each claim of points', async (t) => {
  const requests = [];
  const room = {
    you: { value: { user: 'vera', points: 5 } },
    ask: async ({ type }) => requests.push(type) && { ok: true },
    load: async () => requests.push('state'),
  };
  let now = 0;
  let look;
  globalThis.window = new EventTarget();
  globalThis.document = { querySelector: () => ({ paused: false }) };
  t.mock.method(Date, 'now', () => now);
  t.mock.method(globalThis, 'setInterval', (callback) => void (look = callback));
  t.after(earnPoints(room));
  for (; now <= 600_000; now += 5000) {
    look();
    await new Promise(setImmediate);
  }
  assert.deepEqual(requests, ['watch', 'watch', 'watch']);
  assert.equal(room.you.value.points, 35);
});
