// The settings and limits of groups, and what the newest versions of requests add.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Backup } from '../lib/backup.mjs';
import { until } from '../lib/cluster.mjs';
import { Backup as Restorable } from '../lib/restore.mjs';
import {
  Client,
  createTopic,
  GROUP,
  KIP_890,
  Producer,
  startLog,
  untilTransactions,
} from '../transactions/client.mjs';

const [SESSION, HEARTBEAT] = ['consumer.session.timeout.ms', 'consumer.heartbeat.interval.ms'];
const RESOURCE = { topic: 2, group: 32 };
const SOURCE = { default: 5, group: 8 };
const ERROR = { metadata: 12, session: 26, right: 30, config: 40, full: 81, topicId: 100 };
const HOUR_MS = 3_600_000;
const DEFAULTS = [
  [90_000, SOURCE.default],
  [4000, SOURCE.default],
];

let cluster;
let client;

before(async () => {
  cluster = await startLog(
    [
      'backup.interval_ms = 1000',
      'kafka.group_session_ms = 90000',
      'kafka.group_heartbeat_ms = 4000',
      `kafka.group_session_ms_max = ${HOUR_MS}`,
      'kafka.group_members_max = 2',
      'kafka.offset_metadata_bytes_max = 30000',
    ],
    { shards: 2 },
  );
  client = new Client(cluster);
  await untilTransactions(cluster);
  await createTopic(cluster, 'orders');
});

after(() => cluster?.stop());

const anywhere = (...request) => client.call(() => client.anyBroker(), ...request);
const atGroup = (group, api, version, body, pick) =>
  client.call(
    () => client.coordinator(GROUP, group),
    api,
    version,
    { group_id: group, ...body },
    pick,
  );

/** The value null deletes a setting. */
function resource(resource_name, settings, resource_type = RESOURCE.group) {
  const configs = Object.entries(settings).map(([name, value]) => ({
    name,
    value: value?.toString(),
    config_operation: value === null ? 1 : 0,
  }));
  return { resource_type, resource_name, configs };
}

async function alter(group, settings, { api = 'IncrementalAlterConfigs', ...options } = {}) {
  const body = { resources: [resource(group, settings)], ...options };
  return (await anywhere(api, 1, body, (r) => r.responses[0])).error_code;
}

async function settingsOf(group, node = cluster.nodes[2]) {
  const body = { resources: [resource(group, {})] };
  const [result] = (await client.once(node.ports.kafka, 'DescribeConfigs', 4, body)).results;
  return result.error_code || result.configs.map((c) => [Number(c.value), c.config_source]);
}

async function groupsWithSettings() {
  const response = await anywhere('ListConfigResources', 1, {
    resource_types: Buffer.of(RESOURCE.group),
  });
  return response.config_resources.map((r) => r.resource_name);
}

const joinManaged = (group, member_id) =>
  atGroup(group, 'ConsumerGroupHeartbeat', 1, {
    member_id,
    rebalance_timeout_ms: HOUR_MS,
    subscribed_topic_names: ['orders'],
    topic_partitions: [],
  });
const joinStatic = (group, version, session_timeout_ms = HOUR_MS) =>
  atGroup(group, 'JoinGroup', version, {
    session_timeout_ms,
    group_instance_id: 'pod',
    protocol_type: 'any',
    protocols: [{ name: 'range' }],
  });
const describe = (group) =>
  atGroup(group, 'DescribeGroups', 5, { groups: [group] }, (r) => r.groups[0]);

async function commit(group, version, topic, partition) {
  const body = { topics: [{ ...topic, partitions: [partition] }] };
  return (await atGroup(group, 'OffsetCommit', version, body, (r) => r.topics[0].partitions[0]))
    .error_code;
}

