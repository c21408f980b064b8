import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { load } from './load.mjs';

const { Commands } = await load('player/instant/commands.ts');
const { parseChunk } = await load('player/instant/chunk.ts');
const { parseMaster, label, ladderOf } = await load('player/variants.ts');

function connection() {
  const c = { now: 0, sent: [], refused: [], probed: [] };
  c.commands = new Commands(
    'source',
    { send: (text) => c.sent.push(text), now: () => c.now },
    { refused: (name) => c.refused.push(name), probed: (transfer) => c.probed.push(transfer) },
  );
  c.apply = (decision) => c.commands.apply({ distance: 0.2, ...decision });
  return c;
}

test('commands: each wish is sent once, and again after a refusal', () => {
  const { commands, apply, sent, refused } = connection();
  apply({ quality: 'source', isUrgent: true });
  for (const isUrgent of [false, false, true, true]) apply({ quality: '360p', isUrgent });
  commands.take('refused 360p');
  apply({ quality: '360p' });
  commands.take('rendition 360p');
  assert.deepEqual(sent, ['patience 4000', 'switch 360p', 'switch 360p now', 'switch 360p']);
  assert.deepEqual([commands.rendition, refused], ['360p', ['360p']]);
});

test('commands: a probe that arrives in one piece is timed from its request', () => {
  const c = connection();
  c.commands.connected(0.5);
  c.apply({ probeBytes: 10 });
  c.now = 0.75;
  assert.equal(c.commands.queue, 0.5);
  for (const text of ['probe', 'fill 12345', 'probed']) c.commands.take(text);
  assert.deepEqual(c.probed, [{ bytes: 10, seconds: 0.5 }]);
});

test('ladder: each step saves bits, and sound alone is the last', () => {
  const names = (codecs, without) => {
    const videos = Object.entries({ source: 1e6, '720p': 2e6, '360p': 6e5 }).map(
      ([name, bitRate]) => ({ name, bitRate, codecs }),
    );
    return ladderOf({ videos, sounds: [] }, (name) => name !== without).map(({ name }) => name);
  };
  assert.deepEqual(names('avc1,mp4a'), ['source', '360p', 'audio']);
  assert.deepEqual(names('avc1', 'source'), ['720p', '360p']);
});

test('ladder: slides keep their peak and their average', () => {
  const variant = (name, average) =>
    `#EXT-X-STREAM-INF:BANDWIDTH=1300,RESOLUTION=9x9,AVERAGE-BANDWIDTH=${average}\n${name}.m3u8\n`;
  const offer = parseMaster(variant('source', 200) + variant('360p', 40), 'http://node/');
  assert.deepEqual(
    ladderOf(offer, () => true),
    [
      { name: 'source', bitRate: 1000, average: 200, isPeakRaised: true },
      { name: '360p', bitRate: 900, average: 40 },
    ],
  );
});

test('chunk: reads what the worker writes', () => {
  const file = readFileSync(
    new URL('../../../tests/golden/media/worker_wire_plans.bin', import.meta.url),
  );
  const { buffer } = new Uint8Array(file.subarray(0, 12 + file.readUInt32LE(4)));
  assert.deepEqual(parseChunk(buffer), {
    isKey: true,
    time: 1,
    reorder: 1 / 30,
    epoch: 1_700_000_000_000,
    codecs: 'avc1.64001e',
    init: Uint8Array.of(1, 2),
    caption: 'hi',
    fragment: Uint8Array.of(1, 2, 3, 4, 5),
  });
  assert.equal(parseChunk(buffer.slice(0, 20)), undefined);
});

test('variants: an upright picture is named by its shorter side', () => {
  const { videos, sounds } = parseMaster(
    [
      '#EXTM3U',
      '#EXT-X-MEDIA:TYPE=AUDIO,URI="audio.m3u8"',
      '#EXT-X-MEDIA:TYPE=SUBTITLES,URI="captions.m3u8"',
      '#EXT-X-STREAM-INF:CODECS="a,b",RESOLUTION=720x1280,FRAME-RATE=59.940',
      'split/source.m3u8',
    ].join('\n'),
    'http://node/hls/river/master.m3u8',
  );
  assert.deepEqual(
    videos.map((v) => [v.name, v.codecs, label(v)]),
    [['source', 'a,b', '720p60']],
  );
  assert.deepEqual(
    sounds.map((v) => v.url),
    ['http://node/hls/river/audio.m3u8'],
  );
});
