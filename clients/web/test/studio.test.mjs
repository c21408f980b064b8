// The studio's clocks, bit rate, encoder and backlog.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { load } from './load.mjs';

const { DeviceClock } = await load('studio/capture/device_clock');
const { Resampler } = await load('studio/capture/resampler');
const { Backlog } = await load('studio/send/backlog');
const { Encoder } = await load('studio/send/encoder');
const { messagesOf } = await load('studio/send/messages');
const { Rate, SOUND_BPS } = await load('studio/send/rate');

test('a picture is sent as in the golden file, and a large one in pieces', () => {
  const golden = readFileSync(
    new URL('../../../tests/golden/browser/picture.bin', import.meta.url),
  );
  const sent = (data) => messagesOf({ kind: 'delta', timeMs: 10_000, data });
  assert.deepEqual(Buffer.concat(sent([0xab])), golden);
  assert.deepEqual(
    sent(new Uint8Array(20_000)).map((piece) => piece[1]),
    [1, 1, 0],
  );
});

test('a device is mapped within 10 ms despite its origin, drift, pauses and late samples', () => {
  for (const [originMs, speed] of [
    [0, 1.001],
    [9e9, 0.999],
  ]) {
    const clock = new DeviceClock();
    for (let i = 0; i < 20_000; i++) {
      const trueMs = i * 20 + (i >= 10_000 ? 7000 : 0);
      const mapped = clock.map(originMs + i * 20 * speed, trueMs + (i % 10) * 25);
      assert.ok(Math.abs(mapped - trueMs) < 10);
    }
  }
});

/** Returns the rate and the queue of each 200 ms, for five minutes. */
function simulate(lineBpsAt, roundTripMs) {
  const rate = new Rate(2_500_000);
  let [made, received] = [0, 0];
  const ends = [];
  return Array.from({ length: 1500 }, (_, i) => {
    ends.push((made += (rate.bps + SOUND_BPS) / 40));
    received = Math.min(made, received + lineBpsAt(i / 5) / 40);
    const queueMs = 200 * ends.filter((end) => end > received).length;
    rate.see(i * 200, received, queueMs + roundTripMs);
    return { bps: rate.bps, queueMs };
  });
}

test('the rate fills most of a slow line, and keeps its queue short', () => {
  for (const line of [300_000, 700_000, 2_000_000]) {
    const late = simulate(() => line, 50).slice(250);
    assert.ok(late.every(({ queueMs }) => queueMs <= 1600));
    assert.ok(late.reduce((sum, { bps }) => sum + bps + SOUND_BPS, 0) / late.length > line * 0.7);
  }
});

test('a long round trip does not lower the rate, and it recovers after a pause', () => {
  assert.equal(simulate(() => 1e7, 800)[60].bps, 2_500_000);
  assert.equal(simulate((s) => (s > 20 && s < 24 ? 0 : 1e7), 50)[350].bps, 2_500_000);
});

/** A codec whose outputs wait until `deliver` is called. */
class SlowCodec {
  state = 'configured';
  waiting = [];
  constructor({ output }) {
    this.deliver = () => this.waiting.splice(0).forEach((chunk) => output(chunk));
  }
  get encodeQueueSize() {
    return this.waiting.length;
  }
  configure() {}
  reset() {}
  encode({ timestamp }) {
    this.waiting.push({ type: 'delta', timestamp, byteLength: 0, copyTo() {} });
  }
}

globalThis.VideoEncoder = globalThis.AudioEncoder = SlowCodec;
globalThis.VideoFrame = globalThis.AudioData = class {
  constructor(...parts) {
    this.timestamp = parts.at(-1).timestamp;
  }
  close() {}
};

