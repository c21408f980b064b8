// Nodes whose configurations disagree with each other or with the cluster, and copies of nodes.
import assert from 'node:assert/strict';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';

const BRIEF = 'log.topic = brief partitions=3 retain_ms=1000';
const AGREED = `${SMALL}${BRIEF}\nlog.topic = kept partitions=3\nmedia.quota_mib = 500`;
const direct = 'nodes change their ports';

let cluster, n1, n2, n3;
before(async () => {
  cluster = await Cluster.start(AGREED, undefined, 3, { direct });
  [n1, n2, n3] = cluster.nodes;
  await cluster.channel('ann');
});
after(() => cluster?.stop());

const ready = (node) => until(`${node.name} is ready`, () => node.get('/readyz'));
const notReady = (node, reason) =>
  until(`${node.name} says ${reason}`, async () => {
    const answer = await node.fetch('/readyz');
    return answer.status === 503 && reason.test(await answer.text());
  });
const problem = async (node) =>
  (await cluster.admin('GET', '/internal/node', undefined, node)).problem;
const quota = async (node) =>
  (await cluster.admin('GET', '/api/admin/channels/ann/storage', undefined, node)).quota_mib;
const records = async (topic) =>
  (await cluster.cli('log', 'consume', topic)).split('\n').filter(Boolean).length;

async function restart(node, config) {
  await node.kill('SIGTERM');
  cluster.rewrite(node, config);
  node.start();
}

test('limits that only one node has delete nothing, and are reported', async () => {
  await until('the quota applies', async () => (await quota(n3)) === 500);
  await cluster.cli('log', 'produce', 'kept', '--records', '30');
  await restart(
    n3,
    AGREED.replace('= 500', '= 1').replace('kept partitions=3', '$& retain_ms=1000'),
  );
  for (const node of [n1, n3]) {
    await until('the option is reported', () => node.metric('weir_cluster_settings_differing'));
    await until('the topic is reported', () => node.metric('weir_broker_topics_differing'));
    await until('it is a problem', async () => /configuration differs/.test(await problem(node)));
    assert.equal(await quota(node), 500);
  }
  assert.match(readFileSync(n1.log, 'utf8'), /settings_differ option=media\.quota_mib node=n3/);
  await cluster.cli('cluster', 'balance', '--wait');
  await cluster.cli('log', 'produce', 'brief', '--records', '30');
  await until(
    'newer records of an agreed topic have expired',
    async () => (await records('brief')) === 0,
  );
  assert.equal(await records('kept'), 30);
});

test('a changed port applies by itself', async () => {
  [n3.ports.rtmp, n3.ports.internal] = await freePorts(2);
  await restart(n3, AGREED);
  await ready(n3);
  await until('streamers get it', async () =>
    (await n3.json('/api/site')).servers.some((s) => s.includes(`:${n3.ports.rtmp}/`)),
  );
  await until('other nodes reach it', async () =>
    (await cluster.admin('GET', '/api/admin/nodes')).nodes.every((n) => n.up),
  );
  await until('all agree again', async () => (await problem(n1)) === null);
});

test('a node on another broker port is not ready until the move is confirmed', async () => {
  [n3.ports.broker] = await freePorts(1);
  await restart(n3, AGREED);
  await notReady(n3, /weir cluster add/);
  await cluster.cli(
    'cluster',
    'add',
    'n3',
    'id=3',
    ...n3.addresses(),
    'public=https://n3.example.org',
  );
  await ready(n3);
});

test('without a majority of running nodes, the last one says so', async () => {
  await Promise.all([n2.kill(), n3.kill('SIGTERM')]);
  await notReady(n1, /no majority/);
  await until('the metric says so', () => n1.metric('weir_ingest_cut_off'));
  assert.match(await problem(n1), /no majority/);
});

test('copies of all nodes on other addresses leave the cluster alone', async () => {
  await n1.kill('SIGTERM');
  const copy = Object.assign(new Cluster(), cluster, { nodes: [] });
  for (const original of cluster.nodes) {
    const node = await copy.addNode(`copy-${original.name}`);
    node.name = original.name;
    cpSync(join(original.dir, 'data'), join(node.dir, 'data'), { recursive: true });
    cluster.rewrite(original, AGREED);
    original.start();
  }
  try {
    for (const node of cluster.nodes) await ready(node);
    for (const node of copy.nodes) copy.rewrite(node, AGREED);
    // Two copies confirm the move. The third one's address must not remain the original's.
    const [first, second, third] = copy.nodes;
    first.start();
    await notReady(first, /other addresses|no majority|cut off/);
    second.start();
    await ready(first);
    await first.kill('SIGTERM');
    first.start();
    await ready(first);
    third.start();
    for (const node of copy.nodes) await ready(node);
    await until('the copy takes records', () =>
      copy.cli('log', 'produce', 'kept', '--records', '5'),
    );
    assert.equal(await records('kept'), 30);
    const ports = cluster.nodes.flatMap((node) => [node.ports.peer, node.ports.broker]);
    for (const node of copy.nodes) {
      const lines = readFileSync(node.log, 'utf8')
        .split('\n')
        .filter((line) => !line.includes('node_displaced'));
      assert.deepEqual(
        lines.filter((line) => ports.some((port) => new RegExp(`:${port}\\b`).test(line))),
        [],
      );
    }
  } finally {
    await Promise.all(copy.nodes.map((node) => node.kill()));
  }
});
