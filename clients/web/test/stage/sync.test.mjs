// Each person's audio and video stay together in the mix.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from '../load.mjs';

const { BacklogWatch } = await load('studio/capture/backlog_watch');
const { DeviceClock, timeBeside } = await load('studio/capture/device_clock');
const { Feed } = await load('studio/capture/feed');
const { shiftFor } = await load('studio/capture/lip_sync');
const { playoutOf } = await load('stage/talk/playout');

test("a stage's pictures keep the time of the audio while its clock recovers from a stall", () => {
  const clock = new DeviceClock();
  let worstLagMs = 0;
  for (let block = 0; block < 300; block++) {
    const pageMs = block * 20 + (block >= 100 ? 300 : 0);
    const audioMs = clock.map(block * 20, pageMs);
    worstLagMs = Math.max(worstLagMs, pageMs - audioMs);
    assert.ok(Math.abs(timeBeside(audioMs, pageMs, 10) - audioMs) <= 20);
  }
  assert.equal(worstLagMs, 300);
});

test("a stage's pictures continue when the audio stops, never starts or comes in bursts", () => {
  assert.equal(timeBeside(1000, 2000, 10), 2000);
  assert.equal(timeBeside(-Infinity, 2000, 10), 2000);
  assert.equal(timeBeside(1920, 2000, 85), 2000);
});

test('audio and video are shifted only as far as both measures agree', () => {
  for (const [what, bufferLagMs, clockLagMs, outputMs, shiftMs] of [
    ['before the browser aligns them', 90, undefined, 30, 90],
    ['while it does', 90, 100, 30, 70],
    ['when it has finished', -20, 5, 30, 0],
    ['a wireless headset', -190, 0, 200, -190],
    ['video that is late at the sender', 150, 10, 30, 0],
    ['a wrong clock after a stall', -180, 600, 30, 0],
    ['video that waits for lost packets', -180, undefined, 30, 0],
    ['a full jitter buffer', 900, 900, 30, 300],
  ]) {
    assert.equal(shiftFor({ bufferLagMs, clockLagMs }, outputMs), shiftMs, what);
  }
});

test('the lag comes from the newest interval, and is unknown while no video flows', () => {
  const counts = (jitterBufferDelay, jitterBufferEmittedCount, estimatedPlayoutTimestamp) => {
    return { jitterBufferDelay, jitterBufferEmittedCount, estimatedPlayoutTimestamp };
  };
  const before = { audio: counts(100, 48_000), video: counts(9, 30) };
  const now = { audio: counts(3100, 72_000, 5000), video: counts(9.25, 40, 5080) };
  assert.deepEqual(playoutOf(before, now), { bufferLagMs: 100, clockLagMs: 80 });
  assert.equal(playoutOf({}, before).clockLagMs, undefined);
  assert.equal(playoutOf(before, { ...now, video: before.video }), undefined);
});

const BLOCKS_PER_S = 50;

/** The seconds in which the queues are dropped. By default, the mix is never quiet. */
function dropsOf(offsetAt, peakAt = () => 0.5, seconds = 280) {
  const watch = new BacklogWatch();
  const blocks = Array.from({ length: seconds * BLOCKS_PER_S }, (_, block) => block);
  const drops = blocks.filter((block) => watch.see(offsetAt(block), peakAt(block)));
  return drops.map((block) => Math.floor(block / BLOCKS_PER_S));
}

test('lost time causes one drop, but bursts and a stall that is caught up cause none', () => {
  assert.equal(dropsOf((block) => (block % 4) * 20).length, 0);
  assert.equal(dropsOf((block) => (block < 50 ? 0 : Math.max(0, 600 - block * 10))).length, 0);
  assert.equal(dropsOf((block) => (block % 15) * 8 + (block % 15 ? 25 : 0)).length, 0);
  assert.equal(dropsOf((block) => (block < 50 ? 0 : 100)).length, 1);
});

test('rare short stalls add up, and so does a slow sound card', () => {
  const stalls = dropsOf((block) => 11 * Math.floor(block / (30 * BLOCKS_PER_S)));
  assert.deepEqual(stalls, [60, 120, 180, 240]);
  assert.equal(dropsOf((block) => block * 0.0021).length, 1);
});

test('a context that stalls all the time causes a drop only every 4 s', () => {
  assert.equal(dropsOf((block) => 5 * block).length, 280 / 4);
});

test('without lost time, a drop comes in a pause after a minute, or after five', () => {
  const peakAt = (block) => (Math.floor(block / BLOCKS_PER_S) % 25 === 24 ? 0.001 : 0.5);
  assert.deepEqual(
    dropsOf(() => 0, peakAt),
    [74, 149, 224],
  );
  assert.deepEqual(
    dropsOf(() => 0, undefined, 700),
    [295, 595],
  );
});

/** A feed whose frames show the time at which they were taken. `ageShown` lets 20 ms pass. */
function feedOfTimes(t) {
  let nowMs = 0;
  const inputs = [];
  const video = { readyState: 2, HAVE_CURRENT_DATA: 2, videoWidth: 640, videoHeight: 360 };
  const newCanvas = () => {
    const canvas = { getContext: () => ({ drawImage: ({ shows }) => (canvas.shows = shows) }) };
    return canvas;
  };
  globalThis.MediaStream = class {};
  globalThis.document = { createElement: (name) => (name === 'video' ? video : newCanvas()) };
  t.mock.method(performance, 'now', () => nowMs);
  const mixer = {
    outputLatencyMs: 0,
    setInput: (_, stream) => inputs.push(stream),
    delayInput: (_, delayMs) => (mixer.delayMs = delayMs),
  };
  const feed = new Feed(mixer, 'speaker');
  const ageShown = () => {
    video.shows = nowMs += 20;
    return nowMs - feed.due({ width: 320, height: 180 }).image.shows;
  };
  return { feed, mixer, inputs, video, ageShown };
}

const newStream = () => ({ getVideoTracks: () => [{ readyState: 'live' }] });

test('a feed delays its video or its audio, whichever is early', (t) => {
  const { feed, mixer, ageShown } = feedOfTimes(t);
  feed.set(newStream(), true);
  feed.align({ bufferLagMs: 100 });
  assert.deepEqual(Array.from({ length: 8 }, ageShown), [0, 20, 40, 60, 80, 100, 100, 100]);
  assert.equal(mixer.delayMs, 0);
  feed.align({ bufferLagMs: -100, clockLagMs: -100 });
  assert.deepEqual([ageShown(), mixer.delayMs], [0, 100]);
});

test('a feed keeps its last frame until a new stream has one, and mixes no muted audio', (t) => {
  const { feed, inputs, video, ageShown } = feedOfTimes(t);
  const [first, second] = [newStream(), newStream()];
  feed.set(first, true);
  ageShown();
  feed.set(second, false);
  video.readyState = 0;
  assert.deepEqual([ageShown(), ageShown()], [20, 40]);
  video.readyState = 2;
  assert.equal(ageShown(), 0);
  feed.set(second, true);
  feed.close();
  assert.deepEqual(inputs, [first, undefined, second, undefined]);
});
