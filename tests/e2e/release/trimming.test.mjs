// After eight days, a new cluster has trimmed its logs. One from the format 2 release keeps them
// until its operator sets a retention.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fakeClock } from '../lib/clock.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { format2Program } from '../lib/released.mjs';

const config = (accounts = '') =>
  ['chat partitions=1', 'lifecycle partitions=1', 'ledger partitions=1']
    .concat(`accounts partitions=1 ${accounts}`)
    .map((topic) => `log.topic = ${topic}`)
    .join('\n');

async function restartLater(cluster, lines) {
  await Promise.all(cluster.nodes.map((node) => node.kill('SIGTERM')));
  for (const node of cluster.nodes) {
    node.program = undefined;
    node.env = fakeClock({ FAKETIME: '+8d' });
    cluster.rewrite(node, `${lines}\nlog.snapshot_ms = 500`);
    node.start();
  }
}

async function startOf(cluster, topic) {
  const replicas = JSON.parse(await cluster.cli('log', 'describe', topic, '--json'));
  return Math.max(...replicas.map((replica) => replica.start_offset));
}

const isTrimmed = (cluster, topic) =>
  until(`${topic} is trimmed`, async () => (await startOf(cluster, topic)) > 0);

test('a new cluster trims by default', async (t) => {
  const cluster = await Cluster.start(config());
  t.after(() => cluster.stop());
  await cluster.user('mara');
  await restartLater(cluster, config());
  await isTrimmed(cluster, 'accounts');
  await cluster.cli('replay', '--verify');
});

test('an upgraded cluster takes snapshots, and trims only with retain_ms', async (t) => {
  const prepare = (node) => Object.assign(node, { program: format2Program() });
  const cluster = await Cluster.start(config(), undefined, 3, { prepare });
  t.after(() => cluster.stop());
  await cluster.user('mara');
  await restartLater(cluster, config('retain_ms=7d'));
  await isTrimmed(cluster, 'accounts');
  await isTrimmed(cluster, 'weir.snapshots');
  const { partitions } = JSON.parse(await cluster.cli('replay', '--verify', '--json'));
  assert.ok(partitions.find((p) => p.topic === 'chat').snapshots.length > 0);
  assert.equal(await startOf(cluster, 'chat'), 0);
});

test('the only node with views confirms its snapshots, also while a node is down', async (t) => {
  const lines = config('retain_ms=1s');
  const prepare = (node) => {
    if (node.name !== 'n1') node.cluster.rewrite(node, `${lines}\nnode.roles = log`);
  };
  const cluster = await Cluster.start(lines, undefined, 3, { prepare });
  t.after(() => cluster.stop());
  const [front, , last] = cluster.nodes;
  await isTrimmed(cluster, 'accounts');
  await last.kill();
  await front.kill('SIGTERM');
  front.start();
  await until('a confirmation', () => front.metric('weir_snapshots_confirmed_total'));
});