/** An encoder that has sent its first picture. `leads` has each sound's lead over the pictures. */
function encoding() {
  const capture = { scene: { canvas: {} }, mixer: {}, isMusic: { peek: () => false } };
  const leads = [];
  let pictureMs;
  const take = ({ kind, timeMs }) => {
    if (kind === 'sound') leads.push(timeMs - pictureMs);
    else pictureMs = timeMs;
  };
  const { video, audio, originMs } = new Encoder(capture, new Rate(800_000), take, assert.fail);
  const draw = (timeMs) => capture.scene.onPicture(originMs + timeMs);
  const play = (untilMs) => {
    for (let timeMs = 0; timeMs < untilMs; timeMs += 20)
      capture.mixer.onSound([], originMs + timeMs);
    audio.deliver();
  };
  draw(0);
  video.deliver();
  return { video, draw, play, leads };
}

test('after a stall, sound waits for the next picture, so that the node repeats none', () => {
  for (const stallMs of [500, 3100, 3990]) {
    const { video, draw, play, leads } = encoding();
    draw(stallMs);
    play(stallMs + 400);
    video.deliver();
    assert.ok(leads.length > stallMs / 20, `the sound of ${stallMs} ms is sent`);
    assert.ok(Math.max(...leads) <= 60, `a lead of ${Math.max(...leads)} ms after ${stallMs} ms`);
  }
});

test('without pictures, sound is held back for less than 5 s', () => {
  const { play, leads } = encoding();
  play(20_000);
  assert.ok(leads.at(-1) > 15_000);
});

/** A minute with ten pictures a second. Its session 7 began at 1,000 ms of the broadcast. */
function filled() {
  const backlog = new Backlog();
  for (let timeMs = 0; timeMs < 60_000; timeMs += 100) {
    backlog.add({ kind: 'sound', timeMs });
    backlog.add({ kind: timeMs % 2000 ? 'delta' : 'key', timeMs });
  }
  backlog.begin({ epoch: 7, start_ms: 1000 }, backlog.unstored()[0]);
  return backlog;
}

const recode = async (group, fromMs) =>
  group
    .filter(({ timeMs }) => timeMs >= fromMs)
    .map(({ timeMs }, i) => ({ kind: i ? 'delta' : 'key', timeMs }));

async function assertResumes(backlog, timeMs, how = recode) {
  await backlog.prepare(how);
  assert.deepEqual(backlog.unstored()[0], { kind: 'key', timeMs });
  assert.equal(backlog.unstored().length, (60_000 - timeMs) / 50);
}

test('each session begins at the first picture that is not stored', async () => {
  const backlog = filled();
  backlog.acknowledge({ stored_epoch: 7, stored_ms: 3500 });
  await assertResumes(backlog, 2500);
  backlog.begin({ epoch: 9, start_ms: 4000 }, backlog.unstored()[0]);
  backlog.acknowledge({ stored_epoch: 9, stored_ms: 3500 }); // it has stored nothing yet
  backlog.acknowledge({ stored_epoch: 8, stored_ms: 9000 }); // another encoder
  await assertResumes(backlog, 2500);
  backlog.acknowledge({ stored_epoch: 9, stored_ms: 4450 });
  await assertResumes(backlog, 3000);
});

test('the backlog keeps its limit, and repeats a group that it can not encode again', async () => {
  const backlog = filled();
  backlog.limit(30_000);
  await assertResumes(backlog, 28_000, () => Promise.reject(new Error('no decoder')));
});

test('a tone keeps its pitch, length and channel at any rate of the sound card', () => {
  const toneAt = (seconds) => Math.sin(2 * Math.PI * 440 * seconds);
  for (const rate of [16_000, 44_100, 48_000, 96_000]) {
    const frames = [];
    const resampler = new Resampler(rate, (frame) => frames.push([...frame]));
    const left = Float32Array.from({ length: rate }, (_, i) => toneAt(i / rate));
    for (let at = 0; at < rate; at += 100) resampler.write([left.subarray(at)], 100);
    assert.ok(Math.abs(frames.length - 48_000) <= 1, `${frames.length} frames from ${rate}`);
    const delayS = 2 / rate;
    const errors = frames.map(([sample], i) => Math.abs(sample - toneAt(i / 48_000 - delayS)));
    assert.ok(Math.max(...errors.slice(10)) < 1e-4, `the tone at ${rate}`);
    assert.ok(frames.every(([, right]) => right === 0));
  }
});
