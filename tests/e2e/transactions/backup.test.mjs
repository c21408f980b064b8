import assert from 'node:assert/strict';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { healthyPartitions } from '../kafka/created_topics.mjs';
import { Backup } from '../lib/backup.mjs';
import { until } from '../lib/cluster.mjs';
import { Backup as Restorable } from '../lib/restore.mjs';
import {
  Client,
  createTopic,
  ERROR,
  KIP_890,
  ONE_EPOCH,
  Producer,
  startLog,
  untilTransactions,
  valuesOf,
} from './client.mjs';
import { Counter } from './counter.mjs';

const COMPACTED = ['cleanup.policy=compact', 'max.compaction.lag.ms=1000'];

async function write(producer, n) {
  await producer.write('plain', 0, `n${n}`);
  await producer.write('table', 0, `n${n}`);
  await producer.offset('readers', 'plain', n);
}

/** Commits one transaction, and leaves the second one open. */
async function startOpen(t, versions) {
  const cluster = await startLog(['backup.interval_ms = 1000'], { shards: 2 });
  t.after(() => cluster.stop());
  await untilTransactions(cluster);
  await createTopic(cluster, 'plain');
  await createTopic(cluster, 'table', 1, COMPACTED);
  const producer = await Producer.start(new Client(cluster), 'open', versions);
  await write(producer, 1);
  await producer.commit();
  await write(producer, 2);
  return { cluster, producer };
}

async function assertAbortedAndFenced(cluster, earlier) {
  const client = new Client(cluster);
  await healthyPartitions(cluster);
  assert.deepEqual(await client.settled('plain'), ['n1']);
  assert.deepEqual(await client.settled('table'), ['n1']);
  assert.deepEqual(await client.committed('readers', 'plain'), [0, 1]);
  earlier.client = client;
  assert.equal(await earlier.tryEnd(true), ERROR.fenced);
  const next = await Producer.start(client, earlier.id, earlier.versions);
  await write(next, 3);
  await next.commit();
  assert.deepEqual(await client.settled('plain'), ['n1', 'n3']);
  await until('equal replicas', () => cluster.cli('log', 'verify'));
}

test('a program counts each record once across the restore of a backup under load', async (t) => {
  const { cluster, producer } = await startOpen(t, KIP_890);
  const counter = new Counter(cluster, 'count');
  await counter.createTopics();
  counter.start();
  t.after(() => counter.stop());
  (await counter.holdTransaction()).commit();

  const restorable = await Restorable.make(cluster, cluster.dir);
  const backup = new Backup(cluster, restorable.target);
  const running = backup.start('run');
  t.after(() => running.kill());
  await backup.current();
  await cluster.nodes[1].kill();
  (await counter.holdTransaction()).commit();
  await counter.feed(5000);
  await backup.current();
  running.kill();
  await running.ended;
  await producer.commit();
  await counter.stop();
  await Promise.all([0, 2].map((i) => cluster.nodes[i].kill()));
  await backup.verify();

  const restored = await restorable.restore({
    kafka: true,
    shards: 2,
    direct: 'Kafka clients use no proxy',
    prepare: () => 'node.roles = log\nlog.shards = 2\n',
  });
  t.after(() => restored.stop());
  await assertAbortedAndFenced(restored, producer);
  const kept = (await valuesOf(restored, 'count.out')).length;
  const written = (await valuesOf(restored, 'count.out', 'read_uncommitted')).length;
  t.diagnostic(`restored: ${kept} committed records, ${written - kept} aborted ones`);
  assert.ok(kept > 0);
  const successor = new Counter(restored, 'count');
  successor.start();
  t.after(() => successor.stop());
  assert.equal(await successor.assertCountedOnce(), 5600);
});

/** Repeats each step until the function that it returns is called. */
function repeatEach(...steps) {
  let isStopped = false;
  const running = Promise.all(
    steps.map(async (step) => {
      for (let n = 0; !isStopped; n++) await step(n);
    }),
  );
  return () => {
    isStopped = true;
    return running;
  };
}

