// Front nodes join, are drained and die; the homes follow.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, until, weir } from '../lib/cluster.mjs';
import * as homes from '../lib/homes.mjs';
import { Machine } from '../lib/setup.mjs';

let cluster;
before(async () => {
  const options = { fronts: 2, direct: 'no viewer takes part' };
  cluster = await Cluster.start('homes.lost_ms = 10000', undefined, 3, options);
});
after(() => cluster?.stop());

const partitionsOf = (all, node) =>
  all.partitions.filter((p) => p.serving.includes(node.name)).map((p) => p.partition);

/** Waits until the node folds exactly the chat partitions of which it is a home. */
function foldsItsOwn(node) {
  const isExact = async () => {
    const { views } = await cluster.admin('GET', '/internal/views', undefined, node);
    const folded = views.filter((view) => view.topic === 'chat' && view.offset > 0);
    const own = partitionsOf(await homes.homes(cluster), node);
    assert.deepEqual(
      folded.map((view) => view.partition),
      own,
    );
    return true;
  };
  return until(`the views of ${node.name}`, isExact, 60_000, 1000);
}

test('front nodes join by themselves, and each node folds only its partitions', async () => {
  const all = await homes.homesSettled(cluster);
  for (const { serving } of [...all.partitions, all.directory]) assert.equal(serving.length, 3);
  const loads = homes.allNodes(cluster).map((node) => partitionsOf(all, node).length);
  assert.deepEqual(loads.sort(), [4, 5, 5, 5, 5]);
  await foldsItsOwn(cluster.nodes[0]);
  await foldsItsOwn(cluster.fronts[0]);
  assert.equal((await homes.homesOf(cluster, 'Alice')).length, 3);
  const status = await until('a healthy cluster', () => cluster.cli('cluster', 'status'));
  assert.match(status, /^5 front nodes, 0 down; 8 partitions/m);
});

test('a node with the id of another one is refused', async () => {
  const twin = await homes.newFront(cluster, '', 'twin');
  const config = readFileSync(twin.config, 'utf8');
  writeFileSync(twin.config, config.replace(`id=${twin.id}`, `id=${cluster.fronts[0].id}`));
  twin.start();
  const reason = async () => (await twin.fetch('/readyz')).text();
  await until('the refusal', async () => /id 101 is already that of node f1/.test(await reason()));
  await twin.kill();
});

/** The output or the refusal. A new controller, or one that misses the node, decides nothing. */
function removal(node) {
  return until(`a decision about ${node.name}`, async () => {
    const refusal = (e) => `exit ${e.code}: ${e.stderr}`;
    const text = await cluster.cli('cluster', 'remove', node.name).catch(refusal);
    return !/try again|does not answer|has no leader/.test(text) && text;
  });
}

test('a drained front node is home of nothing, and can be removed', async () => {
  const [front] = cluster.fronts;
  assert.match(await removal(front), /^exit 1: .*not drained yet/);
  const reason = async () => (await front.fetch('/readyz')).text();
  await homes.drain(cluster, front);
  await until('the end of its readiness', async () => /^drained/.test(await reason()));
  await cluster.cli('cluster', 'drain', front.name, '--cancel', '--wait');
  await until('its readiness', () => front.get('/readyz'));
  assert.notDeepEqual(partitionsOf(await homes.homes(cluster), front), []);
  await homes.drain(cluster, front);
  assert.deepEqual(partitionsOf(await homes.homes(cluster), front), []);
  assert.match(await removal(front), /^removed f1/);
  await until('its removal', async () => /has removed this node/.test(await reason()));
  await front.kill('SIGTERM');
});

test('weir join --front sets up a node that becomes a home', async (t) => {
  const machine = await Machine.create(t);
  const invitation = (await cluster.cli('cluster', 'invite')).trim().split(' ').slice(2);
  const { code, out, err } = await machine.setUp('join', '--front', ...invitation);
  assert.equal(code, 0, err);
  assert.match(out, /^n103 has joined as a front node/);
  const isHome = async () => partitionsOf(await homes.homes(cluster), { name: 'n103' }).length > 0;
  await until('its homes', isHome, 60_000, 500);
  await machine.stop();
  const remove = () => cluster.cli('cluster', 'remove', 'n103', '--dead');
  await until('its removal', remove, 60_000, 1000);
});

test('weir node --instance runs further front nodes with one configuration', async (t) => {
  const base = (await freePorts(30))[0];
  const instances = [1, 2].map((number) => {
    const flags = ['--instance', String(number), '--port-base', String(base)];
    return new Child(weir, ['node', '--config', cluster.nodes[0].config, ...flags]);
  });
  t.after(() => instances.forEach((instance) => instance.kill('SIGKILL')));
  await cluster.channel('lake');
  for (const [i, name] of ['n1-1', 'n1-2'].entries()) {
    const isHome = async () => partitionsOf(await homes.homes(cluster), { name }).length > 0;
    await until(`the homes of ${name}`, isHome, 60_000, 500);
    const url = `http://127.0.0.1:${base + 10 * (i + 1) + 2}/api/channels/lake`;
    await until(`an answer of ${name}`, async () => (await fetch(url)).ok);
  }
  const doctor = ['doctor', 'cluster', 'ports', '--instance', '2', '--port-base', String(base)];
  const findings = await until('a healthy instance', () => cluster.cli(...doctor));
  assert.match(findings, /^good +cluster +n1-2 is ready/m);
  for (const name of ['n1-1', 'n1-2']) await cluster.cli('cluster', 'drain', name);
  for (const name of ['n1-1', 'n1-2']) {
    await homes.drain(cluster, { name });
    assert.match(await removal({ name }), /^removed /);
  }
});

test('a dead home is replaced, and a node knows its homes without a controller', async () => {
  const [node] = cluster.nodes;
  await homes.kill(cluster, cluster.fronts[1]);
  const servesAll = async () => (await node.metric('weir_homes_served')) === 9;
  await until('all partitions', servesAll, 120_000);
  await homes.homesSettled(cluster);
  await foldsItsOwn(node);
  for (const each of cluster.nodes) await each.kill('SIGTERM');
  node.start();
  await until('the stored homes', servesAll);
});

test('a recovered cluster keeps its homes', async () => {
  const [node] = cluster.nodes;
  await node.kill('SIGTERM');
  await cluster.run(node, 'cluster', 'recover', '--yes');
  node.start();
  // The stored table may lack the end of the last moves.
  const all = await until('the end of its moves', async () => {
    const now = await homes.homes(cluster);
    return now.divided && !now.partitions.some((p) => p.joining.includes(node.name)) && now;
  });
  assert.deepEqual(all.nodes.map(({ name }) => name).sort(), ['f2', 'n1', 'n2', 'n3']);
  assert.equal(partitionsOf(all, node).length, 8);
});

test('a node that a recovery leaves out is no home', async () => {
  const [node] = cluster.nodes;
  await node.kill('SIGTERM');
  const lines = readFileSync(node.config, 'utf8');
  writeFileSync(node.config, lines.replace(/^cluster\.node = n[23] .*\n/gm, ''));
  assert.match(await cluster.cli('cluster', 'recover', '--yes'), /n2 has no line/);
  node.start();
  const all = await until('other homes', async () => {
    const now = await homes.homes(cluster);
    return now.divided && now.partitions.every((p) => p.serving.join() === 'n1') && now;
  });
  assert.deepEqual(all.nodes.map(({ name }) => name).sort(), ['f2', 'n1']);
  await until('the removal', () => cluster.cli('cluster', 'remove', 'f2', '--dead'));
  await cluster.cli('cluster', 'balance', '--wait');
});
