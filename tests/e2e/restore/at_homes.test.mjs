// Four machines back a divided cluster up to one bucket. It is restored on one node, and at the
// homes of a new cluster.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { addFront, allNodes, homesOf, homesSettled, newFront } from '../lib/homes.mjs';
import { probe, recording } from '../lib/media.mjs';
import { filesIn, FPS, segments, SMALL, statusOf, stream, studio } from '../lib/recording.mjs';
import { Backup } from '../lib/restore.mjs';
import { CREDENTIALS, MemoryBucket, refusal } from './memory_bucket.mjs';

const SHARES = 4;
const SECONDS = 8;
const CONFIG = `${SMALL.replace('lifecycle partitions=1', `lifecycle partitions=${SHARES}`)}
media.ladder = none
backup.interval_ms = 300`;
const writers = new Map();
const recordings = new Map();

let backup, bucket, site, restored;

function runArgs(node, target = backup.target) {
  const key = join(dirname(site.nodes[0].config), 'backup.pub');
  const files = ['--config', node.config, '--public-key', key];
  return ['backup', 'run', target, '--at-homes', '--json', ...files];
}

const startWriter = (node) =>
  writers.set(node, new Child(weir, runArgs(node), { env: backup.env }));
const lastPass = ({ out }) => JSON.parse(out.split('\n').at(-2));
const list = async () => JSON.parse(await backup.must('backup', 'list', backup.target, '--json'));
const verify = (target) => backup.run('backup', 'verify', target, '--key', backup.key);
const isVideoOf = (broadcast) => (path) => path.includes(broadcast) && path.endsWith('.m4s');
const keysOf = ({ broadcast }) => bucket.keys('site/shares/').filter(isVideoOf(broadcast));
const shareOf = (one) => keysOf(one)[0].replace(/media\/.*/, '');
const videoAt = (node, broadcast) =>
  filesIn(join(node.dir, 'data/store'))
    .filter(isVideoOf(broadcast))
    .filter((path) => statSync(path).size > 0);

/** Waits until the cluster knows that the backup has everything up to now. */
function current() {
  const now = Date.now();
  const isCurrent = async () => {
    const { backups } = await site.admin('GET', '/api/admin/backups');
    const report = backups.find(({ target }) => target === backup.target);
    return report.complete_ms >= now && report.media_ms >= now && !report.failing;
  };
  return until('all shares', isCurrent, 120_000, 300);
}

async function killWriterOf(folder) {
  const pid = Number(String(bucket.objects.get(`${folder}lock`)).split(' ')[3]);
  const [node, writer] = [...writers].find(([, child]) => child.process.pid === pid);
  writer.kill('SIGKILL');
  await writer.ended;
  return node;
}

/** Returns what puts them back. */
function hide(keys) {
  const hidden = keys.map((key) => [key, bucket.objects.get(key)]);
  for (const key of keys) bucket.objects.delete(key);
  return () => hidden.forEach((entry) => bucket.objects.set(...entry));
}

async function assertPlaying(node, names = [...recordings.keys()]) {
  for (const name of names) {
    const { video } = await probe(node.http + recordings.get(name).playlist);
    assert.equal(video.times.length, SECONDS * FPS, name);
  }
}

before(async () => {
  bucket = await MemoryBucket.start();
  site = await Cluster.start(CONFIG, undefined, 3, { fronts: 1 });
  backup = await Backup.make(site, site.dir, CREDENTIALS);
  backup.target = `${bucket.url}/site`;
  for (const name of ['mara', 'teo', 'dana', 'bob']) {
    recordings.set(name, await (await studio(site, name)).record(SECONDS));
  }
});

after(async () => {
  for (const writer of writers.values()) writer.kill();
  await restored?.stop();
  await site?.stop();
  bucket?.close();
});

test('a folder is incomplete until a home of each share has written it', async () => {
  const folder = join(site.dir, 'folder');
  const once = (node) => backup.run(...runArgs(node, folder), '--once');
  assert.match((await once(site.fronts[0])).err, /on a node with the log/);
  const rowsAt = async ({ id }) =>
    (await site.admin('GET', `/internal/media-homes?node=${id}`)).rows;
  const rows = await Promise.all(site.nodes.map(rowsAt));
  assert.equal((await once(site.nodes.find((_, i) => rows[i].length < SHARES))).code, 0);
  assert.match(await backup.must('backup', 'list', folder), /not complete[^]*share \d +no pass/);
  assert.match((await verify(folder)).err, /shares\/\d is missing/);
  const doctor = () => backup.run('doctor', 'backup', '--config', site.nodes[0].config);
  await until('a warning', async () => /not have all\s+recordings/.test((await doctor()).out));

  for (const node of allNodes(site).reverse()) assert.equal((await once(node)).code, 0);
  assert.equal((await verify(folder)).code, 0);
  await until('no warning', async () => /has\s+recordings/.test((await doctor()).out));
  assert.equal(readFileSync(join(folder, 'manifest')).readUInt32LE(8), 4, 'a version after 0.3');
});

