// One budget for a node's encoding, and ladders that grow with the audience. Only one node
// transcodes, and it may encode one quality, so no test needs a full machine.
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Child } from '../lib/child.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { masterPlaylist, mediaPlaylist } from '../lib/hls.mjs';
import { nonHomeOf } from '../lib/homes.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { offers, probe, recording, workerOf } from '../lib/media.mjs';
import { total } from '../lib/metrics.mjs';
import { ffmpegInput } from '../lib/names.mjs';
import { FPS, SMALL, stream } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { releasedProgram } from '../lib/released.mjs';

const ON_DEMAND = `${SMALL}media.ladder = 72p 54p 36p audio\nmedia.encode = on_demand\n`;
const BUDGET = 'media.encode_budget = 1\n';
const CONFIG = `${ON_DEMAND}${BUDGET}relay.steering = no`;
const NO_TRANSCODING = 'node.roles = log ingest edge chat api';
const SHARED = ['source', '72p', '36p', 'audio'];
const ALL = ['source', '72p', '54p', '36p', 'audio'];
const FILM_S = 240;
/** Longer than a refused quality keeps its playlist for a player that has just chosen it. */
const COPIED_S = 20;

let cluster, away, relay, largeKey, crowd;
const encoders = {};
const audiences = [];
before(async () => {
  const configOf = (name) => (name === 'f1' ? '' : NO_TRANSCODING);
  cluster = await Cluster.start(CONFIG, undefined, 3, { fronts: 1, configOf });
  const { key } = await cluster.channel('small');
  ({ key: largeKey } = await cluster.channel('large'));
  away = await nonHomeOf(cluster, 'large');
  relay = await Relay.start(cluster);
  encoders.small = stream(away, key, FILM_S, { burst: 6 });
  encoders.large = stream(away, largeKey, FILM_S, { burst: 6 });
});
after(async () => {
  await Promise.all(audiences.map((audience) => audience.leave()));
  await Promise.all(Object.values(encoders).map((encoder) => encoder.stop()));
  await cluster?.stop();
});

/** So many viewers reload a playlist until they leave. */
function watch(server, channel, name, viewers) {
  const url = `${server.http}/hls/${channel}/${name}.m3u8`;
  const left = new AbortController();
  const { signal } = left;
  async function reload(number) {
    const headers = { 'user-agent': `viewer ${number} of ${name}` };
    while (!signal.aborted) {
      await fetch(url, { headers, signal })
        .then((response) => response.text())
        .catch(() => {});
      await sleep(3000, undefined, { signal }).catch(() => {});
    }
  }
  const all = Array.from({ length: viewers }, (_, number) => reload(number));
  const audience = {
    async leave() {
      left.abort();
      await Promise.all(all);
    },
  };
  audiences.push(audience);
  return audience;
}

/** The frames a second that ffmpeg finds in the newest complete segment. */
async function frameRateOf(channel, name, server = away) {
  const folder = `/hls/${channel}/`;
  const { segments } = (await mediaPlaylist(server, `${folder}${name}.m3u8`)).parsed;
  const { uri, map, duration } = segments.findLast((segment) => segment.uri);
  const files = [map.uri, uri].map((file) => server.http + folder + file);
  const input = [
    '-protocol_whitelist',
    'concat,http,https,tls,tcp',
    '-i',
    `concat:${files.join('|')}`,
  ];
  const output = '-an -fps_mode passthrough -f framemd5 -'.split(' ');
  const player = new Child('ffmpeg', ['-v', 'error', ...input, ...output]);
  assert.equal((await player.ended).code, 0, player.err);
  return player.out.match(/^0,/gm).length / duration;
}

function moves(channel, name, server) {
  const hasAll = async () => (await frameRateOf(channel, name, server)) > FPS - 1;
  return until(`all frames in ${name} of ${channel}`, hasAll, 60_000, 1000);
}

function hasOnlyKeyframes(channel, name) {
  const hasFew = async () => (await frameRateOf(channel, name)) < FPS / 2;
  return until(`few frames in ${name} of ${channel}`, hasFew, 60_000, 1000);
}

const logOfWorker = (channel) => readFileSync(workerOf(cluster, channel).node.log, 'utf8');

/** The node's last word on that quality: 'refused', 'granted' or undefined. */
function decisionOn(node, channel, name) {
  const event = new RegExp(`quality_(\\w+) channel=${channel} quality=${name} `, 'g');
  return [...readFileSync(node.log, 'utf8').matchAll(event)].at(-1)?.[1];
}

function decides(node, channel, name, decision) {
  const has = () => decisionOn(node, channel, name) === decision;
  return until(`${name} of ${channel} ${decision}`, has, 60_000);
}

test('a small audience is offered two of the three qualities', async () => {
  await offers(away, 'small', SHARED);
  await offers(relay, 'large', SHARED);
  assert.equal(workerOf(cluster, 'small').node, workerOf(cluster, 'large').node);
});

test('its viewer gets all frames while the budget has room', async () => {
  watch(away, 'small', '36p', 5);
  await moves('small', '36p');
  assert.equal(await total(cluster, 'weir_transcode_refusals_total'), 0);
});

test('viewers of the source keep the claim of a refused quality, and grow the ladder', async () => {
  const { node } = workerOf(cluster, 'large');
  const viewer = watch(away, 'large', '54p', 1);
  await decides(node, 'large', '54p', 'refused');
  await viewer.leave();
  crowd = watch(relay, 'large', 'source', 260);
  await decides(node, 'large', '54p', 'granted');
  await offers(away, 'large', ALL);
});

