// A divided stream with a restream, a bucket, a backup, an audience, and without recordings.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { startBucket } from '../lib/bucket.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { probe } from '../lib/media.mjs';
import { bytesOf, filesIn, FPS, SMALL, statusOf, stream, studio } from '../lib/recording.mjs';
import { Backup } from '../lib/restore.mjs';

let cluster, bucket, node, mara, encoder, first, follower;
before(async () => {
  bucket = await startBucket();
  const options = `${SMALL}${bucket.config}s3.after_ms = 1s\nmedia.ladder = none`;
  const prepare = (n) =>
    n.cluster.rewrite(n, `${options}\nrestream.hosts = ${new URL(n.rtmp).host}`);
  cluster = await Cluster.start(options, undefined, 1, { prepare });
  await bucket.open(join(cluster.dir, 'bucket'));
  [node] = cluster.nodes;
  mara = await studio(cluster, 'mara');
  follower = await studio(cluster, 'mirror');
  await mara.must('PUT', '/follow', {}, follower.owner);
  await mara.must('POST', '/restream', { server: node.rtmp, key: follower.key });
  await mara.must('PUT', '/storage', { retain_mib: 3 });
  encoder = stream(node, mara.key, 280, { burst: 4 });
  first = await mara.live(4);
});
after(() => {
  encoder?.kill();
  bucket?.close();
  return cluster?.stop();
});

const listed = async () => (await mara.must('GET', '/broadcasts?personal=1')).broadcasts;
const hasFiles = (dir, { broadcast }) => filesIn(dir).some((file) => file.includes(broadcast));
const logged = (text) => readFileSync(node.log, 'utf8').split(text).length - 1;

async function hurryUntil(what, condition) {
  encoder.hurry(Infinity);
  await until(what, condition);
  encoder.hurry(0);
}

async function division() {
  const [{ broadcast }] = await listed();
  await hurryUntil('a division', async () => {
    const [running] = await listed();
    return running.broadcast !== broadcast && running.duration_ms > 0;
  });
  return listed();
}

async function assertWhole(at, one) {
  const { video } = await probe(at.http + one.playlist);
  assert.equal(video.times.length, Math.round((one.duration_ms * FPS) / 1000));
}

test('older video moves to the bucket', async () => {
  await division();
  await division();
  await until('the move', () => !hasFiles(node.dir, first));
  await assertWhole(node, (await listed()).at(-1));
});

test('followers are notified once, and the restream stays connected', () => {
  assert.equal(logged('notifying channel=mara'), 1);
  assert.equal(logged('publish_started channel=mirror'), 1);
});

test('a backup has each recording', async (t) => {
  const [, ...ended] = await listed();
  const backup = await Backup.make(cluster, cluster.dir);
  await backup.pass();
  const restored = await backup.restore({ nodes: 1 });
  t.after(() => restored.stop());
  for (const one of ended) await assertWhole(restored.nodes[0], one);
});

test('a change of the live audience covers the whole stream', async () => {
  const [, earlier] = await listed();
  await mara.must('PUT', '/audience/live', { audience: 'users' });
  assert.equal(await statusOf(node, earlier.playlist), 403);
  const [, { broadcast }] = await division();
  await mara.must('PUT', '/audience/live', { audience: 'public', running: true });
  assert.equal(await statusOf(node, earlier.playlist.replace(earlier.broadcast, broadcast)), 200);
});

test('a protected stream stays so, and its signed address keeps working', async () => {
  await mara.must('PUT', '/audience/live', { audience: 'users', running: true });
  const { ticket } = await mara.must('POST', '/addresses', { seconds: 3600 });
  await division();
  await division();
  const playlist = String(await bytesOf(node, `/hls/~${ticket}/mara/source.m3u8`));
  for (const [, uri] of playlist.matchAll(/#EXT-X-(?:MAP|PART):.*URI="([^"]+)"/g)) {
    assert.equal(await statusOf(node, `/hls/~${ticket}/mara/${uri}`), 200);
    assert.equal(await statusOf(node, `/hls/mara/${uri}`), 403);
  }
});

test('without recordings, each part of the next stream goes after its division', async () => {
  await cluster.cli('channel', 'set', 'mara', 'no_recording', 'on');
  const [kept] = await division();
  await encoder.stop();
  await until('the end', async () => (await listed())[0].ended_ms);
  encoder = stream(node, mara.key, 280, { burst: 4 });
  await until('the next stream', async () => !(await listed())[0].ended_ms);
  const [, unwanted] = await division();
  await division();
  await until('the erasure', () => !hasFiles(cluster.dir, unwanted));
  assert.ok((await listed()).some((b) => b.broadcast === kept.broadcast));
});
