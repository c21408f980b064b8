// Commands after Kafka's clients have stored what no real consumer would.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { int16, int32, python, rawConnection, startKafka, string } from '../lib/kafka.mjs';
import { samplesOf, total } from '../lib/metrics.mjs';
import { withAdmin } from './created_topics.mjs';
import { array, ask, commitOffsets, fetchOffsets } from './group_clients.mjs';

const [JOIN_GROUP, SYNC_GROUP, LIST_GROUPS] = [11, 14, 16];
const COMMIT_TOO_LARGE = 28;
const PARTITIONS = 150;
const range = (n) => [...Array(n).keys()];

let cluster;
let socket;

const groups = async (...args) => JSON.parse(await cluster.cli('log', 'groups', ...args, '--json'));
const commit = (group, partitions) =>
  commitOffsets(
    socket,
    group,
    'orders',
    partitions.map((partition) => ({ partition, offset: partition })),
  );

before(async () => {
  cluster = await startKafka([], { nodes: 1 });
  await cluster.cli('topic', 'create', 'orders', '--partitions', `${PARTITIONS}`);
  socket = await rawConnection(cluster.nodes[0]);
  await until('the coordinators', async () => (await ask(socket, LIST_GROUPS, 0)).int16() === 0);
});

after(async () => {
  socket?.destroy();
  await cluster?.stop();
});

test('a group shows only those assigned partitions that exist', async () => {
  const group = string('odd');
  const protocols = array([[string('range'), int32(0)]]);
  const joined = await ask(
    socket,
    JOIN_GROUP,
    0,
    group,
    int32(600_000),
    string(''),
    string('consumer'),
    protocols,
  );
  assert.equal(joined.int16(), 0);
  const generation = int32(joined.int32());
  joined.string();
  const member = string(joined.string());
  const topics = array([
    [string('x'.repeat(30_000)), array([int32(0)])],
    ...range(10_000).map((i) => [string(`unknown${i}`), array([int32(0)])]),
    [string('orders'), array(range(100_000).map(int32))],
  ]);
  const assignments = array([[member, int32(2 + topics.length), int16(0), topics]]);
  const synced = await ask(socket, SYNC_GROUP, 0, group, generation, member, assignments);
  assert.equal(synced.int16(), 0);
  const { partitions } = await groups('odd');
  assert.deepEqual(
    partitions.map((p) => p.partition),
    range(PARTITIONS),
  );
});

test('a commit may name every partition, but not one of them thousands of times', async () => {
  assert.deepEqual(new Set(await commit('wide', Array(5000).fill(0))), new Set([COMMIT_TOO_LARGE]));
  assert.deepEqual(new Set(await commit('wide', range(PARTITIONS))), new Set([0]));
  for (const named of [null, range(PARTITIONS)]) {
    const { offsets } = await fetchOffsets(socket, 'wide', 'orders', named);
    assert.deepEqual(
      offsets.map((o) => Number(o.offset)),
      range(PARTITIONS),
    );
  }
  const moved = await until('the change', () => groups('wide', '--set', 'orders/7=0'));
  assert.deepEqual(moved.partitions, [{ topic: 'orders', partition: 7, before: 7, after: 0 }]);
  assert.equal((await groups('wide', '--delete')).partitions.length, PARTITIONS);
});

test('many groups with the longest names are listed', async () => {
  const names = range(300).map((i) => `${i}`.padStart(255, 'g'));
  for (const name of names) assert.deepEqual(await commit(name, [0]), [0]);
  const listed = (await groups()).map(({ group }) => group);
  assert.deepEqual(listed.filter((name) => name.length === 255).sort(), names.sort());
  const reply = await ask(socket, LIST_GROUPS, 0);
  assert.deepEqual([reply.int16(), reply.int32()], [0, listed.length]);
});

const LONGEST_TOPIC = 't'.repeat(249);
const ODD_NAMES = ['a\nb', '\x1b[2J', '\x9b2J', '\x7f', '"} 1', '\\', '%s%n'];
const ODD_LABELS = ['a\\nb', '\\\\u001b[2J', '\\\\u009b2J', '\\\\u007f', '\\"} 1', '\\\\', '%s%n'];

