// Topics are administered with three of Kafka's clients, with hand-made requests that these lack,
// and with `weir topic`. A broker learns of a change a moment after the controller has made it, so
// the tests wait for what they read.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import Decoder from 'kafkajs/src/protocol/decoder.js';
import { Child } from '../lib/child.mjs';
import { until, weir } from '../lib/cluster.mjs';
import {
  int16,
  int32,
  kafkajs,
  python,
  rawConnection,
  requestFrame,
  startKafka,
  string,
} from '../lib/kafka.mjs';

const PATIENCE_MS = 120_000;
const API = { createTopics: 19, deleteTopics: 20, logDirs: 35, incrementalAlterConfigs: 44 };
const [TOPIC, BROKER, CLIENT_METRICS] = [2, 4, 16];
const [GIVEN, DEFAULT] = [1, 5];
const [SET, RESET, APPEND, SUBTRACT] = [0, 1, 2, 3];

let cluster, admin;

before(async () => {
  const lines = ['log.shards = 2', 'log.topic = fixed partitions=1', 'kafka.events = no'];
  cluster = await startKafka(lines, { shards: 2 });
  admin = kafkajs(cluster, { connectionTimeout: PATIENCE_MS, requestTimeout: PATIENCE_MS }).admin();
  await admin.connect();
});
after(async () => {
  await admin?.disconnect();
  await cluster?.stop();
});

async function becomes(what, read, expected) {
  await until(what, async () => {
    const value = await read();
    if (!isDeepStrictEqual(value, expected)) throw new Error(JSON.stringify(value));
    return true;
  });
}

async function command(args, input = '') {
  const options = ['--config', cluster.nodes[0].config, '--timeout', String(PATIENCE_MS)];
  const child = new Child(weir, [...args, ...options], { stdio: 'pipe' });
  child.stdin.on('error', () => {}).end(input);
  return { code: (await child.ended).code, out: child.out, err: child.err };
}

const topicCommand = (args) => command(['topic', ...args]);
const describe = async (name) => JSON.parse((await topicCommand(['describe', name, '--json'])).out);
const settingsOf = async (name) => (await describe(name)).settings;
const isListed = async (name) =>
  JSON.parse((await topicCommand(['list', '--json'])).out).some(({ topic }) => topic === name);
const create = (topic, more = {}) =>
  admin.createTopics({ topics: [{ topic, ...more }], timeout: PATIENCE_MS, waitForLeaders: false });
const partitionsOf = async (name) => {
  const { topics } = await admin.fetchTopicMetadata({ topics: [name] });
  return topics[0].partitions.sort((a, b) => a.partitionId - b.partitionId);
};

// --- Hand-made requests ---

const byte = (value) => Buffer.from([value]);
const array = (items) => Buffer.concat([int32(items.length), ...items.flat()]);
const compactString = (text) => Buffer.concat([byte(text.length + 1), Buffer.from(text)]);
const NO_TAGS = byte(0);

/** Returns a decoder behind the correlation id. */
async function ask(port, key, version, ...body) {
  const socket = await rawConnection({ ports: { kafka: port } });
  socket.write(requestFrame(key, version, 1, ...body));
  const frame = await socket.next();
  socket.destroy();
  return new Decoder(frame.subarray(4));
}
const anyPort = () => cluster.nodes[1].ports.kafka;

/** Returns the error code. Each change is [name, operation, value]. */
async function alterIncrementally(topic, ...changes) {
  const configs = changes.map(([name, operation, value]) => [
    string(name),
    byte(operation),
    value === undefined ? int16(-1) : string(value),
  ]);
  const resources = array([[byte(TOPIC), string(topic), array(configs)]]);
  const reply = await ask(anyPort(), API.incrementalAlterConfigs, 0, resources, byte(0));
  reply.forward(8);
  return reply.readInt16();
}

// --- Kafka's clients ---

