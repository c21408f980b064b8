// Packaged clients, on a site with all roles.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { withAdmin } from '../kafka/created_topics.mjs';
import { patientKafkajs } from '../kafka/group_clients.mjs';
import { until } from '../lib/cluster.mjs';
import { kcat, startKafka } from '../lib/kafka.mjs';
import {
  Client,
  createTopic,
  ERROR,
  KIP_890,
  ONE_EPOCH,
  Producer,
  untilTransactions,
} from './client.mjs';
import { commitAbortAndFence } from './librdkafka.mjs';

let cluster, client;

before(async () => {
  cluster = await startKafka();
  client = new Client(cluster);
  await untilTransactions(cluster);
});
after(() => cluster?.stop());

test('librdkafka commits, aborts and is fenced', () => commitAbortAndFence(cluster));

test('KafkaJS writes records and offsets, and reads the committed ones', async (t) => {
  const topic = await createTopic(cluster, 'js');
  const kafka = patientKafkajs(cluster, 20);
  const producer = kafka.producer({
    transactionalId: 'js',
    idempotent: true,
    maxInFlightRequests: 1,
  });
  const consumer = kafka.consumer({ groupId: 'reader', maxWaitTimeInMs: 100 });
  t.after(() => Promise.all([producer.disconnect(), consumer.disconnect()]));
  await producer.connect();
  for (const [i, end] of ['commit', 'abort', 'commit', 'abort'].entries()) {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [{ value: `${i}` }] });
    const topics = [{ topic, partitions: [{ partition: 0, offset: `${i}` }] }];
    await transaction.sendOffsets({ consumerGroupId: 'js', topics });
    await transaction[end]();
  }
  assert.equal(await client.stableOffset('js', topic), 2);
  await kcat(cluster, ['-P', '-t', topic], 'last');
  const read = [];
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: ({ message }) => read.push(`${message.value}`) });
  await until('the last record', () => read.includes('last'));
  assert.deepEqual(read, ['0', '2', 'last']);
});

test('KafkaJS skips aborted transactions that overlap, from any offset', async (t) => {
  const topic = await createTopic(cluster, 'overlaps');
  const writers = {};
  for (const id of 'abc') writers[id] = await Producer.start(client, id, KIP_890);
  for (const id of 'abccba') await writers[id].write(topic, 0, 'aborted');
  for (const id of 'bca') await writers[id].abort();
  await client.settled(topic);
  await kcat(cluster, ['-P', '-t', topic], 'last');
  assert.deepEqual(await client.settled(topic), ['last']);
  const consumer = patientKafkajs(cluster, 20).consumer({ groupId: topic, maxWaitTimeInMs: 100 });
  t.after(() => consumer.disconnect());
  const read = [];
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: ({ message }) => read.push(`${message.value}`) });
  for (let offset = 0; offset < 6; offset++) {
    if (offset > 0) consumer.seek({ topic, partition: 0, offset: `${offset}` });
    await until('the last record', () => read.includes('last'));
    assert.deepEqual(read.splice(0), ['last']);
  }
});

test("a user needs a rule for its id, from Weir's command or from CreateAcls", async () => {
  const topic = await createTopic(cluster, 'shop');
  const password = (await cluster.cli('access', 'add', 'shop')).trim();
  const login = [
    'security.protocol=SASL_PLAINTEXT',
    'sasl.mechanism=SCRAM-SHA-512',
    'sasl.username=shop',
    `sasl.password=${password}`,
  ].flatMap((setting) => ['-X', setting]);
  const writeAs = (id) =>
    kcat(cluster, ['-P', '-t', topic, ...login, '-X', `transactional.id=${id}`], id);
  await cluster.cli(
    'access',
    'allow',
    'shop',
    'write',
    '--topic',
    topic,
    '--transactional-id',
    'shop-*',
  );
  await writeAs('shop-1');
  await assert.rejects(writeAs('other'), /no right to this transactional id/);
  const [TRANSACTIONAL_ID, LITERAL, WRITE, ALLOW] = [5, 3, 4, 3];
  const rule = {
    resourceType: TRANSACTIONAL_ID,
    resourceName: 'other',
    resourcePatternType: LITERAL,
    principal: 'User:shop',
    host: '*',
    operation: WRITE,
    permissionType: ALLOW,
  };
  await withAdmin(cluster, (admin) => admin.createAcls({ acl: [rule] }));
  await until('the rule', () => writeAs('other').then(() => true));
  assert.deepEqual(await client.settled(topic), ['other', 'shop-1']);
});

test("Weir's own topics take no part", async () => {
  const producer = await Producer.start(client, 'own', ONE_EPOCH);
  const own = ['ledger', 'groups'].map((name) => ({ name, partitions: [0] }));
  assert.deepEqual(await producer.tryAdd(...own), [ERROR.topicRight, ERROR.unknownTopic]);
  producer.versions = KIP_890;
  assert.equal(
    await producer.tryProduce(await producer.request('ledger', 0, ['x'])),
    ERROR.topicRight,
  );
  assert.equal((await producer.describe()).transaction_state, 'Empty');
});

test('KafkaJS commits on its old connections after its coordinator has stopped', async (t) => {
  const topic = await createTopic(cluster, 'restart', 6);
  const options = { transactionalId: topic, idempotent: true, maxInFlightRequests: 1 };
  const producer = patientKafkajs(cluster, 20).producer(options);
  t.after(() => producer.disconnect());
  await producer.connect();
  const transaction = await producer.transaction();
  const values = [...'abcdef'];
  const messages = values.map((value, partition) => ({ value, partition }));
  await transaction.send({ topic, messages });
  const observer = new Producer(client, topic);
  await client.nodeOf(await observer.coordinator()).kill('SIGTERM');
  assert.equal((await observer.describe()).transaction_state, 'Ongoing');
  await transaction.commit();
  assert.deepEqual(await client.settled(topic, 6), values);
});