test('a machine without the lock writes no summary, and reports no failure', async (t) => {
  const target = `${bucket.url}/taken`;
  t.after(() => (bucket.fault = () => undefined));
  bucket.fault = ({ verb, key }) => {
    if (verb !== 'PUT' || !key.startsWith('taken/shares/')) return;
    bucket.objects.set('taken/lock', Buffer.from(`weir-backup-lock-1 1 0 1 ${Date.now()}\n`));
    bucket.objects.delete('taken/summary');
  };
  const [home] = (await homesOf(site, 'mara')).filter((node) => site.nodes.includes(node));
  await backup.must(...runArgs(home, target), '--once');
  assert.ok(!bucket.objects.has('taken/summary'));

  bucket.fault = () => refusal(403, 'AccessDenied');
  assert.notEqual((await backup.run(...runArgs(home, target))).code, 0);
  const { backups } = await site.admin('GET', '/api/admin/backups');
  assert.ok(!backups.find((report) => report.target === target).failing);
});

test('a single pass ends with its overview, also after a share has failed', async (t) => {
  const target = `${bucket.url}/failed`;
  t.after(() => (bucket.fault = () => undefined));
  bucket.fault = ({ verb, key }) => {
    if (verb !== 'PUT' || !key.startsWith('failed/shares/')) return undefined;
    bucket.objects.delete('failed/summary'); // only an overview writes it again
    return refusal(403, 'AccessDenied');
  };
  const [home] = (await homesOf(site, 'mara')).filter((node) => site.nodes.includes(node));
  const { code, err } = await backup.run(...runArgs(home, target), '--once');
  assert.notEqual(code, 0);
  assert.match(err, /failed\/shares\//);
  assert.ok(bucket.objects.has('failed/summary'));
  await until('a report of the failure', async () => {
    const { backups } = await site.admin('GET', '/api/admin/backups');
    return backups.find((report) => report.target === target).failing;
  });
});

test('the machines divide the work', async () => {
  allNodes(site).forEach(startWriter);
  await current();
  await until('one writer for each part', () => {
    const passes = [...writers.values()].map(lastPass);
    assert.equal(passes.filter((pass) => pass.writes_records).length, 1);
    return passes.reduce((sum, pass) => sum + pass.shares, 0) === SHARES;
  });
  assert.ok(new Set([...recordings.values()].map(shareOf)).size > 1);
  assert.deepEqual(bucket.keys('site/media/'), []);
});

test('others continue for killed writers of a live share and of the records', async () => {
  const noor = await studio(site, 'noor');
  const encoder = stream(site.nodes[0], noor.key, SECONDS, { burst: 3 });
  const live = await noor.live(1);
  const killed = await until('its writer', () => killWriterOf(shareOf(live)));
  assert.ok((await homesOf(site, 'noor')).includes(killed));
  await encoder.done;
  recordings.set('noor', await recording(site.nodes[0], 'noor'));
  await current();
  startWriter(killed);
  await killWriterOf('site/');
  await current();
  assert.equal((await verify(backup.target)).code, 0);
  assert.equal((await list()).shares.length, SHARES);
});

test('the shares continue when the site gets more partitions', async () => {
  await site.cli('cluster', 'partitions', String(2 * SHARES), '--wait');
  await homesSettled(site);
  recordings.set('ines', await (await studio(site, 'ines')).record(SECONDS));
  await current();
  assert.equal((await list()).shares.length, SHARES);
  assert.equal((await verify(backup.target)).code, 0);
});

test('a new backup of that site restores all its video', async (t) => {
  const { target } = backup;
  t.after(() => (backup.target = target));
  backup.target = join(site.dir, 'grown');
  const config = ['--config', site.nodes[0].config];
  await backup.must('backup', 'run', backup.target, '--once', '--media', ...config);
  const { code, err } = await restore();
  assert.equal(code, 0, err);
  await assertPlaying(restored.nodes[0]);
});

test('a backup ends in the middle of a broadcast', async () => {
  const late = await studio(site, 'late');
  const encoder = stream(site.nodes[0], late.key, 120, { burst: 6 });
  await late.live(6);
  await current();
  for (const writer of writers.values()) writer.kill('SIGTERM');
  for (const { ended, err } of writers.values()) assert.ok(!(await ended).code, err);
  encoder.hurry(40);
  await late.live(40);
  const config = ['--config', site.nodes[0].config];
  const plain = await backup.run('backup', 'run', backup.target, '--once', ...config);
  encoder.kill();
  assert.equal(plain.code, 0, plain.err);
  assert.match(plain.err, /warning: this run copies no video/);
  for (const node of allNodes(site)) await node.kill();
});

/** The bucket runs in this process, so the command must not block it. Resolves with its result. */
async function restore(...options) {
  restored ??= await Cluster.start(CONFIG, undefined, 1, { secret: site.secret });
  const [node] = restored.nodes;
  await node.kill();
  rmSync(join(node.dir, 'data'), { recursive: true });
  const result = await backup.run(...backup.restoreArgs(node.config, '--json', ...options));
  if (result.code === 0) {
    node.start();
    await restored.ready();
  }
  return result;
}

async function assertEndIsCut(node) {
  const all = await segments(node, (await recording(node, 'late')).playlist);
  const kept = all.filter(({ isGap }) => !isGap);
  assert.ok(kept.length >= 2);
  for (const { path } of kept) assert.equal(await statusOf(node, path), 200, path);
}

test('a plain restore brings all shares to one node', async () => {
  const { code, err } = await restore();
  assert.equal(code, 0, err);
  await assertPlaying(restored.nodes[0]);
  await assertEndIsCut(restored.nodes[0]);
});

test('a lost share stops a restore, unless it is given up', async (t) => {
  const share = shareOf(recordings.get('mara'));
  const others = [...recordings.keys()].filter((name) => shareOf(recordings.get(name)) !== share);
  t.after(hide(bucket.keys(share)));
  const refused = await restore();
  assert.equal(refused.code, 1);
  assert.match(refused.err, /share \d of the video can't be read/);
  const { code, err } = await restore('--skip-unreadable-media');
  assert.equal(code, 0, err);
  assert.match(err, /lost video: recording \w+ of mara/);
  await assertPlaying(restored.nodes[0], others);
});

test('--media-later stops at an unreadable list, and names a lost one', async (t) => {
  const mara = recordings.get('mara');
  const lists = bucket
    .keys(`${shareOf(mara)}data/`)
    .filter((key) => bucket.objects.get(key).includes(`${mara.broadcast}/`));
  t.after(() => (bucket.fault = () => undefined));
  bucket.fault = ({ key }) => (lists.includes(key) ? refusal(403, 'AccessDenied') : undefined);
  const refused = await restore('--media-later');
  assert.notEqual(refused.code, 0);
  assert.match(refused.err, /the list of recording \w+ can't be read/);
  bucket.fault = ({ key }) => (lists.includes(key) ? refusal(404, 'NoSuchKey') : undefined);
  const { code, err } = await restore('--media-later');
  assert.equal(code, 0, err);
  assert.match(err, /lost list: /);
});

async function rowsOf(path, query = {}) {
  const { rows, next } = await restored.admin('GET', `${path}?${new URLSearchParams(query)}`);
  return next ? [...rows, ...(await rowsOf(path, { ...query, after: next }))] : rows;
}

/**
 * The name of each file, once for each node that it belongs on. Each range has two holders. A file
 * can have more, because the log may name other nodes for each of its ranges.
 */
async function placedCopies(nodes) {
  const copies = [];
  for (const { channel, id } of await rowsOf('/internal/recordings')) {
    const path = `/internal/recordings/${channel}/${id}`;
    const held = await Promise.all(nodes.map((node) => rowsOf(path, { holder: node.id })));
    for (const { query, optional } of await rowsOf(path)) {
      assert.equal(
        held.flat().filter((row) => row.query === query).length,
        optional ? 0 : 2,
        query,
      );
    }
    for (const rows of held) copies.push(...new Set(rows.map(({ object }) => object)));
  }
  return copies;
}

test('each home of a new cluster restores only its own video', async () => {
  const { code, out, err } = await restore('--media-later');
  assert.equal(code, 0, err);
  assert.deepEqual(videoAt(restored.nodes[0], ''), []);
  const machines = [restored.nodes[0], await addFront(restored), await addFront(restored)];
  const instance = await newFront(restored);
  instance.id = 2 ** 24 + restored.nodes[0].id; // so it counts as an instance of that node
  instance.configure('');
  instance.start();
  await homesSettled(restored);
  await restored.cli('cluster', 'partitions', String(2 * SHARES), '--wait');
  await homesSettled(restored);
  const nodes = allNodes(restored);
  const atHome = (node) => backup.run(...backup.restoreArgs(node.config, '--at-homes', '--json'));

  const placed = await placedCopies(nodes);
  assert.equal(new Set(placed).size, JSON.parse(out).deferred_media_files);

  const [lost] = keysOf(recordings.get('teo'));
  const putBack = hide([lost]);
  const failed = (await Promise.all(machines.map(atHome))).filter((result) => result.code !== 0);
  assert.equal(
    failed.reduce((sum, result) => sum + JSON.parse(result.out).lost_media_files, 0),
    placed.filter((object) => lost.endsWith(object)).length,
  );
  assert.match(failed[0].err, /lost file of teo/);
  putBack();
  let copies = 0;
  for (const result of await Promise.all(machines.map(atHome))) {
    assert.equal(result.code, 0, result.err);
    assert.doesNotMatch(result.err, /broker/);
    const { media_files: fetched, present_media_files: present } = JSON.parse(result.out);
    assert.ok(fetched <= 2);
    copies += fetched + present;
  }
  assert.equal(copies, placed.length);

  for (const [name, { broadcast }] of recordings) {
    const homes = await homesOf(restored, name);
    const other = nodes.find((node) => !homes.includes(node));
    assert.deepEqual(videoAt(other, broadcast), []);
  }
  await assertPlaying(restored.nodes[0]);
  await assertEndIsCut(restored.nodes[0]);
  for (const node of nodes) {
    const scan = () => restored.admin('GET', `/internal/copies?offset=${2 ** 50}`, undefined, node);
    await until('all copies', async () => (await scan()).whole);
  }
});