test('librdkafka creates, enlarges, configures and deletes topics, or is refused', async () => {
  const output = await python(
    cluster,
    `
import json
from confluent_kafka import KafkaException
from confluent_kafka.admin import AdminClient, ConfigResource, NewPartitions, NewTopic

admin = AdminClient({'bootstrap.servers': BOOTSTRAP, 'socket.timeout.ms': ${PATIENCE_MS}})
patient = {'operation_timeout': 100}

def outcome(future):
    try:
        future.result()
        return 'done'
    except KafkaException as e:
        return e.args[0].name()

def outcomes(futures):
    return {getattr(key, 'name', key): outcome(f) for key, f in futures.items()}

def configure(name, settings, kind='topic', **options):
    resource = ConfigResource(kind, name, set_config=settings)
    return outcomes(admin.alter_configs([resource], **options))[name]

def enlarge(name, count):
    return outcomes(admin.create_partitions([NewPartitions(name, count)], **patient))[name]

print(json.dumps({
    'created': outcomes(admin.create_topics([
        NewTopic('orders', 2, 3, config={'retention.ms': '60000', 'segment.bytes': '52428800'}),
        NewTopic('brief', 1, 1),
        NewTopic('a b', 1, 1),
        NewTopic('huge', 5000, 1),
        NewTopic('wide', 1, 4),
        NewTopic('odd', 1, 1, config={'retention.ms': 'soon'}),
        NewTopic('fixed', 1, 1),
        NewTopic('weir.mine', 1, 1),
    ], **patient)),
    'checked': outcomes(admin.create_topics([NewTopic('dry', 1, 1)], validate_only=True)),
    'enlarged': [enlarge('orders', 3), enlarge('orders', 2), enlarge('dry', 2), enlarge('chat', 9)],
    'configured': [
        configure('orders', {'cleanup.policy': 'compact'}),
        configure('orders', {'retention.bytes': '1'}, validate_only=True),
        configure('orders', {'no.such.setting': '1'}),
        configure('fixed', {'retention.ms': '1'}),
        configure('ledger', {'retention.ms': '1'}),
        configure('16', {'log.retention.ms': '1'}, 'broker'),
    ],
    'deleted': outcomes(admin.delete_topics(['brief', 'dry', 'fixed', 'chat', 'meta'], **patient)),
}))`,
  );
  assert.deepEqual(JSON.parse(output), {
    created: {
      orders: 'done',
      brief: 'done',
      'a b': 'TOPIC_EXCEPTION',
      huge: 'INVALID_PARTITIONS',
      wide: 'INVALID_REPLICATION_FACTOR',
      odd: 'INVALID_CONFIG',
      fixed: 'TOPIC_ALREADY_EXISTS',
      'weir.mine': 'TOPIC_AUTHORIZATION_FAILED',
    },
    checked: { dry: 'done' },
    enlarged: ['done', 'INVALID_PARTITIONS', 'UNKNOWN_TOPIC_OR_PART', 'TOPIC_AUTHORIZATION_FAILED'],
    configured: [
      'done',
      'done',
      'INVALID_CONFIG',
      'POLICY_VIOLATION',
      'TOPIC_AUTHORIZATION_FAILED',
      'INVALID_REQUEST',
    ],
    deleted: {
      brief: 'done',
      dry: 'UNKNOWN_TOPIC_OR_PART',
      fixed: 'POLICY_VIOLATION',
      chat: 'TOPIC_AUTHORIZATION_FAILED',
      meta: 'TOPIC_AUTHORIZATION_FAILED',
    },
  });
  await becomes('the settings', () => settingsOf('orders'), { 'cleanup.policy': 'compact' });
  await becomes('the deletion', () => isListed('brief'), false);
  assert.equal((await describe('orders')).partitions, 3);
});

test('kafka-python creates, enlarges, configures, describes and deletes topics', async () => {
  const output = await python(
    cluster,
    `
import time
from kafka.admin import ConfigResource, KafkaAdminClient, NewPartitions, NewTopic

admin = KafkaAdminClient(bootstrap_servers=BOOTSTRAP, request_timeout_ms=${PATIENCE_MS},
                         api_version_auto_timeout_ms=${PATIENCE_MS})

def settings():
    [response] = admin.describe_configs([ConfigResource('topic', 'visits')])
    return {entry[0]: entry[1] for entry in response.resources[0][4]}

admin.create_topics([NewTopic('visits', 1, 3), NewTopic('passing', 1, 3)])
admin.create_partitions({'visits': NewPartitions(2)})
admin.delete_topics(['passing'])
admin.alter_configs([ConfigResource('topic', 'visits', {'retention.ms': '5000'})])
while settings().get('retention.ms') != '5000':
    time.sleep(0.05)
print('configured')`,
  );
  assert.equal(output, 'configured\n');
  await becomes('the settings', () => settingsOf('visits'), { 'retention.ms': '5000' });
  assert.equal((await describe('visits')).partitions, 2);
  assert.equal(await isListed('passing'), false);
});

