// The replicas that are in sync, as every broker lists them, and moves that clients request.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import Decoder from 'kafkajs/src/protocol/decoder.js';
import metadata from 'kafkajs/src/protocol/requests/metadata/v1/response.js';
import { until } from '../lib/cluster.mjs';
import { int32, kcat, rawConnection, requestFrame, startKafka, string } from '../lib/kafka.mjs';
import { foldersOf, LOG_ONLY, withAdmin } from './created_topics.mjs';

const API = { metadata: 3, reassign: 45 };
const RECORDS = 30;
const RECORD_BYTES = 1_500_000;
let cluster, brokers;

const nodeOf = (broker) => broker >> 4;
const nodesOf = (ids) => ids.map(nodeOf).sort().join('');
const bytes = (...values) => Buffer.from(values);

before(async () => {
  const lines = [...LOG_ONLY, 'log.shards = 2', 'log.catchup_mib_s = 16'];
  cluster = await startKafka(lines, { nodes: 4, shards: 2 });
  await withAdmin(cluster, async (admin) => {
    await until('all brokers', async () => {
      ({ brokers } = await admin.describeCluster());
      return brokers.length === 8;
    });
    const replicaAssignment = [{ partition: 0, replicas: [16, 32, 48] }];
    const configEntries = [{ name: 'max.message.bytes', value: '2000000' }];
    await admin.createTopics({
      topics: [{ topic: 'clicks', replicaAssignment, configEntries }],
      timeout: 120_000,
    });
  });
});
after(() => cluster?.stop());

async function ask({ port }, key, version, ...body) {
  const socket = await rawConnection({ ports: { kafka: port } });
  socket.write(requestFrame(key, version, 1, ...body));
  const frame = await socket.next();
  socket.destroy();
  return frame.subarray(4);
}

async function inSyncAt(broker) {
  const reply = await ask(broker, API.metadata, 1, int32(1), string('clicks'));
  return nodesOf((await metadata.decode(reply)).topicMetadata[0].partitionMetadata[0].isr);
}

async function allList(nodes, asked = brokers) {
  for (const broker of asked) {
    await until(`${nodes} at ${broker.nodeId}`, async () => (await inSyncAt(broker)) === nodes);
  }
}

/** Of the node's replica, by DescribeLogDirs. */
async function sizeAt(node) {
  const topics = [int32(1), string('clicks'), int32(1), int32(0)];
  for (const broker of brokers.filter(({ nodeId }) => nodeOf(nodeId) === node)) {
    const reply = await ask(broker, 35, 0, ...topics);
    if (reply.includes('clicks')) return Number(reply.readBigInt64BE(reply.length - 17));
  }
  return 0;
}

/** Returns the partition's error code. Without nodes, it cancels. */
async function reassign(nodes, topic = 'clicks', partition = 0, shard = 0) {
  const replicas = nodes
    ? [bytes(nodes.length + 1), ...nodes.map((id) => int32(id * 16 + shard))]
    : [bytes(0)];
  const head = [bytes(0), int32(120_000), bytes(2, topic.length + 1), Buffer.from(topic), bytes(2)];
  const reply = new Decoder(
    await ask(brokers[1], API.reassign, 0, ...head, int32(partition), ...replicas, bytes(0, 0, 0)),
  );
  reply.forward(15 + topic.length);
  return reply.readInt16();
}

async function restartThird(meanwhile) {
  const node = cluster.nodes[2];
  await allList('123');
  await node.kill('SIGTERM');
  await allList(
    '12',
    brokers.filter(({ nodeId }) => nodeOf(nodeId) !== 3),
  );
  await meanwhile(node);
  node.start();
  await until('n3 in a list', async () => {
    const answers = await Promise.allSettled(brokers.map(inSyncAt));
    return answers.some(({ value }) => value?.includes('3'));
  });
  assert.ok((await sizeAt(3)) > RECORDS * RECORD_BYTES);
  await allList('123');
}

test('no broker lists a restarted replica as in sync before it has the records', () => {
  const lines = `${randomBytes(RECORD_BYTES / 2).toString('hex')}\n`.repeat(RECORDS);
  return restartThird(() =>
    kcat(
      cluster,
      ['-P', '-t', 'clicks', '-X', 'message.max.bytes=2000000', '-X', 'enable.idempotence=true'],
      lines,
    ),
  );
});

test('nor one that returns with an empty disk', () =>
  restartThird((node) => rmSync(join(node.dir, 'data'), { recursive: true })));

test('an impossible reassignment is refused', async () => {
  assert.equal(await reassign([1, 2]), 38);
  assert.equal(await reassign([1, 2, 3, 4]), 38);
  assert.equal(await reassign([1, 2, 2]), 39);
  assert.equal(await reassign([1, 2, 9]), 39);
  assert.equal(await reassign([1, 2, 3], 'clicks', 0, 2), 39);
  assert.equal(await reassign([1, 2, -1]), 39);
  assert.equal(await reassign(null), 85);
  assert.equal(await reassign([1, 2, 3], 'clicks', 1), 3);
  assert.equal(await reassign([1, 2, 3], 'nowhere'), 3);
});

test('a new topic is not assigned to a shard that does not exist', () => {
  const topics = [{ topic: 'astray', replicaAssignment: [{ partition: 0, replicas: [18] }] }];
  return assert.rejects(
    withAdmin(cluster, (admin) => admin.createTopics({ topics, timeout: 120_000 })),
    ({ errors }) => errors[0].code === 39,
  );
});

test('a reassignment moves a replica with its records', async () => {
  assert.equal(await reassign([4, 3, 2]), 0);
  assert.equal(await reassign([4, 3, 2], 'clicks', 0, 1), 0, 'a repeat');
  await allList('234');
  assert.ok((await sizeAt(4)) > RECORDS * RECORD_BYTES);
  await until('the old folder is gone', () => foldersOf(cluster.nodes[0], 'clicks').length === 0);
  assert.equal(
    await kcat(cluster, ['-C', '-e', '-t', 'clicks', '-f', '%S,']),
    `${RECORD_BYTES},`.repeat(RECORDS),
  );
});

test('a partition can move as soon as it is created', async () => {
  const topics = [
    { topic: 'fresh', replicaAssignment: [{ partition: 0, replicas: [32, 48, 64] }] },
  ];
  await withAdmin(cluster, (admin) => admin.createTopics({ topics, timeout: 120_000 }));
  await until('the move', async () => (await reassign([1, 2, 3], 'fresh')) === 0);
  await until('its end', () => foldersOf(cluster.nodes[3], 'fresh').length === 0);
  await kcat(cluster, ['-P', '-t', 'fresh', '-X', 'enable.idempotence=true'], 'a');
  assert.equal(await kcat(cluster, ['-C', '-e', '-t', 'fresh']), 'a\n');
});