// A topic with this name would have an alias.
test("a group's settings are changed, replaced, listed and deleted", async () => {
  assert.equal(await alter('meta', { [SESSION]: 60_000 }, { validate_only: true }), 0);
  assert.deepEqual(await settingsOf('meta'), DEFAULTS);
  assert.equal(await alter('meta', { [SESSION]: HOUR_MS }), 0);
  assert.equal(await alter('meta', { [HEARTBEAT]: 100_000 }), 0);
  assert.deepEqual(await settingsOf('meta'), [
    [HOUR_MS, SOURCE.group],
    [100_000, SOURCE.group],
  ]);
  assert.deepEqual(await groupsWithSettings(), ['meta']);
  assert.equal(await alter('meta', { [HEARTBEAT]: 700 }, { api: 'AlterConfigs' }), 0);
  assert.deepEqual(await settingsOf('meta'), [DEFAULTS[0], [700, SOURCE.group]]);
  await until(
    'the interval',
    async () => (await joinManaged('meta', 'a')).heartbeat_interval_ms === 700,
  );
  assert.equal(await alter('meta', { [HEARTBEAT]: null }), 0);
  assert.deepEqual(await groupsWithSettings(), []);
});

test('an invalid or forbidden setting fails only its own resource', async () => {
  await cluster.cli(
    'access',
    'deny',
    'ANONYMOUS',
    'alter-configs,describe-configs',
    '--group',
    'secret',
  );
  const invalid = ['', '60s', -1, 4000, HOUR_MS + 1].map((value) => ({ [SESSION]: value }));
  invalid.push({ [SESSION]: 60_000, 'share.session.timeout.ms': 60_000 });
  const resources = [
    resource('orders', { [SESSION]: 60_000 }),
    resource('orders', { 'retention.ms': HOUR_MS }, RESOURCE.topic),
    resource('secret', { [SESSION]: 60_000 }),
    ...invalid.map((settings) => resource('wrong', settings)),
  ];
  const { responses } = await anywhere('IncrementalAlterConfigs', 1, { resources });
  assert.deepEqual(
    responses.map((r) => r.error_code),
    [0, 0, ERROR.right, ...invalid.map(() => ERROR.config)],
  );
  assert.deepEqual(await groupsWithSettings(), ['orders']);
  assert.equal(await settingsOf('secret'), ERROR.right);
});

test("a silent member is removed after its group's own session", async () => {
  assert.equal((await joinManaged('patient', 'a')).heartbeat_interval_ms, 4000);
  assert.equal(await alter('hasty', { [SESSION]: 500, [HEARTBEAT]: 100 }), 0);
  await until(
    'the interval',
    async () => (await joinManaged('hasty', 'a')).heartbeat_interval_ms === 100,
  );
  await until('the removal', async () => (await describe('hasty')).members.length === 0);
  assert.equal((await describe('patient')).members.length, 1);
});

test('options set the limits of sessions, members and metadata', async () => {
  assert.equal((await joinStatic('long', 9, HOUR_MS + 1)).error_code, ERROR.session);
  assert.equal((await joinStatic('long', 9)).error_code, 0);
  for (const [member, error] of Object.entries({ a: 0, b: 0, c: ERROR.full })) {
    assert.equal((await joinManaged('pair', member)).error_code, error);
  }
  const withMetadata = (n) =>
    commit(
      'notes',
      9,
      { name: 'orders' },
      { committed_offset: n, committed_metadata: 'x'.repeat(n) },
    );
  assert.equal(await withMetadata(30_000), 0);
  assert.equal(await withMetadata(30_001), ERROR.metadata);
  assert.deepEqual(await client.committed('notes', 'orders'), [0, 30_000]);
});

test('JoinGroup 9 tells a restarted static leader that it leads, and must not assign', async () => {
  const first = await joinStatic('static', 9);
  assert.equal(first.skip_assignment, false);
  await atGroup('static', 'SyncGroup', 5, {
    ...first,
    assignments: [{ ...first, assignment: 'all' }],
  });
  const older = await joinStatic('static', 8);
  assert.deepEqual([older.leader, older.members], [first.member_id, []]);
  const next = await joinStatic('static', 9);
  assert.deepEqual(
    [next.leader, next.skip_assignment, next.members.length, next.generation_id],
    [next.member_id, true, 1, first.generation_id],
  );
  assert.equal(String((await atGroup('static', 'SyncGroup', 5, next)).assignment), 'all');
});

