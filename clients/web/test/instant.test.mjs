import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { load } from './load.mjs';

const { Margin, rateFor } = await load('player/instant/margin.ts');
const { parseChunk } = await load('player/instant/chunk.ts');
const { parseMaster, label } = await load('player/variants.ts');

/** `late(time)`: how long that picture is on its way. */
function after(seconds, late, rate = 30) {
  const margin = new Margin();
  for (let time = 0; time < seconds; time += 1 / rate) margin.arrived({ time, reorder: 0, epoch: 1 }, 500 + time + late(time));
  return margin;
}

test('margin: follows the line, and forgets after half a minute', () => {
  const shaky = (time) => (time < 10 && time % 2 > 1.9 ? 0.2 : 0);
  assert.equal(after(10, () => 0.4).target, 0.15);
  assert.equal(after(15, shaky).target.toFixed(2), '0.32');
  assert.equal(after(45, shaky).target, 0.15);
  assert.equal(after(9, (time) => (time < 3 && time % 1 > 0.5 ? 0.2 : 0)).target, 0.15, 'a busy start is forgotten sooner');
});

test('margin: the backlog at the start, one outage and a drifting clock are no bad line', () => {
  assert.ok(after(4, (time) => Math.max(0, 2 - time)).isCalm);
  assert.ok(!after(20, (time) => (time > 5 ? Math.max(0, 8 - time) : 0)).isHopeless);
  assert.equal(after(2000, (time) => time / 2000).target, 0.15);
});

test('margin: a slow line, a slide show and many stalls need LL-HLS', () => {
  assert.ok(after(6, (time) => time / 4).isHopeless);
  assert.ok(after(3, () => 0, 1).isHopeless);
  const margin = after(1, () => 0);
  for (let i = 0; i < 7; i++) margin.stalled(505 + i);
  assert.ok(margin.isHopeless);
});

test('rate: normal near the target, and hardly audible once settled', () => {
  assert.deepEqual([rateFor(0.02, true), rateFor(0.9, true), rateFor(-0.3, true), rateFor(0.9, false)], [1, 1.05, 0.95, 1.5]);
});

test('chunk: reads what the worker writes', () => {
  const file = readFileSync(new URL('../../../tests/golden/media/worker_wire_plans.bin', import.meta.url));
  const { buffer } = new Uint8Array(file.subarray(0, 12 + file.readUInt32LE(4)));
  assert.deepEqual(parseChunk(buffer), { isKey: true, time: 1, reorder: 1 / 30, epoch: 1_700_000_000_000, codecs: 'avc1.64001e',
    init: Uint8Array.of(1, 2), caption: 'hi', fragment: Uint8Array.of(1, 2, 3, 4, 5) });
  assert.equal(parseChunk(buffer.slice(0, 20)), undefined);
});

test('variants: an upright picture is named by its shorter side', () => {
  const { videos, sounds } = parseMaster(['#EXTM3U', '#EXT-X-MEDIA:TYPE=AUDIO,URI="audio.m3u8"', '#EXT-X-MEDIA:TYPE=SUBTITLES,URI="captions.m3u8"',
    '#EXT-X-STREAM-INF:CODECS="a,b",RESOLUTION=720x1280,FRAME-RATE=59.940', 'split/source.m3u8'].join('\n'), 'http://node/hls/river/master.m3u8');
  assert.deepEqual(videos.map((v) => [v.name, v.codecs, label(v)]), [['source', 'a,b', '720p60']]);
  assert.deepEqual(sounds.map((v) => v.url), ['http://node/hls/river/audio.m3u8']);
});
