// Nodes find wrong and missing objects in the bucket, and repair them where a disk has a copy.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { startBucket } from '../lib/bucket.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { assertShown, logOf } from '../lib/faults/forge.mjs';
import { filesIn, SMALL, studio } from '../lib/recording.mjs';

const SUFFIX = '._S3rver_object';
let cluster, bucket, node, config, mara, one;
let reads = [];

const objects = () =>
  filesIn(join(cluster.dir, 'bucket'))
    .filter((file) => file.endsWith(SUFFIX))
    .map((file) => ({ file, name: file.split('/video/weir/')[1].slice(0, -SUFFIX.length) }));

async function restart(pauseMs, meanwhile = () => {}) {
  await node.kill('SIGTERM');
  meanwhile();
  cluster.rewrite(node, `${config}s3.scrub_ms = ${pauseMs}`);
  reads = [];
  node.start();
}

before(async () => {
  bucket = await startBucket();
  config = `${SMALL}${bucket.config}s3.after_ms = 1s\nmedia.rung_height = 0\n`;
  cluster = await Cluster.startPlain(`${config}s3.scrub_ms = 0`, undefined, 1);
  await bucket.open(join(cluster.dir, 'bucket'));
  [node] = cluster.nodes;
  mara = await studio(cluster, 'mara');
  one = await mara.record(16);
  await until('the move', () => objects().length > 0);
  await until('an empty disk', () => filesIn(join(node.dir, 'data/store')).length === 0);
  bucket.fault = ({ method, url }) => {
    if (method === 'GET' && !url.includes('?')) reads.push(url.split('/weir/')[1]);
  };
});
after(async () => {
  bucket.close();
  await cluster?.stop();
});

test('a pass reads each object once, and continues after a restart', async () => {
  const names = objects().map(({ name }) => name);
  await restart(300);
  await until('three reads', () => reads.length >= 3);
  const first = reads.slice(0, 2);
  await restart(100);
  await until('the other objects', () => new Set([...first, ...reads]).size >= names.length - 2);
  assert.ok(first.every((name) => !reads.includes(name)));
  assert.equal(new Set(reads).size, reads.length);
  assert.doesNotMatch(logOf(node), /bucket_object/);
});

test('it repairs an object from a disk, and reports those without a copy', async () => {
  const segments = objects().filter(({ name }) => name.endsWith('.m4s'));
  const [flipped, missing, short] = segments.slice(-3);
  const good = readFileSync(flipped.file);
  await restart(2, () => {
    const wrong = Buffer.from(good);
    wrong[good.length >> 1] ^= 1;
    writeFileSync(flipped.file, wrong);
    rmSync(missing.file);
    writeFileSync(short.file, readFileSync(short.file).subarray(0, 100));
  });
  const has = (event, { name }) => logOf(node).includes(`${event} channel=mara object=${name}`);
  for (const object of [flipped, missing, short])
    await until(`${object.name} is reported`, () => has('bucket_object_lost', object));
  await assertShown(cluster, 'bucket');

  const copy = join(node.dir, 'data/store', flipped.name.slice(0, 2), flipped.name);
  mkdirSync(dirname(copy), { recursive: true });
  writeFileSync(copy, good);
  await until('the repair', () => has('bucket_object_repaired', flipped));
  assert.deepEqual(readFileSync(flipped.file), good);
  assert.equal(new Set(logOf(node).match(/bucket_object_damaged \S+ \S+/g)).size, 3);
});

test('an object that is deleted during its check is no damage', async () => {
  let release;
  const held = new Promise((done) => {
    release = done;
  });
  let isHeld = false;
  await restart(2, () => {
    bucket.fault = ({ method, url }) => {
      if (method !== 'GET' || url.includes('?')) return undefined;
      isHeld = true;
      return held;
    };
  });
  await until('a read', () => isHeld);
  await mara.must('DELETE', `/broadcasts/${one.broadcast}`);
  await until('an empty bucket', () => objects().length === 0);
  release();
  await until('the answer', async () => (await node.metric('weir_bucket_scrub_objects_total')) > 0);
  assert.equal(await node.metric('weir_disk_damage_total{files="bucket"}'), 0);
});
