import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { Meter } = await load('player/quality/meter.ts');

/** `run` gives a sample at once and then every 100 ms. */
function newMeter() {
  const meter = new Meter(0);
  let now = 0;
  const run = (motion, ms, mode = 'hls') => {
    for (const end = now + ms; now < end; now += 100) meter.sample(now, motion, mode);
  };
  return { meter, run, sleep: (ms) => (now += ms) };
}

const times = (meter) => meter.take().map((r) => [r.viewing_ms, r.stalled_ms, r.stalls]);

test('the start is no stall, and is reported once', () => {
  const { meter, run } = newMeter();
  run('still', 12_000);
  run('moving', 1100);
  assert.deepEqual(meter.take(), [
    { mode: 'hls', viewing_ms: 1000, stalled_ms: 0, stalls: 0, errors: 0, start_ms: 12_000 },
  ]);
  run('moving', 100);
  assert.equal(meter.take()[0].start_ms, undefined);
});

test('a start in a hidden tab has no start time', () => {
  const { meter, run } = newMeter();
  run('unwatched', 20_000);
  run('moving', 200);
  assert.equal(meter.take()[0].start_ms, undefined);
});

test('a standstill is a stall from 250 ms on, in the mode in which it began', () => {
  const { meter, run } = newMeter();
  run('moving', 1000, 'instant');
  run('still', 200, 'instant');
  run('moving', 1000, 'instant');
  run('still', 500, 'instant');
  run('still', 1500, 'hls');
  run('moving', 1100, 'hls');
  assert.deepEqual(times(meter), [
    [4200, 2000, 1],
    [1000, 0, 0],
  ]);
});

test('pauses, seeks, sleep and the wait for the end are neither stalls nor viewing time', () => {
  const { meter, run, sleep } = newMeter();
  run('moving', 1000);
  run('unwatched', 60_000);
  run('still', 3000);
  run('moving', 1100);
  meter.excuse();
  run('still', 3000);
  run('moving', 1100);
  sleep(3_600_000);
  run('still', 3000);
  run('moving', 1000);
  run('still', 30_000);
  run('ended', 1000);
  assert.deepEqual(times(meter), [[4000, 0, 0]]);
});

test('a seek that does not end becomes a stall', () => {
  const { meter, run } = newMeter();
  run('moving', 100);
  meter.excuse();
  run('still', 14_900);
  run('moving', 100);
  assert.deepEqual(times(meter), [[5000, 5000, 1]]);
});

test('a long stall is reported while it lasts, and counts once', () => {
  const { meter, run } = newMeter();
  run('moving', 100);
  run('still', 70_000);
  assert.deepEqual(times(meter), [[60_100, 60_000, 1]]);
  run('unwatched', 100);
  assert.deepEqual(times(meter), [[10_000, 10_000, 0]]);
});

test('attempts that fail in a row are one error in each report', () => {
  const { meter, run } = newMeter();
  const failTwice = () => [meter.countError(), run('still', 1000), meter.countError()];
  failTwice();
  assert.equal(meter.take()[0].errors, 1);
  failTwice();
  run('moving', 100);
  failTwice();
  assert.equal(meter.take()[0].errors, 2);
});

test('undelivered reports stay within the limits, and keep their share of stalls', () => {
  const { meter } = newMeter();
  const report = { mode: 'hls', viewing_ms: 100_000, stalled_ms: 25_000, stalls: 15, errors: 15 };
  meter.giveBack({ ...report, start_ms: 700 });
  meter.giveBack(report);
  meter.countError();
  assert.deepEqual(meter.take(), [
    { mode: 'hls', viewing_ms: 120_000, stalled_ms: 30_000, stalls: 20, errors: 20, start_ms: 700 },
  ]);
});