async function storeExtremeTimes() {
  const anyTime = `message.timestamp.after.max.ms=${2n ** 63n - 1n}`;
  await cluster.cli('topic', 'create', LONGEST_TOPIC, '--set', anyTime);
  await python(
    cluster,
    `from confluent_kafka import Producer
producer = Producer({'bootstrap.servers': BOOTSTRAP, 'client.id': '\\x1b[2J"'})
for time in [2**63 - 1, 1, -1, -2**63, 2**62]:
    producer.produce('${LONGEST_TOPIC}', b'v', timestamp=time)
    producer.flush()`,
  );
}

async function storeOddOffsets(groupNames) {
  const offsets = [2n ** 63n - 1n, 2n ** 63n - 1n, -(2n ** 63n), -2n].map((offset, partition) => ({
    partition,
    offset,
    epoch: -(2 ** 31),
    metadata: ODD_NAMES.join(),
  }));
  const names = [...groupNames];
  const commitSome = async () => {
    const own = await rawConnection(cluster.nodes[0]);
    while (names.length > 0) await commitOffsets(own, names.pop(), 'orders', offsets);
    own.destroy();
  };
  await Promise.all(range(8).map(commitSome));
}

test("operators' commands and the metrics work after extreme numbers and odd names", async () => {
  await storeExtremeTimes();
  await storeOddOffsets(['extreme', ...ODD_NAMES, '\x01'.repeat(255)]);
  await until('the lag of the odd groups', async () => {
    const series = (await samplesOf(cluster.nodes[0])).map((sample) => sample.series);
    return [...ODD_LABELS, 'extreme', '\\\\u0001'.repeat(255)].every((label) =>
      series.includes(`weir_group_lag_records{group="${label}",topic="orders"}`),
    );
  });
  await storeOddOffsets(range(2000).map((i) => `many${i}`));
  assert.ok((await groups()).length > 2000);
  const withJson = [
    'doctor cluster clocks ports',
    'cluster status',
    'cluster homes',
    'log topics',
    'log groups',
    'log groups extreme',
    `topic describe ${LONGEST_TOPIC}`,
  ];
  const others = ['health', 'cluster balance', 'log verify', `log describe ${LONGEST_TOPIC}`];
  for (const command of [...withJson, ...others]) {
    const text = await until(command, async () => `${await cluster.cli(...command.split(' '))}\n`);
    assert.doesNotMatch(text.replaceAll('\n', ''), /\p{Cc}/u, command);
  }
  for (const command of withJson) JSON.parse(await cluster.cli(...command.split(' '), '--json'));
  const samples = await samplesOf(cluster.nodes[0]);
  for (const { series, value } of samples) {
    assert.match(series, /^\w+(\{(\w+="([^"\\\p{Cc}]|\\["\\n])*",?)+\})?$/u);
    assert.ok(Math.abs(value) <= Number.MAX_SAFE_INTEGER, series);
  }
  const stored = () => total(cluster, `weir_broker_high_watermark{topic="${LONGEST_TOPIC}"`);
  await until('the records with extreme times', async () => (await stored()) >= 4);
});

test('more topics than a slice holds are created, reported and deleted together', async () => {
  const names = range(600).map((i) => `burst${i}`);
  const leaders = () => total(cluster, 'weir_broker_leaders');
  const others = readdirSync(join(cluster.nodes[0].dir, 'data', 'log')).length;
  await withAdmin(cluster, async (admin) => {
    const topics = names.map((topic) => ({ topic }));
    await admin.createTopics({ topics, timeout: 100_000, waitForLeaders: false });
    await until('all leaders', async () => (await leaders()) === others + names.length, 120_000);
    await until('a healthy cluster', () => cluster.cli('cluster', 'status'));
    await admin.deleteTopics({ topics: names, timeout: 100_000 });
    assert.ok(!(await admin.listTopics()).some((name) => name.startsWith('burst')));
  });
  await until('the former leaders', async () => (await leaders()) === others);
});
