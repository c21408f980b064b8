// One stream runs through all tests. A small quota divides it about every 20 seconds.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { PartViewer, PictureViewer, watchOn } from '../lib/continuity.mjs';
import { parseStrictly } from '../lib/hls.mjs';
import { probe, recording, workerOf } from '../lib/media.mjs';
import {
  bytesOf,
  erased,
  filesIn,
  FPS,
  samples,
  segments,
  SMALL,
  statusOf,
  stream,
  studio,
} from '../lib/recording.mjs';

const LIVE = '/hls/mara/source.m3u8';
const QUOTA_MIB = 3;

let cluster, n1, n2, n3, mara, encoder, first, clip;
before(async () => {
  cluster = await Cluster.start(`${SMALL}media.rung_height = 72\nmedia.quota_mib = ${QUOTA_MIB}`);
  [n1, n2, n3] = cluster.nodes;
  mara = await studio(cluster, 'mara');
  await mara.must('POST', '', { title: 'The harbour' });
  encoder = stream(n1, mara.key, 300, { burst: 12 });
  first = await mara.live(12);
});
after(() => {
  encoder?.kill();
  return cluster?.stop();
});

const listed = async () => (await n1.json('/api/channels/mara/broadcasts')).broadcasts;

/** Waits for the next division. Returns the new broadcast and the one before it. */
async function division(isHurried = true) {
  const [{ broadcast }] = await listed();
  encoder.hurry(isHurried ? Infinity : 0);
  const list = await until('a division', async () => {
    const all = await listed();
    return all[0].broadcast !== broadcast && all[0].duration_ms > 0 && all;
  });
  encoder.hurry(0);
  return list;
}

function logged(event) {
  const nodes = new Set([...cluster.nodes, ...(cluster.fronts ?? [])]);
  return [...nodes].flatMap((n) => readFileSync(n.log, 'utf8').split(` ${event} `).slice(1)).length;
}

test('a running broadcast has its length so far', async () => {
  const one = await n1.json(`/api/channels/mara/broadcasts/${first.broadcast}`);
  assert.ok(one.duration_ms >= 12_000, `${one.duration_ms}`);
});

test('viewers keep watching across a division', async (t) => {
  const viewers = [new PartViewer(n2, 'mara'), await PictureViewer.connect(n3, 'mara', FPS)];
  t.after(() => Promise.all(viewers.map((v) => v.stop())));
  const [running, ended] = await division(false);
  const text = String(await bytesOf(n1, LIVE));
  parseStrictly(text);
  assert.doesNotMatch(text, /DISCONTINUITY\n|ENDLIST/);
  const inits = [...text.matchAll(/MAP:URI="(\w+)/g)].map(([, id]) => id);
  assert.deepEqual(inits, [ended.broadcast, running.broadcast]);
  assert.equal(await statusOf(n1, '/hls/mara/thumb.jpg'), 200);
  await watchOn(viewers, 3);
  t.diagnostic(`longest gaps: ${viewers.map((v) => v.takeLongestGapMs()).join(', ')} ms`);

  const entry = await until('the list', async () =>
    (await n2.json('/api/streams')).streams.find((s) => s.broadcast === running.broadcast),
  );
  assert.equal(entry.started_ms, first.started_ms);
  assert.equal(running.title, 'The harbour');
  assert.equal((await mara.timeline(ended.broadcast)).next, running.broadcast);
});

test('a later recording is whole, and has an export and clips', async () => {
  const [, { broadcast, playlist, duration_ms: length }] = await division();
  assert.ok((await segments(n1, playlist)).every((s) => s.path.includes(broadcast) && !s.isGap));
  const paths = ['source', '72p'].map((name) => playlist.replace('.m3u8', `/${name}.m3u8`));
  for (const path of [...paths, await mara.exported(broadcast)]) {
    const { video } = await probe(n2.http + path);
    assert.equal(video.times.length, Math.round((length * FPS) / 1000), path);
  }
  clip = await mara.must('POST', '/clips', { broadcast, title: 'a', from_ms: 0, to_ms: 6000 });
});

test('a cut of the last seconds reaches across a division', async () => {
  const [running, ended] = await division();
  const end = (await samples(n1, ended)).filter((s) => s.to > ended.duration_ms / 1000 - 1);
  const { duration_ms: length } = await mara.timeline(running.broadcast);
  const { purge } = await mara.must('POST', '/cut', { seconds: Math.ceil(length / 1000) + 12 });
  assert.ok([running, ended].every((b) => purge.includes(`/hls/mara/${b.broadcast}*`)));
  await erased(cluster, end);
});

test('the stream survives deaths at a division, and all nodes list the same', async () => {
  await division();
  process.kill(workerOf(cluster, 'mara').pid, 'SIGKILL');
  await n3.kill();
  n3.start();
  await until('equal playlists', async () => {
    const [a, b] = await Promise.all([n1, n3].map((node) => bytesOf(node, LIVE)));
    return a.equals(b);
  });
  await mara.live(6);
});

test('the oldest video is erased while the encoder stays connected', async () => {
  while ((await listed()).some((b) => b.broadcast === clip.broadcast)) await division();
  await until('no file', () => !filesIn(cluster.dir).some((f) => f.includes(first.broadcast)));
  const bytes = async () => (await mara.must('GET', '/storage')).bytes;
  await until('the quota', async () => (await bytes()) <= QUOTA_MIB * 2 ** 20);
  assert.equal((await probe(n2.http + clip.download)).video.times.length, 6 * FPS);
  assert.equal(logged('publish_started'), 1);
});

test('players get a full window when the stream ends after a division', async () => {
  await division();
  await encoder.stop();
  await recording(n1, 'mara');
  const playlist = parseStrictly(String(await bytesOf(n1, LIVE)));
  assert.ok(playlist.endlist && playlist.segments.length >= 6);
  for (const { uri } of playlist.segments)
    assert.equal(await statusOf(n1, `/hls/mara/${uri}`), 200);
  await cluster.cli('replay', '--verify');
});
