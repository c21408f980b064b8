// Qualities that are encoded only while they have viewers. The tests follow one broadcast.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { masterPlaylist, mediaPlaylist } from '../lib/hls.mjs';
import { nonHomeOf } from '../lib/homes.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { offers, probe, recording, workerOf } from '../lib/media.mjs';
import { total } from '../lib/metrics.mjs';
import { ffmpegInput } from '../lib/names.mjs';
import { SMALL, stream } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';

const QUALITIES = ['72p', '54p', '36p'];
const VARIANTS = ['source', ...QUALITIES, 'audio'];
const CONFIG = `${SMALL}media.ladder = ${QUALITIES.join()} audio\nmedia.encode = on_demand`;
const FILM_S = 200;

let cluster, away, key, encoder;
before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 3, { fronts: 1 });
  ({ key } = await cluster.channel('river'));
  away = await nonHomeOf(cluster, 'river');
  encoder = stream(away, key, FILM_S, { burst: 10 });
});
after(async () => {
  await encoder?.stop();
  await cluster?.stop();
});

const pathOf = (name) => `/hls/river/${name}.m3u8`;
const newest = async (name) => (await mediaPlaylist(away, pathOf(name))).last;
const count = (state) => total(cluster, `weir_transcode_${state}_qualities`);

function encodes(n) {
  const matches = async () =>
    (await count('encoded')) === n && (await count('paused')) === QUALITIES.length - n;
  return until(`${n} encoded qualities`, matches);
}

/** FFmpeg decodes a picture of the quality's size, at its first attempt. */
async function plays(server, name) {
  const input = ['-analyzeduration', '100k', ...ffmpegInput(server.http + pathOf(name))];
  const output = '-an -frames:v 1 -f framemd5 -'.split(' ');
  const player = new Child('ffmpeg', ['-v', 'error', ...input, ...output]);
  assert.equal((await player.ended).code, 0, player.err);
  assert.match(player.out, new RegExp(`^#dimensions 0: \\d+x${parseInt(name)}$[^]*^0,`, 'm'));
}

async function continues(name) {
  const last = await until('the source', () => newest('source'));
  await until(`new segments of ${name}`, async () => (await newest(name)) > last + 1);
  await plays(away, name);
}

/** The start of each complete segment, by its number. */
async function startsOf(name) {
  const { segments } = (await mediaPlaylist(away, pathOf(name))).parsed;
  const dated = segments.filter((s) => s.uri && s.programDateTime);
  return new Map(dated.map((s) => [s.mediaSequenceNumber, Number(s.programDateTime)]));
}

async function hasNumbersOfSource(name) {
  const [own, source] = await Promise.all([name, 'source'].map(startsOf));
  const shared = [...own.keys()].filter((number) => source.has(number));
  assert.notDeepEqual(shared, []);
  for (const number of shared) {
    assert.ok(Math.abs(own.get(number) - source.get(number)) < 500, `segment ${number}`);
  }
}

/** Each listed quality decodes, and ends with the source. Returns their names. */
async function recordedQualities(channel) {
  const vod = await recording(away, channel);
  const names = (await masterPlaylist(away, vod.playlist)).map((uri) => /(\w+)\.m3u8/.exec(uri)[1]);
  const all = await Promise.all(names.map((name) => probe(away.http + vod.of(name))));
  for (const { audio } of all) assert.ok(audio.times.at(-1) > all[0].audio.times.at(-1) - 1);
  return names;
}

test('unwatched qualities are listed, but not encoded', async () => {
  await offers(away, 'river', VARIANTS);
  await until('some segments', async () => (await newest('source')) > 3);
  assert.deepEqual([await count('encoded'), await count('paused')], [0, QUALITIES.length]);
});

test('a viewer at a node that is no home starts one', async () => {
  await plays(away, '72p');
  await encodes(1);
  await hasNumbersOfSource('72p');
});

test('so does a viewer at a relay', async () => {
  await plays(await Relay.start(cluster), '54p');
});

test('a viewer in instant mode starts one, and keeps it while the others stop', async () => {
  const viewer = watchInstant(instantUrl(cluster.relays[0], 'river', '36p'));
  await until('a picture', () => viewer.chunks.length > 0);
  const [first] = viewer.chunks;
  assert.ok(first.isKey);
  encoder.hurry(first.time + 25);
  await until('35 s of pictures', () => viewer.chunks.at(-1).time > first.time + 35);
  await encodes(1);
  viewer.socket.close();
});

test('it stops after its last viewer, and starts again for the next', async () => {
  encoder.hurry(FILM_S - 60);
  await encodes(0);
  encoder.hurry(0);
  await offers(away, 'river', VARIANTS);
  await plays(away, '72p');
  await hasNumbersOfSource('72p');
});

test('a watched quality outlives its worker', async () => {
  process.kill(workerOf(cluster, 'river').pid, 'SIGKILL');
  await continues('72p');
  await encodes(1);
});

test('it outlives the node of its worker, and the connection of its encoder', async () => {
  const { node } = workerOf(cluster, 'river');
  await node.kill();
  encoder.kill();
  if (node === away) away = cluster.nodes.find((other) => !other.ended); // it may have any worker
  await until('the source', () => newest('source'));
  encoder = stream(away, key, 90, { burst: 0 });
  await continues('72p');
  await plays(away, '54p');
  await hasNumbersOfSource('54p');
});

test('the recording plays in each quality that it lists', async () => {
  await encoder.stop();
  assert.ok((await recordedQualities('river')).includes('source'));
});

test('a channel that encodes always records every quality without viewers', async () => {
  const ended = [...cluster.nodes, ...cluster.fronts].find((node) => node.ended);
  ended.start();
  await cluster.ready();
  const lake = await cluster.channel('lake');
  await cluster.cli('channel', 'set', 'lake', 'encode', 'always');
  await stream(away, lake.key, 6, { rate: 2 }).done;
  assert.deepEqual(await recordedQualities('lake'), VARIANTS);
});
