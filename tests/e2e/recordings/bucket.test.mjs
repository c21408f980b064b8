// Recordings move to S3, play from there and are erased there, while the server fails and nodes die.
import assert from 'node:assert/strict';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { startBucket } from '../lib/bucket.mjs';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import { allLogs, allNodes } from '../lib/homes.mjs';
import { probe } from '../lib/media.mjs';
import {
  erased,
  filesIn,
  FPS,
  kept,
  samples,
  SMALL,
  statusOf,
  stored,
  studio,
} from '../lib/recording.mjs';

let cluster, bucket, n1, n2, mara, one, all;
before(async () => {
  bucket = await startBucket();
  cluster = await Cluster.start(
    `${SMALL}${bucket.config}s3.after_ms = 1s\ns3.timeout_ms = 1500\nmedia.rung_height = 72`,
  );
  await bucket.open(join(cluster.dir, 'bucket'));
  [n1, n2] = cluster.nodes;
});
after(async () => {
  bucket.close();
  await cluster.stop();
});

const logs = () => allLogs(cluster);
const onNodes = () => allNodes(cluster).flatMap((n) => filesIn(join(n.dir, 'data/store')));
const healthy = () => {
  bucket.fault = () => undefined;
};

async function restartAll() {
  await Promise.all(allNodes(cluster).map((n) => n.kill()));
  allNodes(cluster).forEach((n) => n.start());
  for (const n of cluster.nodes) await until('the recording', () => n.get(one.playlist));
}

test('a move survives refusals, errors, timeouts, a cut and the death of its node', async () => {
  bucket.fault = () => 403;
  mara = await studio(cluster, 'mara');
  one = await mara.recordWithPictures(40);
  all = await samples(n1, one);
  await until('a refusal', () => /s3_failed .*status=403 reason="AccessDenied"/.test(logs()));
  const faults = [503, 'reset', undefined, 500, 'silence'];
  bucket.fault = ({ method }) => {
    if (method !== 'PUT') return undefined;
    return bucket.stored.length >= 20 ? 'silence' : faults.shift();
  };
  await until('some uploads', () => bucket.stored.length >= 20);
  const early = all.filter((s) => s.from < 4);
  assert.ok(stored(join(cluster.dir, 'bucket'), early).length > 0);
  await restartAll();
  await kept(cluster, all);
  await mara.must('POST', '/cut', { broadcast: one.broadcast, from_ms: 0, to_ms: 4000 });
  all = all.filter((s) => s.from >= 4);
  const sent = bucket.stored.splice(0);
  assert.doesNotMatch(logs(), /s3_keeps_versions/);
  bucket.headers = { 'x-amz-version-id': '3HL4kqtJ' };
  healthy();
  await until('empty disks', () => onNodes().length === 0);
  assert.deepEqual(
    bucket.stored.filter((url) => sent.includes(url)),
    [],
  );
  assert.match(logs(), /s3_keeps_versions/);
  await erased(cluster, early);
  const { bytes, bucket_bytes } = await mara.must('GET', '/storage');
  assert.ok(bytes > 0 && bucket_bytes === bytes);
});

test('it plays from the bucket; errors, silence and wrong bytes give 503', async () => {
  await restartAll();
  for (const fault of [500, 'silence', 'damage']) {
    bucket.fault = () => fault;
    assert.equal(await statusOf(n1, all[0].path), 503, String(fault));
  }
  const faults = [503, 'reset'];
  bucket.fault = () => faults.shift();
  assert.equal(await statusOf(n1, all[0].path), 200);
  assert.equal(await statusOf(n2, one.thumbnail), 200);
  assert.deepEqual(onNodes(), []);
});

test('an export shows its progress, and starts again after a kill; a cut breaks off its downloads', async (t) => {
  bucket.fault = () => sleep(250);
  await mara.must('POST', `/broadcasts/${one.broadcast}/export`);
  await until('progress', async () => {
    const { state, percent } = await cluster.admin(
      'GET',
      `/api/channels/mara/broadcasts/${one.broadcast}/export`,
      undefined,
      n2,
    );
    return state === 'running' && percent > 0;
  });
  await restartAll();
  healthy();
  const file = await until(
    'the export',
    async () => (await mara.ask('GET', `/broadcasts/${one.broadcast}/export`)).download,
  );
  assert.equal((await probe(n1.http + file)).video.times.length, 36 * FPS);

  bucket.fault = () => sleep(500);
  const session = connect(n1.inner); // the proxy does not speak HTTP/2
  t.after(() => session.destroy());
  const second = session.request({ ':path': file });
  await new Promise((done) => {
    second.once('response', done);
  });
  const downloads = Promise.allSettled([second.toArray(), (await n1.get(file)).arrayBuffer()]);
  await mara.must('POST', '/cut', { broadcast: one.broadcast, seconds: 4 });
  assert.deepEqual(
    (await downloads).map((d) => d.status),
    ['rejected', 'rejected'],
  );
  healthy();
  await erased(
    cluster,
    all.filter((s) => s.from >= 36),
  );
  await kept(
    cluster,
    all.filter((s) => s.from < 34),
  );
});

test('a deletion reaches the bucket after an outage, and leaves a clip', async () => {
  const clip = await mara.must('POST', '/clips', {
    broadcast: one.broadcast,
    title: 'a',
    from_ms: 12_000,
    to_ms: 18_000,
  });
  await mara.must('PUT', `/trash/${one.broadcast}`);
  await mara.must('POST', `/trash/${one.broadcast}/restore`);
  await kept(
    cluster,
    all.filter((s) => s.from >= 12 && s.from < 18),
  );
  await mara.must('PUT', `/trash/${one.broadcast}`);
  let refused = 0;
  bucket.fault = ({ method }) => (method === 'DELETE' && ++refused < 20 ? 500 : undefined);
  await mara.must('DELETE', `/broadcasts/${one.broadcast}`);
  await erased(
    cluster,
    all.filter((s) => s.from < 12 || s.from >= 18),
  );
  assert.equal((await probe(n2.http + clip.download)).video.times.length, 6 * FPS);
  await mara.must('DELETE', `/clips/${clip.clip}`);
  await until(
    'an empty bucket',
    () => !filesIn(cluster.dir).some((file) => file.includes(one.broadcast)),
  );
  assert.equal(bucket.unsigned, 0);
  for (const n of cluster.nodes) await n.kill('SIGTERM');
  assert.deepEqual(
    cluster.nodes.map((n) => n.ended.code),
    [0, 0, 0],
  );
});
