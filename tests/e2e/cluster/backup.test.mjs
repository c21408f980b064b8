// `weir backup` with a running cluster, to a folder and to a bucket.
import assert from 'node:assert/strict';
import { cpSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Backup } from '../lib/backup.mjs';
import { startBucket } from '../lib/bucket.mjs';
import { Chat } from '../lib/chat.mjs';
import { fakeClock } from '../lib/clock.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { filesIn, SMALL, studio } from '../lib/recording.mjs';

const SECRET_TEXT = 'a message that only the key may reveal';
const CONFIG = `${SMALL.replace('chat partitions=1', 'chat partitions=1 retain_ms=2s')}
media.ladder = none
s3.after_ms = 1s
s3.timeout_ms = 3000
backup.interval_ms = 500
`;

let bucket;
let cluster;
let folder;
let mara;
let recorded;
let writer;

async function say(text) {
  const chat = await Chat.open(cluster.nodes[0].ws, { token: writer.token, room: 'mara' });
  const { offset } = await chat.must('send', { text });
  await chat.close();
  return offset;
}

async function chatStart() {
  const replicas = JSON.parse(await cluster.cli('log', 'describe', 'chat', '--json'));
  return Math.max(...replicas.map((replica) => replica.start_offset));
}

const chatOf = ({ partitions }) => partitions.find(({ topic }) => topic === 'chat');
const onNodes = () => cluster.nodes.flatMap((node) => filesIn(join(node.dir, 'data/store')));

before(async () => {
  bucket = await startBucket();
  cluster = await Cluster.start(CONFIG + bucket.config);
  await bucket.open(join(cluster.dir, 'bucket'));
  folder = new Backup(cluster, join(cluster.dir, 'my backups/site/'));
  mara = await studio(cluster, 'mara');
  writer = await cluster.user('writer');
  recorded = await mara.record(8);
});

after(async () => {
  bucket?.close();
  await cluster?.stop();
});

test('without a key it names the command that makes one, which never replaces a key', async () => {
  const { code, err } = await folder.attempt('run', '--once');
  assert.equal(code, 1);
  assert.match(err, /weir backup keygen weir-backup\.key --config \S+weir\.conf\n/);
  await folder.keygen();
  assert.equal(statSync(folder.key).mode & 0o777, 0o600);
  await assert.rejects(cluster.cli('backup', 'keygen', `${folder.key}2`), /has another key/);
  const again = await cluster.run(cluster.nodes[0], 'backup', 'keygen', folder.key);
  assert.match(again.stderr, /exists already; nothing was changed/);
  assert.deepEqual(await cluster.admin('GET', '/api/admin/backups'), { age_ms: null, backups: [] });
  assert.match(await (await cluster.nodes[1].get('/metrics')).text(), /backup_age_seconds -1/);
});

test('a pass copies a trimmed log, and a recording from the bucket, encrypted', async () => {
  const offset = await say('from before the snapshots');
  await until('a trimmed log', async () => (await chatStart()) > offset);
  await until('the move to the bucket', () => onNodes().length === 0);
  await say(SECRET_TEXT);
  const { media_files: copied } = await folder.once('--media');
  const objects = filesIn(join(cluster.dir, 'bucket')).filter((f) => f.endsWith('_object'));
  assert.equal(copied, objects.length);
  const verified = await folder.verify();
  assert.equal(verified.media_files, copied);
  assert.ok(verified.snapshots > 0 && chatOf(verified).start > offset);
  for (const content of filesIn(folder.target).map((file) => readFileSync(file))) {
    assert.ok(!content.includes(SECRET_TEXT) && !content.includes(cluster.secret));
    assert.ok(!content.includes('PRIVATE KEY') && !content.includes('moof\0'));
  }
  assert.equal((await folder.once('--media')).media_files, 0);
  assert.ok((await until('the metric', () => ageMetric())).seconds < 600);
  const { backups } = await cluster.admin('GET', '/api/admin/backups');
  assert.deepEqual(
    backups.map(({ target, media }) => [`${target}/`, media]),
    [[folder.target, true]],
  );
});

async function ageMetric() {
  return { seconds: await cluster.nodes[2].metric('weir_backup_age_seconds') };
}

test('trimming waits for the backup, which continues after kill -9 and a failover', async () => {
  const { end } = chatOf(await folder.must('list'));
  const offset = await say('not copied yet');
  const confirmed = () =>
    cluster.nodes.map((node) => node.metric('weir_snapshots_confirmed_total'));
  const total = async () => (await Promise.all(confirmed())).reduce((a, b) => a + b);
  const enough = (await total()) + 16;
  await until('more snapshots', async () => (await say('more')) && (await total()) >= enough);
  assert.ok((await until('the start of the log', chatStart)) <= end);

  const killed = folder.start('run');
  await folder.current();
  const second = await folder.attempt('run', '--once');
  assert.match(second.err, /is in use by another `weir backup run`/);
  killed.kill('SIGKILL');
  await killed.ended;
  const running = folder.start('run', '--media');
  await folder.current();
  await cluster.nodes[0].kill();
  await folder.current();
  cluster.nodes[0].start();
  await cluster.settled();
  await until('trimming', async () => (await chatStart()) > offset);
  const verified = await folder.verify();
  assert.equal(verified.gap_ms, null);
  running.kill('SIGTERM');
  assert.equal((await running.ended).code, 0);
});

