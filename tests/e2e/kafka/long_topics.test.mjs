// A thousand topics: creation, a crash, a node that replaces another one, and deletion.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { python, startKafka } from '../lib/kafka.mjs';
import { consume, foldersOf, healthyPartitions, LOG_ONLY, withAdmin } from './created_topics.mjs';

const TOPICS = Array.from({ length: 1000 }, (_, i) => `topic-${i}`);
const LIMIT_MS = 900_000;
// If one broker fails a call of KafkaJS, it can send the others' records again with new sequences.
const PRODUCE = `
from confluent_kafka import Producer

producer = Producer({'bootstrap.servers': BOOTSTRAP, 'enable.idempotence': True})
for topic in ${JSON.stringify(TOPICS)}:
    producer.produce(topic, topic)
producer.flush()`;
let cluster;

const replicas = () => cluster.nodes.reduce((sum, node) => sum + foldersOf(node).length, 0);
const succeeds = (...args) =>
  until(args.join(' '), () => cluster.cli(...args).then(() => true), LIMIT_MS, 1000);

async function assertOneRecordEach() {
  const partitions = await healthyPartitions(cluster, LIMIT_MS);
  assert.deepEqual(partitions.map(({ topic }) => topic).sort(), [...TOPICS].sort());
  assert.deepEqual(
    partitions.filter((p) => p.high_watermark !== 1),
    [],
  );
  assert.deepEqual(await consume(cluster, 'topic-999', 0), ['topic-999']);
}

before(async () => {
  cluster = await startKafka(LOG_ONLY);
});
after(() => cluster?.stop());

test('one request creates a thousand topics, and each takes a record', async () => {
  const topics = TOPICS.map((topic) => ({ topic, numPartitions: 1, replicationFactor: 3 }));
  await withAdmin(cluster, (admin) =>
    admin.createTopics({ topics, waitForLeaders: false, timeout: 100_000 }),
  );
  await healthyPartitions(cluster, LIMIT_MS);
  await python(cluster, PRODUCE);
  await assertOneRecordEach();
});

test('they outlast a crash of all nodes', async () => {
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) node.start();
  await assertOneRecordEach();
});

test('a new node takes over the replicas of one that is drained and removed', async () => {
  const added = await cluster.newNode('n4', cluster.extraConfig);
  added.start();
  await succeeds('cluster', 'add', 'n4', `id=${added.id}`, ...added.addresses());
  await succeeds('cluster', 'drain', 'n3', '--wait');
  const [removed] = cluster.nodes.splice(2, 1);
  try {
    await until('the files of n3 are gone', () => foldersOf(removed).length === 0, LIMIT_MS, 500);
    await cluster.cli('cluster', 'remove', 'n3');
  } finally {
    await removed.kill();
  }
  assert.equal(foldersOf(added).length, TOPICS.length);
  await assertOneRecordEach();
  await succeeds('log', 'verify');
});

test('one request deletes them, with their files and metrics', async () => {
  await withAdmin(cluster, (admin) => admin.deleteTopics({ topics: TOPICS, timeout: 100_000 }));
  await until('no replica is left', () => replicas() === 0, LIMIT_MS, 500);
  assert.deepEqual(await healthyPartitions(cluster), []);
  for (const node of cluster.nodes)
    assert.doesNotMatch(await (await node.get('/metrics')).text(), /topic-\d/);
});
