import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';
import { simulatedTime } from './time.mjs';

globalThis.location = { origin: 'https://site.example' };
const { Rewind } = await load('player/rewind.ts');
const { Timeline } = await load('player/timeline.ts');
let now = 0;
Object.defineProperty(performance, 'now', { value: () => now }); // read-only in Node 18
globalThis.HTMLMediaElement = { HAVE_CURRENT_DATA: 2 };

/** A live player, 8 s behind the end of a broadcast of 100 s. */
function watching() {
  globalThis.document = { hidden: false };
  const video = Object.assign(new EventTarget(), { currentTime: 0, readyState: 4 });
  const timeline = Object.assign(new Timeline('river', 'a', { resumeAt: () => 0 }), { load() {} });
  const starts = [];
  const engine = {
    live: true,
    latency: () => 8,
    goLive: () => starts.push('live'),
    playFrom(url, at) {
      engine.live = video.ended = false;
      video.currentTime = at;
      starts.push(`${url.split('/').pop()} ${at}`);
    },
  };
  timeline.overview.value = { live: false, duration_ms: 100_000, cuts: [] };
  timeline.isWatched.value = true;
  const newPlayer = () => new Rewind(video, engine, timeline, true, new AbortController().signal);
  const rewind = newPlayer();
  const run = (seconds, speed) => {
    for (let i = 0; i < seconds; i++, now += 1000) {
      video.currentTime += speed;
      rewind.tick();
    }
  };
  const press = (type) => {
    video.paused = type === 'pause';
    video.dispatchEvent(new Event(type));
  };
  run(1, 1);
  const state = () => [timeline.isWatched.value, ...starts];
  return { video, timeline, rewind, newPlayer, run, press, state };
}

test('live video plays to its end', () => {
  const { video, timeline, run, state } = watching();
  timeline.status = 'ended';
  run(8, 1);
  assert.deepEqual(state(), [true]);
  video.ended = true;
  run(1, 0);
  assert.deepEqual(state(), [false]);
});

test('a pause outlasts the end, and the recording plays its last seconds', () => {
  const { video, timeline, run, press, state } = watching();
  press('pause');
  timeline.status = 'replaced';
  run(600, 0);
  assert.deepEqual(state(), [true]);
  press('play');
  run(8, 1);
  assert.deepEqual(state(), [true, 'a.m3u8 92']);
  video.ended = true;
  run(1, 0);
  assert.equal(timeline.isWatched.value, false);
});

test('a player that stands still or fails after the end continues in the recording', () => {
  for (const fault of [({ run }) => run(5, 0), ({ newPlayer }) => newPlayer()]) {
    const world = watching();
    world.timeline.status = 'ended';
    fault(world);
    assert.deepEqual(world.state(), [true, 'a.m3u8 92']);
  }
});

test('nothing is left to watch without a recording, or in a tab that the page has paused', () => {
  for (const isGone of [true, false]) {
    const { timeline, run, press, state } = watching();
    globalThis.document.hidden = !isGone;
    press('pause');
    Object.assign(timeline, { status: 'ended', isGone });
    run(5, 0);
    assert.deepEqual(state(), [false]);
  }
});

test('live video plays on over a division', () => {
  const { timeline, run, state } = watching();
  timeline.newest = 'b';
  run(100, 1);
  assert.deepEqual([timeline.broadcast, ...state()], ['b', true]);
});

test('a viewer who is behind a division continues in the next recording', () => {
  const { video, timeline, rewind, run, state } = watching();
  rewind.seek(50);
  timeline.newest = 'c';
  timeline.overview.value.next = 'b';
  run(50, 1);
  video.ended = true;
  run(2, 0);
  rewind.goLive();
  assert.deepEqual([timeline.broadcast, ...state()], ['c', true, 'a.m3u8 50', 'b.m3u8 0', 'live']);
});

test('a position in a gap moves behind all adjoining gaps and cuts', () => {
  const { timeline } = watching();
  const span = (from, to) => ({ from_ms: from * 1000, to_ms: to * 1000 });
  const gaps = [span(10, 20), span(30, 40), span(50, 50)];
  timeline.overview.value = { live: false, duration_ms: 100_000, cuts: [span(20, 30)], gaps };
  assert.deepEqual(
    [5, 15, 49.9].map((at) => timeline.playable(at)),
    [5, 40.1, 49.9],
  );
  assert.deepEqual([timeline.isGap(15), timeline.isGap(25)], [true, false]);
});

/** A recording of 100 s, whose playlist leaves out these ranges. */
function recorded(omitted, position) {
  const video = Object.assign(new EventTarget(), { readyState: 4 });
  const timeline = new Timeline('river', 'a', { resumeAt: () => 0 });
  const calls = [];
  const move = (how) => (time) => calls.push(`${how} ${(video.currentTime = time)}`);
  const engine = { live: false, seek: move('seek'), playFrom: (_, time) => move('load')(time) };
  const overviewOf = (cuts) => ({ live: false, duration_ms: 100_000, cuts, omitted: cuts });
  timeline.overview.value = overviewOf(omitted);
  video.currentTime = timeline.timeOf(position);
  const rewind = new Rewind(video, engine, timeline, false, new AbortController().signal);
  const cutTo = (cuts) => {
    globalThis.fetch = async () => new Response(JSON.stringify(overviewOf(cuts)));
    return timeline.load(true);
  };
  rewind.tick();
  return { video, timeline, rewind, calls, cutTo };
}

const FIRST_CUT = { from_ms: 0, to_ms: 20_000 };
const SECOND_CUT = { from_ms: 40_000, to_ms: 50_000 };

test('positions include what the playlist leaves out, and playing over it needs no seek', () => {
  const { video, timeline, rewind, calls } = recorded([FIRST_CUT, SECOND_CUT], 30);
  const positionAt = (time) => {
    video.currentTime = time;
    rewind.tick();
    return timeline.position.value;
  };
  assert.equal(video.currentTime, 10);
  assert.deepEqual([0, 19.75, 20, 70].map(positionAt), [20, 39.75, 50, 100]);
  assert.deepEqual(calls, []);
  rewind.seek(60);
  assert.deepEqual(calls, ['seek 30']);
});

test('after a cut, the playlist loads at the same position once caches have expired', async (t) => {
  const { timeline, rewind, calls, cutTo } = recorded([SECOND_CUT], 60);
  await cutTo([SECOND_CUT]);
  rewind.tick();
  assert.deepEqual(calls, []);
  const pass = simulatedTime(t);
  const loaded = cutTo([FIRST_CUT, SECOND_CUT]);
  await pass(1900);
  rewind.tick();
  assert.deepEqual([timeline.position.value, ...calls], [60]);
  await pass(2000);
  await loaded;
  rewind.tick();
  rewind.tick();
  assert.deepEqual([timeline.position.value, ...calls], [60, 'load 30']);
});
