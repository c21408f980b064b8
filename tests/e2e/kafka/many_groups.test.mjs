// One client opens as many groups as it may.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { int32, kcat, rawConnection, requestFrame, startKafka, string } from '../lib/kafka.mjs';

const JOIN_GROUP = 11;
const MEMBER_ID_REQUIRED = 79;
const GROUP_MAX_SIZE_REACHED = 81;
const SESSION_MS = 600_000;
const SHARE = (8192 / 4) * 3;

async function join(socket, group) {
  const times = [int32(SESSION_MS), int32(SESSION_MS)];
  const protocols = [string('consumer'), int32(1), string('range'), int32(0)];
  socket.write(requestFrame(JOIN_GROUP, 4, 1, string(group), ...times, string(''), ...protocols));
  return (await socket.next()).readInt16BE(8);
}

test('another user still gets a new group', async (t) => {
  const lines = ['node.roles = log', 'log.topic = groups partitions=1'];
  const cluster = await startKafka(lines, { nodes: 1 });
  t.after(() => cluster.stop());
  await cluster.cli('topic', 'create', 'jobs');
  const password = (await cluster.cli('access', 'add', 'shop')).trim();
  await cluster.cli('access', 'allow', 'shop', 'read', '--topic', 'jobs', '--group', 'billing');
  await kcat(cluster, ['-P', '-t', 'jobs'], 'first');

  const socket = await rawConnection(cluster.nodes[0]);
  t.after(() => socket.destroy());
  await until('the coordinator', async () => (await join(socket, 'run-0')) === MEMBER_ID_REQUIRED);
  for (let i = 1; i < SHARE; i++) assert.equal(await join(socket, `run-${i}`), MEMBER_ID_REQUIRED);
  assert.equal(await join(socket, 'one-more'), GROUP_MAX_SIZE_REACHED);
  assert.equal(await join(socket, 'run-0'), MEMBER_ID_REQUIRED);

  const settings = [
    ...['security.protocol=SASL_PLAINTEXT', 'sasl.mechanism=SCRAM-SHA-512'],
    ...['sasl.username=shop', `sasl.password=${password}`, 'auto.offset.reset=earliest'],
  ].flatMap((setting) => ['-X', setting]);
  assert.equal(await kcat(cluster, [...settings, '-G', 'billing', '-c', '1', 'jobs']), 'first\n');
});