test('kafkajs creates, enlarges, configures and deletes a topic', async () => {
  assert.equal(await create('clicks'), true);
  assert.equal(await create('clicks'), false);
  const topicPartitions = [{ topic: 'clicks', count: 2 }];
  await admin.createPartitions({ topicPartitions, timeout: PATIENCE_MS });
  const configEntries = [{ name: 'message.timestamp.type', value: 'LogAppendTime' }];
  await admin.alterConfigs({ resources: [{ type: TOPIC, name: 'clicks', configEntries }] });
  const expected = { 'message.timestamp.type': 'LogAppendTime' };
  await becomes('the settings', () => settingsOf('clicks'), expected);
  assert.equal((await describe('clicks')).partitions, 2);
  await admin.deleteTopics({ topics: ['clicks'], timeout: PATIENCE_MS });
  await becomes('the deletion', () => isListed('clicks'), false);
});

test('a manual assignment decides the order of the replicas', async () => {
  const assigned = (...lists) => ({
    replicaAssignment: lists.map((replicas, partition) => ({ partition, replicas })),
  });
  await create('placed', assigned([48, 32, 16], [33, 17, 49]));
  const topicPartitions = [{ topic: 'placed', count: 3, assignments: [[16, 48]] }];
  await admin.createPartitions({ topicPartitions, timeout: PATIENCE_MS });
  const nodes = async () => (await describe('placed')).placements.map((p) => p.replicas.join());
  await becomes('the replicas', nodes, ['n3,n2,n1', 'n2,n1,n3', 'n1,n3,n2']);
  for (const lists of [[[16, 99]], [[16, 17]], [[16], [16, 32]], [[-1]]]) {
    const isRefused = ({ errors }) => errors[0].type === 'INVALID_REPLICA_ASSIGNMENT';
    await assert.rejects(create('misplaced', assigned(...lists)), isRefused);
  }
});

// --- Settings ---

async function configs(type, name, configNames) {
  const resources = [{ type, name, configNames }];
  const answer = await admin.describeConfigs({ resources, includeSynonyms: true });
  return Object.fromEntries(answer.resources[0].configEntries.map((e) => [e.configName, e]));
}

test('DescribeConfigs includes the defaults, and tells them from given values', async () => {
  await create('state', { configEntries: [{ name: 'cleanup.policy', value: 'compact' }] });
  const all = await until('the topic', () => configs(TOPIC, 'state'));
  const brief = (name) => [all[name].configValue, all[name].configSource];
  assert.deepEqual(brief('cleanup.policy'), ['compact', GIVEN]);
  assert.deepEqual(brief('retention.ms'), ['604800000', DEFAULT]);
  assert.match(brief('max.message.bytes').join(), new RegExp(`^10\\d{5},${DEFAULT}$`));
  assert.deepEqual(brief('message.timestamp.type'), ['CreateTime', DEFAULT]);
  assert.equal(all['min.insync.replicas'].configSource, DEFAULT, 'kafka-topics.sh reads it');
  const synonyms = all['cleanup.policy'].configSynonyms.map((s) => s.configValue);
  assert.deepEqual(synonyms, ['compact', 'delete']);
  const some = await configs(TOPIC, 'chat', ['retention.ms', 'no.such.setting']);
  assert.deepEqual(Object.keys(some), ['retention.ms']);
  assert.equal(some['retention.ms'].readOnly, true);
  await assert.rejects(configs(TOPIC, 'nowhere'), { type: 'UNKNOWN_TOPIC_OR_PARTITION' });
  await assert.rejects(configs(TOPIC, 'private'), { type: 'TOPIC_AUTHORIZATION_FAILED' });
});

test('a broker describes the settings that kafka-ui reads', async () => {
  const all = await until('the broker', () => configs(BROKER, '33'));
  const names = ['broker.rack', 'inter.broker.protocol.version', 'delete.topic.enable'];
  const values = names.map((name) => all[name].configValue);
  assert.deepEqual(values, ['n2', '2.8', 'true']);
});