test('OffsetCommit 10 does not commit for a new topic with the same name', async () => {
  const create = async () => {
    const body = { topics: [{ name: 'again', num_partitions: 1, replication_factor: -1 }] };
    const { topic_id } = await anywhere('CreateTopics', 7, body, (r) => r.topics[0]);
    await until(
      'a commit',
      async () => (await commit('ids', 10, { topic_id }, { committed_offset: 1 })) === 0,
    );
    return { topic_id };
  };
  const former = await create();
  await anywhere('DeleteTopics', 5, { topic_names: ['again'] });
  await create();
  assert.equal(await commit('ids', 10, former, { committed_offset: 900 }), ERROR.topicId);
  assert.deepEqual(await client.committed('ids', 'again'), [0, 1]);
});

test('ListOffsets 11 reports that all records are local', async () => {
  for (const [timestamp, offset] of [
    [-4, 0n],
    [-5, -1n],
    [-6, -1n],
  ]) {
    const body = { topics: [{ name: 'orders', partitions: [{ timestamp }] }] };
    const result = await client.call(
      () => client.leader('orders'),
      'ListOffsets',
      11,
      body,
      (r) => r.topics[0].partitions[0],
    );
    assert.deepEqual([result.error_code, result.offset], [0, offset]);
  }
});

test('a group that has only pending offsets is listed, and they can be deleted', async () => {
  const producer = await Producer.start(client, 'pending', KIP_890);
  for (const group of ['whole', 'part', 'kept']) await producer.offset(group, 'orders', 7);
  assert.equal((await describe('whole')).group_state, 'Empty');
  const { groups } = await atGroup('whole', 'ListGroups', 5);
  assert.equal(groups.filter((g) => g.group_id === 'whole').length, 1);
  const deleted = await atGroup(
    'whole',
    'DeleteGroups',
    2,
    { groups_names: ['whole'] },
    (r) => r.results[0],
  );
  assert.equal(deleted.error_code, 0);
  const topics = [{ name: 'orders', partitions: [{ partition_index: 0 }] }];
  assert.equal((await atGroup('part', 'OffsetDelete', 0, { topics })).error_code, 0);
  await producer.commit();
  for (const [group, offset] of Object.entries({ kept: 7, whole: -1, part: -1 })) {
    assert.equal(await client.stableOffset(group, 'orders'), offset, group);
  }
  assert.equal((await describe('whole')).group_state, 'Dead');
});

test("a group's settings are restored from a backup", async (t) => {
  assert.equal(await alter('saved', { [SESSION]: 300_000 }), 0);
  const restorable = await Restorable.make(cluster, cluster.dir);
  const backup = new Backup(cluster, restorable.target);
  const running = backup.start('run');
  t.after(() => running.kill());
  await backup.current();
  running.kill();
  await running.ended;
  const restored = await restorable.restore({
    kafka: true,
    shards: 2,
    direct: 'Kafka clients use no proxy',
    prepare: () => 'node.roles = log\nlog.shards = 2\n',
  });
  t.after(() => restored.stop());
  await until(
    'the setting',
    async () => (await settingsOf('saved', restored.nodes[0]))[0][0] === 300_000,
  );
  // The offset with the long metadata is lowered to the topic's end.
  assert.deepEqual(await new Client(restored).committed('notes', 'orders'), [0, 0]);
});

test('DescribeCluster 2 lists the brokers of a stopped node as fenced', async () => {
  const fenced = async (body) =>
    (await anywhere('DescribeCluster', 2, body)).brokers.map((b) => b.is_fenced);
  await cluster.nodes[2].kill();
  await until('four brokers', async () => (await fenced({})).length === 4);
  assert.deepEqual(await fenced({ include_fenced_brokers: true }), [
    false,
    false,
    false,
    false,
    true,
    true,
  ]);
});