test('a backup gets its cut while clients delete records and topics', async (t) => {
  const cluster = await startLog();
  let stop = async () => {};
  t.after(() => stop().finally(() => cluster.stop()));
  await untilTransactions(cluster);
  const client = new Client(cluster);
  const partitions = [0, 1, 2, 3, 4, 5, 6, 7];
  const eager = ['max.compaction.lag.ms=100', 'delete.retention.ms=100'];
  await createTopic(cluster, 'table', partitions.length, ['cleanup.policy=compact', ...eager]);
  await createTopic(cluster, 'expiring', 1, ['retention.ms=100']);
  await createTopic(cluster, 'queue');
  await createTopic(cluster, 'results');
  const worker = await Producer.start(client, 'worker', KIP_890);
  const visitor = await Producer.start(client, 'visitor', KIP_890);
  async function workAndPurge(n) {
    const purged = [{ name: 'queue', partitions: [{ offset: await client.end('queue') }] }];
    await Promise.all(partitions.map((partition) => worker.write('table', partition, `n${n}`)));
    for (const topic of ['expiring', 'queue', 'results']) await worker.write(topic, 0, `n${n}`);
    await worker.commit();
    const body = { topics: purged, timeout_ms: 30_000 };
    const pick = (response) => response.topics[0].partitions[0];
    const result = await client.call(() => client.leader('queue'), 'DeleteRecords', 2, body, pick);
    assert.equal(result.error_code, 0);
  }
  async function replaceTopic(n) {
    await visitor.write(await createTopic(cluster, `brief-${n}`), 0, 'x');
    await visitor.commit();
    if (n > 0) await cluster.cli('topic', 'delete', `brief-${n - 1}`, '--yes');
  }
  await workAndPurge(-1);
  stop = repeatEach(workAndPurge, replaceTopic);

  const restorable = await Restorable.make(cluster, cluster.dir);
  const backup = new Backup(cluster, restorable.target);
  for (let i = 0; i < 4; i++) await backup.once();
  await stop();
  await backup.verify();
  const restored = await restorable.restore({
    nodes: 1,
    kafka: true,
    direct: 'Kafka clients use no proxy',
    prepare: () => 'node.roles = log\n',
  });
  t.after(() => restored.stop());
  await healthyPartitions(restored);
  const newest = async (topic) =>
    Math.max(...(await valuesOf(restored, topic)).map((value) => Number(value.slice(1))));
  assert.equal(await newest('queue'), await newest('results'));
  assert.equal(await newest('table'), await newest('results'));
});

test('each node of a records-only cluster reports the state of the backup', async (t) => {
  const cluster = await startLog();
  t.after(() => cluster.stop());
  const backup = new Backup(cluster, join(cluster.dir, 'backup'));
  async function untilMetric(pattern) {
    for (const node of cluster.nodes) {
      await until(`${pattern}`, async () =>
        pattern.test(await (await node.get('/metrics')).text()),
      );
    }
  }
  await untilMetric(/^weir_backup_age_seconds -1$/m);
  await backup.keygen();
  await backup.once();
  await untilMetric(/^weir_backup_age_seconds \d+$/m);
  assert.match(await cluster.cli('doctor', 'backup'), /is \d+ minutes old/);
  assert.equal((await fetch(`${cluster.nodes[0].inner}/api/admin/backups`)).status, 401);
  await assert.rejects(cluster.admin('PUT', '/internal/backups/x', { target: 'a' }), /400/);

  writeFileSync(join(backup.target, 'manifest'), 'damaged');
  assert.notEqual((await backup.attempt('run', '--once')).code, 0);
  await Promise.all(cluster.nodes.map((node) => node.kill('SIGTERM')));
  for (const node of cluster.nodes) node.start();
  await untilMetric(/^weir_backup_failing 1$/m);
  await untilMetric(/^weir_backup_age_seconds \d+$/m);
  await assert.rejects(cluster.cli('doctor', 'backup'), { stdout: /its last pass has failed/ });
});

test('a recovery ends open transactions, and lists one that has lost a partition', async (t) => {
  const { cluster, producer } = await startOpen(t, ONE_EPOCH);
  const torn = await Producer.start(producer.client, 'torn', KIP_890);
  await torn.write(await createTopic(cluster, 'lost'), 0, 'x');
  await torn.commit();
  await healthyPartitions(cluster);
  await until('equal replicas', () => cluster.cli('log', 'verify'));
  await Promise.all(cluster.nodes.map((node) => node.kill('SIGTERM')));
  const [survivor, ...others] = cluster.nodes.map((node) => join(node.dir, 'data'));
  const lost = readdirSync(join(survivor, 'log')).find((name) => name.includes('lost'));
  for (const folder of [...others, join(survivor, 'log', lost)])
    rmSync(folder, { recursive: true });

  const report = await cluster.cli('cluster', 'recover', '--yes');
  assert.match(report, /stay committed:\n {2}torn: producer \d+, serials 1 to 1\nIf another/);
  for (const node of cluster.nodes) node.start();
  await assertAbortedAndFenced(cluster, producer);
});