test('IncrementalAlterConfigs changes single settings, or none if one is invalid', async () => {
  await create('tuned', { configEntries: [{ name: 'retention.ms', value: '1000' }] });
  const alter = (...changes) => alterIncrementally('tuned', ...changes);
  assert.equal(await alter(['cleanup.policy', APPEND, 'compact'], ['segment.ms', SET, '9']), 0);
  await becomes('the additions', () => settingsOf('tuned'), {
    'cleanup.policy': 'delete,compact',
    'retention.ms': '1000',
    'segment.ms': '9',
  });
  assert.equal(await alter(['segment.ms', SET, '7'], ['retention.ms', SET, 'long']), 40);
  assert.equal(await alter(['segment.ms', SET]), 42);
  assert.equal(await alter(['segment.ms', 9, '1']), 42);
  assert.equal(await alter(['cleanup.policy', SUBTRACT, 'delete'], ['retention.ms', RESET]), 0);
  const expected = { 'cleanup.policy': 'compact', 'segment.ms': '9' };
  await becomes('the removals', () => settingsOf('tuned'), expected);
});

// --- The versions of the Java client ---

test('a change of the settings of client metrics is refused with the reason', async () => {
  const resources = array([[byte(CLIENT_METRICS), string('readers'), array([])]]);
  const reply = await ask(anyPort(), API.incrementalAlterConfigs, 0, resources, byte(0));
  reply.forward(8);
  assert.equal(reply.readInt16(), 42);
  assert.match(reply.readString(), /only topics, brokers and groups/);
});

test('CreateTopics 7 returns the id and settings, and DeleteTopics 6 takes the id', async () => {
  const topic = [compactString('byid'), int32(-1), int16(-1), byte(1), byte(1), NO_TAGS];
  const body = [NO_TAGS, byte(2), ...topic, int32(PATIENCE_MS), byte(0), NO_TAGS];
  const created = await ask(anyPort(), API.createTopics, 7, ...body);
  created.forward(6);
  assert.equal(created.readUVarIntString(), 'byid');
  const id = created.readBytes(16);
  assert.equal(created.readInt16(), 0);
  created.readUVarIntString();
  assert.deepEqual([created.readInt32(), created.readInt16()], [1, 3]);
  assert.ok(created.readUVarInt() > 20);
  const firstSetting = [created.readUVarIntString(), created.readUVarIntString()];
  assert.deepEqual(firstSetting, ['cleanup.policy', 'delete']);
  await becomes('the id', async () => (await describe('byid')).id, id.toString('hex'));

  const deleteById = async () => {
    const request = [NO_TAGS, byte(2), byte(0), id, NO_TAGS, int32(PATIENCE_MS), NO_TAGS];
    const reply = await ask(anyPort(), API.deleteTopics, 6, ...request);
    reply.forward(6);
    return [reply.readUVarIntString(), reply.readBytes(16), reply.readInt16()];
  };
  assert.deepEqual(await deleteById(), ['byid', id, 0]);
  assert.deepEqual(await deleteById(), [null, id, 100]);
});

// --- Records and replicas ---

test('DeleteRecords moves the start of a partition for both kinds of clients', async () => {
  await create('queue');
  await until('the topic', () => describe('queue'));
  assert.equal((await command(['log', 'produce', 'queue'], 'a\nb\nc\n')).code, 0);
  const outcome = async (topic, offset) => {
    await partitionsOf(topic); // kafkajs looks for the leader in its cache
    const deletion = admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset }] });
    return deletion.then(
      () => 'done',
      (e) => (e.cause ?? e).partitions?.[0].error.type ?? e.message,
    );
  };
  const start = async () => (await admin.fetchTopicOffsets('queue'))[0].low;
  await becomes('the deletion', () => outcome('queue', '2'), 'done');
  await becomes('the start', start, '2');
  await becomes('the records', () => cluster.cli('log', 'consume', 'queue'), 'c\n');
  await becomes('an earlier offset', () => outcome('queue', '1'), 'done');
  await becomes('a refusal past the end', () => outcome('queue', '4'), 'OFFSET_OUT_OF_RANGE');
  await becomes('a refusal for compaction', () => outcome('state', '0'), 'POLICY_VIOLATION');
  await becomes('a refusal for chat', () => outcome('chat', '0'), 'TOPIC_AUTHORIZATION_FAILED');
  await becomes('the same start', start, '2');
  await becomes('the deletion of all', () => outcome('queue', '-1'), 'done');
  await becomes('the last start', start, '3');
});

