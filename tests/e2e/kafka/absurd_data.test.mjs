// Commands after Kafka's clients have stored what no real consumer would.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { int16, int32, rawConnection, startKafka, string } from '../lib/kafka.mjs';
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