test('a damaged, truncated or missing file is named, and so is a wrong key', async () => {
  const copy = new Backup(cluster, join(cluster.dir, 'copy'));
  await folder.once();
  const faults = {
    data: (file) => writeFileSync(file, readFileSync(file).reverse()),
    manifest: (file) => truncateSync(file, 100),
    media: (file) => rmSync(file),
  };
  for (const [name, inject] of Object.entries(faults)) {
    cpSync(folder.target, copy.target, { recursive: true });
    const file = filesIn(copy.target).find((path) => path.startsWith(join(copy.target, name)));
    inject(file);
    const { code, err } = await copy.attempt('verify', '--key', copy.key);
    assert.equal(code, 1);
    assert.ok(err.includes(file), err);
  }
  await copy.must('run', '--repair', '--media');
  await copy.verify();
  const other = join(cluster.dir, 'other');
  await cluster.cli('backup', 'keygen', other, '--public-key', `${other}.pub`);
  assert.match((await folder.attempt('verify', '--key', other)).err, /encrypted to another key/);
});

test('a bucket gets a backup in spite of errors, timeouts and a killed writer', async () => {
  const remote = new Backup(cluster, 's3://video/backups/my site');
  bucket.fault = () => 403;
  assert.match((await remote.attempt('run', '--once')).err, /refused \(AccessDenied\)/);
  bucket.fault = ({ method }) => (method === 'PUT' ? 507 : undefined);
  assert.match((await remote.attempt('run', '--once')).err, /the target is full/);
  const faults = [503, 'reset', 500, 500, 500, 'silence'];
  const isData = ({ method, url }) => method === 'PUT' && url.includes('/data/');
  let first; // uploads run in parallel
  bucket.fault = (request) => {
    if (isData(request)) first ??= request.url;
    return request.url === first ? faults.shift() : undefined;
  };
  const running = remote.start('run', '--media');
  await remote.current();
  assert.deepEqual(faults, []);
  assert.match(running.err, /s3_waiting .*status=500/);
  assert.match((await remote.attempt('run', '--once')).err, /is in use by another/);
  running.kill('SIGKILL');
  await running.ended;
  await remote.once('--media');
  const { media_files: files } = await folder.must('list');
  assert.equal((await remote.verify()).media_files, files);
  assert.equal(bucket.unsigned, 0);
  bucket.fault = ({ url }) => (url.includes('/media/') ? 'damage' : undefined);
  const { err } = await remote.attempt('verify', '--key', remote.key);
  assert.match(err, /video\/backups\/my site\/media\/\S+ is damaged/);
  bucket.fault = () => undefined;
});

test('trimming waits for a day at most, and the backup continues from a snapshot', async () => {
  for (const { id, target } of (await cluster.admin('GET', '/api/admin/backups')).backups) {
    const report = { target, copied: {}, complete_age_ms: 25 * 3_600_000 };
    await cluster.admin('PUT', `/internal/backups/${id}`, report);
  }
  const offset = await until('a message', () => say('never copied'));
  await until('trimming', async () => (await chatStart()) > offset);
  const began = Date.now();
  const { code, err } = await folder.attempt('run', '--once');
  assert.equal(code, 0, err);
  assert.match(err, /chat-0: the log deleted offsets/);
  // The command repeats its pass if the log is trimmed meanwhile, so the gap may end earlier.
  const verified = await folder.verify();
  assert.ok(verified.gap_ms >= began && verified.gap_ms <= verified.newest_ms);
  assert.ok(chatOf(verified).whole_from > offset);
});

test('a cut leaves the backup after backup.keep_days', async () => {
  const { media_files: all } = await folder.must('list');
  await mara.must('POST', '/cut', { broadcast: recorded.broadcast, from_ms: 0, to_ms: 4000 });
  await folder.once('--media');
  assert.equal((await folder.must('list')).media_files, all);
  const clock = fakeClock({ FAKETIME: '+15d' });
  const later = new Backup(cluster, folder.target, clock);
  assert.match((await later.attempt('run', '--once')).err, /minutes ahead of the cluster's/);
  await Promise.all(cluster.nodes.map((node) => node.kill('SIGTERM')));
  for (const node of cluster.nodes) {
    node.env = clock;
    node.start();
  }
  await cluster.settled();
  await later.once('--media');
  const { media_files: left, oldest_ms: oldest } = await later.verify();
  assert.ok(left > 0 && left <= all - 2 && oldest > Date.now());
  assert.equal(filesIn(join(folder.target, 'media')).length, left);
});