/** The sizes of a broker's replicas, by topic and partition. */
async function logDir(port) {
  const reply = await ask(port, API.logDirs, 0, int32(-1));
  reply.forward(4);
  assert.deepEqual([reply.readInt32(), reply.readInt16()], [1, 0]);
  assert.match(reply.readString(), /\/data\/log$/);
  const readPartition = (topic) => {
    const entry = [`${topic}-${reply.readInt32()}`, Number(reply.readInt64())];
    reply.forward(9);
    return entry;
  };
  const readTopic = () => {
    const topic = reply.readString();
    return reply.readArray(() => readPartition(topic));
  };
  return new Map(reply.readArray(readTopic).flat());
}

test('DescribeLogDirs has each visible replica at one broker, with its size', async () => {
  const record = `${'x'.repeat(50_000)}\n`;
  assert.equal((await command(['log', 'produce', 'fixed'], record)).code, 0);
  const brokers = await until('six brokers', async () => {
    const listed = (await admin.describeCluster()).brokers;
    return listed.length === 6 && listed;
  });
  const dirs = () => Promise.all(brokers.map(({ port }) => logDir(port)));
  const isLarge = (dir) => dir.get('fixed-0') > record.length;
  await becomes('three replicas', async () => (await dirs()).filter(isLarge).length, 3);
  const names = (await dirs()).flatMap((dir) => [...dir.keys()]);
  assert.equal(names.filter((name) => name === 'chat-1').length, 3);
  assert.doesNotMatch(names.join(), /meta|private|accounts|groups|snapshots/);
});

test('ListPartitionReassignments is empty while no replica moves', async () => {
  assert.deepEqual(await admin.listPartitionReassignments({}), { topics: [] });
  const topics = ['orders', 'nowhere'].map((topic) => ({ topic, partitions: [0, 7] }));
  assert.deepEqual(await admin.listPartitionReassignments({ topics }), { topics: [] });
});

test('AlterPartitionReassignments reorders replicas, but only of created topics', async () => {
  const partitionAssignment = [{ partition: 1, replicas: [48, 16, 32] }];
  const reassign = (topic) =>
    admin.alterPartitionReassignments({
      topics: [{ topic, partitionAssignment }],
      timeout: PATIENCE_MS,
    });
  await reassign('placed');
  const nodes = async () => (await describe('placed')).placements.map((p) => p.replicas.join());
  await becomes('the replicas', nodes, ['n3,n2,n1', 'n3,n1,n2', 'n1,n3,n2']);
  await assert.rejects(reassign('chat'), ({ errors }) => errors[0].code === 29);
});

test('a rule that denies applies to a client without a log-in, by its address', async () => {
  await create('closed');
  const sees = async () => (await admin.listTopics()).includes('closed');
  const rule = ['ANONYMOUS', 'all', '--topic', 'closed', '--host', '127.0.0.1'];
  await becomes('the topic', sees, true);
  assert.equal((await command(['access', 'deny', ...rule])).code, 0);
  await becomes('no topic', sees, false);
  assert.equal((await command(['access', 'revoke', ...rule])).code, 0);
  await becomes('the topic again', sees, true);
});

// --- weir topic ---

test('weir topic names the cause of a refusal, and changes nothing then', async () => {
  const refusals = [
    [['create', 'orders'], 1, /'orders' already exists/],
    [['create', 'ordérs'], 1, /only ASCII letters/],
    [['create', 'new', '--set', 'retention.ms'], 2, /--set takes NAME=VALUE/],
    [['create', 'new', '--set', 'retention=1'], 1, /Unknown topic setting retention/],
    [['configure', 'orders'], 2, /nothing to change/],
    [['configure', 'orders', '--partitions', '9', '--set', 'segment.ms=x'], 1, /segment\.ms/],
    [['configure', 'orders', '--partitions', '2', '--set', 'segment.ms=5'], 1, /can only grow/],
    [['configure', 'fixed', '--set', 'retention.ms=1'], 1, /log\.topic line/],
    [['delete', 'chat', '--yes'], 1, /Weir's own topics/],
    [['delete', 'orders'], 1, /not confirmed/],
    [['describe', 'nowhere'], 1, /no such topic/],
  ];
  for (const [args, status, message] of refusals) {
    const { code, err } = await topicCommand(args);
    assert.match(err, message);
    assert.equal(code, status, err);
  }
  assert.match((await topicCommand(['create', 'new', '--check'])).out, /^new can be created: /);
  assert.equal(await isListed('new'), false);
  const { partitions, settings } = await describe('orders');
  assert.deepEqual([partitions, settings], [3, { 'cleanup.policy': 'compact' }]);
});
