// Where a backup writes, whose records it takes, and what the doctor and the metrics say of it.
import assert from 'node:assert/strict';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { until, weir } from '../lib/cluster.mjs';
import { kafkajs, startKafka } from '../lib/kafka.mjs';
import { Backup } from '../lib/restore.mjs';

const OPTIONS = { nodes: 1, direct: 'no viewer takes part' };
const HOUR_MS = 3_600_000;

let backup;
let cluster;
let node;

const run = (...args) => backup.run(...args, '--config', node.config);
const doctorSays = (pattern) =>
  until(pattern.source, async () => pattern.test((await run('doctor', 'backup')).out));
const reaches = (metric, value) => until(metric, async () => (await node.metric(metric)) >= value);

before(async () => {
  cluster = await startKafka(['backup.interval_ms = 200'], OPTIONS);
  [node] = cluster.nodes;
  backup = await Backup.make(cluster, cluster.dir);
});
after(() => cluster?.stop());

test('run, list and verify read backup.env, and a wrong one never means the default', async () => {
  const file = join(node.dir, 'backup.env');
  const service = ['backup', 'run', '--once', '--default-target', join(cluster.dir, 'default')];
  writeFileSync(file, '');
  assert.match((await run(...service)).err, /sets nothing/);
  writeFileSync(file, 'export AWS_SECRET_ACCESS_KEY=hush\n');
  const { code, err } = await run(...service);
  assert.equal(code, 2);
  assert.match(err, /backup\.env:1: .* no line sets TARGET/);
  assert.doesNotMatch(err, /hush/);
  const text = `\ufeffexport TARGET=${backup.target} # office\r\noptions = "--media"\r\n`;
  writeFileSync(file, text, 'utf16le');
  assert.match(await cluster.cli(...service), /media files/);
  assert.match(await cluster.cli('backup', 'list'), /^restorable/m);
  assert.match(await cluster.cli('backup', 'verify', '--key', backup.key), /can be restored/);
  await doctorSays(/^good .*\/backup is .* has recordings.*\nwarning .* the node's own disk/);
});

test('a backup.env with only comments continues the backup in the default folder', async (t) => {
  const file = join(node.dir, 'backup.env');
  const earlier = readFileSync(file);
  t.after(() => writeFileSync(file, earlier));
  writeFileSync(file, '# TARGET=/mnt/backup\n');
  const { code, err } = await run('backup', 'run', '--once', '--default-target', backup.target);
  assert.equal(code, 0, err);
  assert.match(err, /sets no TARGET/);
});

test('a backup that fails at its start is a problem until its next pass', async () => {
  const manifest = join(backup.target, 'manifest');
  renameSync(manifest, `${backup.target}.manifest`);
  assert.equal((await run('backup', 'run')).code, 1);
  await doctorSays(/^problem .* its last pass has failed/);
  await reaches('weir_backup_failing', 1);
  renameSync(`${backup.target}.manifest`, manifest);
  await backup.pass();
  await doctorSays(/^good/);
});

test('a late pass, old video and lost files are not good', async () => {
  const [{ id, target }] = (await cluster.admin('GET', '/api/admin/backups')).backups;
  const fresh = { target, copied: {}, interval_ms: 10_000, complete_age_ms: 0 };
  const report = (more) => cluster.admin('PUT', `/internal/backups/${id}`, { ...fresh, ...more });
  await report({ complete_age_ms: 300_000 });
  await doctorSays(/^warning .* minutes old/);
  await report({ media: true });
  await doctorSays(/^warning .* does not have all recordings/);
  await report({ media: true, media_age_ms: 25 * HOUR_MS });
  await doctorSays(/^problem .* its video is 15\d\d minutes old/);
  await reaches('weir_backup_media_age_seconds', 25 * 3600);
  await report({ failing: true });
  await report({ failing: null, complete_age_ms: HOUR_MS });
  await doctorSays(/^problem .* 6\d minutes old, and its last pass has failed/);
  await report({ missing_files: 3 });
  await doctorSays(/^problem .* has lost 3 of its files/);
  await reaches('weir_backup_missing_files', 3);
});

test('records that the log has deleted return only with --exempt', async (t) => {
  const orders = (site) => site.cli('log', 'consume', 'orders');
  await cluster.cli('topic', 'create', 'orders');
  const producing = cluster.run(node, 'log', 'produce', 'orders');
  producing.child.stdin.end('erased\nkept\n');
  await producing;
  await backup.pass();
  const exempt = ['--time', String(Date.now()), '--exempt', 'topic:orders'];
  const admin = kafkajs(cluster).admin();
  t.after(() => admin.disconnect());
  await admin.connect();
  await admin.fetchTopicMetadata({ topics: ['orders'] });
  await admin.deleteTopicRecords({ topic: 'orders', partitions: [{ partition: 0, offset: '1' }] });
  await until('the deletion', async () => (await orders(cluster)) === 'kept\n');
  await backup.pass();
  for (const args of [[], exempt]) {
    const restored = await backup.restore({ args, ...OPTIONS });
    try {
      assert.equal(await orders(restored), args === exempt ? 'erased\nkept\n' : 'kept\n');
      assert.equal((await restored.admin('GET', '/api/admin/backups')).age_ms, null);
    } finally {
      await restored.stop();
    }
  }
});

test('a recovered cluster gives its former backup nothing, and does not count it', async (t) => {
  const { cluster: former } = JSON.parse(await cluster.cli('backup', 'list', '--json'));
  const running = new Child(weir, ['backup', 'run', '--config', node.config]);
  t.after(() => running.kill('SIGKILL'));
  await until('a pass', () => running.out.includes('complete'));
  await node.kill('SIGTERM');
  assert.match(await cluster.cli('cluster', 'recover', '--yes'), /with an empty target/);
  node.start();
  await cluster.settled();
  await running.ended;
  assert.match(running.err, /the nodes are now of another cluster/);
  const { partitions } = JSON.parse(await cluster.cli('backup', 'list', '--json'));
  assert.ok(partitions.every(({ end }) => end < 2 ** 32));
  const headers = { 'X-Weir-Secret': cluster.secret, 'X-Weir-Cluster': former };
  assert.equal((await node.fetch('/internal/recordings', { headers })).status, 403);
  await doctorSays(/^warning .* no backup is complete/);
});
