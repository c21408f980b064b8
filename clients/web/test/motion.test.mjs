// A source whose bitrate is far below its declared peak, which is the cap of the next rendition.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { BEGINNING, control } = await load('player/control/controller.ts');
const { ladderOf, parseMaster } = await load('player/variants.ts');

const FPS = 20;
const GOP = 2 * FPS;
const AUDIO = 128_000;
const VIDEO = 500_000;
const CONNECTION = 1_500_000;
const MOTION = 6; // the size of a keyframe, in other frames
const SLIDES = 300;
const MODES = {
  instant: { frames: 1, preference: 'lowest', buffer: 0.3 },
  hls: { frames: GOP / 4, preference: 'normal', buffer: 1, parts: { part: 0.5, holdBack: 1.5 } },
};

const variant = (name, peak, average) =>
  `#EXT-X-STREAM-INF:BANDWIDTH=${peak},AVERAGE-BANDWIDTH=${average},RESOLUTION=9x9\n${name}.m3u8\n`;
const MASTER =
  variant('source', 4e6, VIDEO + AUDIO) + variant('720p', 4e6, 6e5) + variant('360p', 1e6, 4e5);
const ladder = ladderOf(parseMaster(MASTER, 'http://node/'), () => true);

/** Returns the state after 30 s of the source. */
function watch(mode, keyWeight) {
  const { frames, ...settings } = MODES[mode];
  const frameBits = (VIDEO * GOP) / FPS / (GOP - 1 + keyWeight);
  let [state, now] = [BEGINNING, 0];
  for (let frame = 0; frame < 30 * FPS; frame += frames) {
    const keyBits = frame % GOP === 0 ? (keyWeight - 1) * frameBits : 0;
    const bytes = (keyBits + frames * (frameBits + AUDIO / FPS)) / 8;
    const [end, seconds] = [(frame + frames) / FPS, (8 * bytes) / CONNECTION];
    now = Math.max(now, end) + seconds;
    const arrivals = [{ at: now, end, bytes, timeline: 1 }];
    const transfers = mode === 'hls' ? [{ bytes, seconds }] : [];
    const input = { now, mode, ladder, arrivals, transfers, loading: 'source', queue: 0 };
    state = control(state, { ...settings, ...input, hasInstant: true });
  }
  return state;
}

for (const mode of Object.keys(MODES)) {
  test(`${mode}: motion at a low bitrate keeps the source and its latency`, () => {
    const { quality, distance } = watch(mode, MOTION).decision;
    assert.equal(quality, 'source');
    assert.ok(distance < 2, `the distance is ${distance} s`);
  });

  test(`${mode}: slides at that bitrate get a buffer for a jump`, () => {
    const { quality, distance } = watch(mode, SLIDES).decision;
    assert.equal(quality, 'source');
    assert.ok(distance >= 3, `the distance is ${distance} s`);
  });
}

test('after a slow period, a source with a low bitrate returns', () => {
  let state = watch('hls', MOTION);
  let now = 30;
  const qualityAfter = (seconds, rate) => {
    for (const until = now + seconds; now < until;) {
      now += 0.5;
      const bytes = 36_000;
      const arrivals = [{ at: now + 0.2, end: now, bytes, timeline: 1 }];
      const transfers = [{ bytes, seconds: (8 * bytes) / rate }];
      const input = { now: now + 0.2, arrivals, transfers, loading: state.decision.quality };
      state = control(state, { ...MODES.hls, ...input, mode: 'hls', ladder });
    }
    return state.decision.quality;
  };
  assert.equal(qualityAfter(2, 400_000), '360p');
  assert.equal(qualityAfter(60, CONNECTION), 'source');
});