test('the large stream takes the place of the small one, also for instant mode', async () => {
  const viewer = watchInstant(instantUrl(relay, 'large', '54p'));
  audiences.push({ leave: () => viewer.socket.close() });
  await hasOnlyKeyframes('small', '36p');
  const lastSecond = () => viewer.chunks.filter(({ time }) => time > viewer.chunks.at(-1).time - 1);
  await until('all frames in instant mode', () => lastSecond().length >= FPS - 1);
  assert.equal(await total(cluster, 'weir_transcode_refused_qualities{reason="limit"}'), 1);
  assert.match(logOfWorker('small'), /quality_refused channel=small quality=36p reason=limit/);
  const [, sinceGrant] = logOfWorker('large').split('quality_granted channel=large');
  assert.doesNotMatch(sinceGrant, /quality_refused channel=large/);
  viewer.socket.close();
});

test('the small audience gets its quality back when that viewer has left', async () => {
  await moves('small', '36p');
  assert.match(logOfWorker('small'), /quality_granted channel=small quality=36p/);
});

test('ffmpeg opens every variant, and gets the keyframes of those that are refused', async (t) => {
  watch(relay, 'large', '36p', 1);
  await moves('large', '36p');
  await offers(away, 'large', ALL);
  const input = ffmpegInput(`${relay.http}/hls/large/master.m3u8`);
  const output = `-map 0:p:3:v -frames:v ${3 * FPS} -f framemd5 -`.split(' ');
  const packets = join(cluster.dir, 'packets.txt');
  const copy = [...`-map 0:v -c copy -t ${COPIED_S} -f framecrc`.split(' '), packets];
  const player = new Child('ffmpeg', ['-v', 'warning', ...input, ...output, ...copy]);
  t.after(() => player.kill());
  const failed = () => player.err.includes('404');
  let result;
  void player.ended.then((ended) => (result = ended));
  await until('the end of ffmpeg', () => result || failed(), 120_000);
  assert.ok(!failed() && result.code === 0, player.err);
  assert.match(player.out, /^#dimensions 0: 64x36$/m);
  assert.equal(player.out.match(/^0,/gm).length, 3 * FPS);
  const lastOf72p = readFileSync(packets, 'utf8')
    .match(/^1, +\d+/gm)
    .at(-1);
  assert.ok(Number(lastOf72p.slice(2)) / 90_000 > COPIED_S - 3, lastOf72p);
  assert.equal(decisionOn(workerOf(cluster, 'large').node, 'large', '72p'), 'refused');
});

test('a refused quality sends its viewers to the smaller one', async () => {
  const viewer = watch(relay, 'large', '72p', 1);
  const status = async (query = '') => (await away.fetch(`/hls/large/72p.m3u8${query}`)).status;
  const listed = () => masterPlaylist(away, '/hls/large/master.m3u8');
  await until('a master playlist without 72p', async () => !(await listed()).includes('72p.m3u8'));
  assert.equal(await status('?_HLS_msn=0'), 404, 'a player that has started gets no grace');
  await until('404 for 72p', async () => (await status()) === 404, 60_000, 500);
  await moves('large', '36p');
  await viewer.leave();
});

test('the large audience keeps its quality at a new worker', async () => {
  const { pid } = workerOf(cluster, 'large');
  process.kill(pid, 'SIGKILL');
  await until('another worker', () => workerOf(cluster, 'large').pid !== pid);
  const newest = async (name) => (await mediaPlaylist(away, `/hls/large/${name}.m3u8`)).last;
  const last = await until('the source', () => newest('source'));
  await until('new segments', async () => (await newest('36p')) > last + 2);
  await moves('large', '36p');
  assert.doesNotMatch(logOfWorker('large'), /quality_refused channel=large quality=36p/);
});

test('the recording gets a refused quality later, with all frames', async () => {
  await encoders.small.stop();
  const vod = await recording(away, 'small');
  const framesOf = async (name) => (await probe(away.http + vod.of(name))).video.times.length;
  const all = await framesOf('source');
  const hasAll = async () => (await framesOf('36p')) >= all - 1;
  await until('all frames in the recording', hasAll, 90_000, 2000);
});

test('the next broadcast begins with the ladder of the last audience', async () => {
  await crowd.leave();
  await encoders.large.stop();
  await recording(away, 'large');
  await Promise.all(audiences.map((audience) => audience.leave()));
  encoders.large = stream(away, largeKey, 30, { burst: 6 });
  await offers(away, 'large', ALL);
  await encoders.large.stop();
});

test('homes of the last release report requests, but no audience', async (t) => {
  const mixed = await Cluster.start(ON_DEMAND, undefined, 3, {
    configOf: (name) => (name === 'n1' ? '' : NO_TRANSCODING),
    prepare: (node) => Object.assign(node, { program: releasedProgram() }),
    direct: 'it chooses the nodes',
  });
  t.after(() => mixed.stop());
  const [newer, older] = mixed.nodes;
  await newer.kill('SIGTERM');
  newer.program = weir;
  appendFileSync(newer.config, `\n${BUDGET}`);
  newer.start();
  await until('the upgraded node', () => newer.get('/readyz'));
  await mixed.settled();
  for (const name of ['first', 'second']) {
    encoders[name] = stream(older, (await mixed.channel(name)).key, FILM_S / 2, { burst: 6 });
  }
  await offers(older, 'first', ALL);
  await offers(newer, 'second', SHARED);

  watch(older, 'first', '72p', 1);
  await moves('first', '72p', older);
  watch(older, 'second', '72p', 20);
  await decides(newer, 'second', '72p', 'refused');
  assert.equal(decisionOn(newer, 'first', '72p'), undefined);
  await offers(
    older,
    'second',
    ALL.filter((name) => name !== '72p'),
  );

  watch(newer, 'second', 'source', 20);
  await moves('second', '72p', older);
  await decides(newer, 'first', '72p', 'refused');
});
