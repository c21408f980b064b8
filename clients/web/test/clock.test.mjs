import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { followClock, siteNow, siteTime } = await load('net/clock.ts');

let now = 0;
let nodeAhead = 1_900_000_000_000;
let deviceAhead = nodeAhead + 120_000;
let requests = 0;
Object.defineProperty(performance, 'now', { value: () => now }); // read-only in Node 18
Date.now = () => now + deviceAhead;
globalThis.window = { setTimeout() {} };

/** Lets time pass on a line with these delays. */
async function run(seconds, upMs, downMs) {
  const ask = async () => {
    requests++;
    now += upMs + downMs;
    return now - downMs + nodeAhead;
  };
  for (let i = 0; i < seconds; i++, now += 1000) await followClock(ask);
}

const assertWithin = (ms) => assert.ok(Math.abs(siteNow() - now - nodeAhead) <= ms);

test('without an answer the time is unknown, and dates use the device', async () => {
  await followClock(() => Promise.reject(new Error('offline')));
  now += 1000;
  await followClock(async () => undefined); // an older node
  assert.equal(siteNow(), undefined);
  assert.equal(siteTime(), Date.now());
});

test('one calm answer corrects those of a congested line, and later ones keep it', async () => {
  await run(5, 300, 3000);
  assertWithin(1400);
  await run(20, 300, 300);
  assertWithin(2);
  await run(600, 300, 3000);
  assertWithin(20);
});

test('a clock that is set on the device is noticed at once', async () => {
  deviceAhead -= 86_400_000;
  assert.equal(siteNow(), undefined);
  await run(1, 10, 10);
  assertWithin(1);
});

test('after a sleep that stopped the monotonic clock, dates stay right', async () => {
  deviceAhead += 3_600_000;
  nodeAhead += 3_600_000;
  assert.equal(siteTime(), now + nodeAhead);
  await run(1, 10, 10);
  assertWithin(1);
});

test('four requests an hour follow a clock that is set on the nodes', async () => {
  requests = 0;
  nodeAhead -= 5000;
  await run(3601, 10, 10);
  assertWithin(1);
  assert.equal(requests, 4);
});
