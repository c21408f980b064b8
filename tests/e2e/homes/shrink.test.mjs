// A site shrinks from seven nodes to one during a broadcast, and grows again.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, until, weir } from '../lib/cluster.mjs';
import * as homes from '../lib/homes.mjs';
import { probe, recording as recordingOf } from '../lib/media.mjs';
import { bytesOf, FPS, segments, SMALL, stream, studio } from '../lib/recording.mjs';

const CONFIG = `${SMALL.replace('chat partitions=1', 'chat partitions=4')}media.rung_height = 0`;
let cluster, last, recording, expected, live, encoder;

async function content(node) {
  const all = await segments(node, recording.playlist);
  return Promise.all(all.map(({ path }) => bytesOf(node, path)));
}

const change = (...words) => cluster.cli('cluster', ...words);

/** A new controller asks to try again. */
const remove = ({ name }) => until(`${name} removed`, () => change('remove', name), 60_000, 500);

async function assertHealthyWith(count) {
  const all = await homes.homesSettled(cluster);
  for (const { serving } of [...all.partitions, all.directory]) assert.equal(serving.length, count);
  await until('a healthy cluster', () => change('status'), 60_000, 500);
  assert.deepEqual(await content(last), expected);
}

async function retire(nodes, ...flags) {
  for (const node of nodes) await change('drain', node.name, ...flags);
  for (const node of nodes) await homes.drain(cluster, node);
  for (const node of nodes) {
    await remove(node);
    await node.kill('SIGTERM');
  }
}

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 3, { fronts: 4, direct: 'nodes go away' });
  [last] = cluster.nodes;
  recording = await (await studio(cluster, 'alice')).record(6);
  expected = await until('the recording', () => content(last));
  live = await studio(cluster, 'bella');
  encoder = stream(last, live.key, 600, { rate: 1 });
  await live.live(2);
});
after(async () => {
  encoder?.kill();
  await cluster?.stop();
});

test('the front nodes leave', async () => {
  await retire(cluster.fronts);
  await assertHealthyWith(3);
});

test('two members leave, but only on request and while the others are up', async () => {
  const [, second, third] = cluster.nodes;
  await assert.rejects(change('drain', third.name), { stderr: /3 replicas.*--shrink/ });
  await homes.kill(cluster, second);
  await assert.rejects(change('drain', third.name, '--shrink'), { stderr: /must be up/ });
  second.start();
  await change('balance', '--wait');
  await retire([second, third], '--shrink');
  await assertHealthyWith(1);
  await assert.rejects(change('drain', last.name, '--shrink'), { stderr: /add a node first/ });
});

test('the last node has the whole broadcast, also after a restart', async () => {
  const { broadcast } = await live.live(2);
  await live.live((await live.timeline(broadcast)).duration_ms / 1000 + 2);
  await encoder.stop();
  const recorded = await recordingOf(last, 'bella');
  await last.kill('SIGTERM');
  last.start();
  await until('the restart', () => last.get('/readyz'));
  const { times } = (await probe(last.http + recorded.of('source'))).video;
  const steps = times.slice(1, -1).map((time, i) => Math.round((time - times[i]) * FPS));
  assert.deepEqual(new Set(steps), new Set([1]));
});

test('an instance joins, is removed, and joins again at its next start', async (t) => {
  const flags = ['--instance', '1', '--port-base', String((await freePorts(20))[0])];
  const isListed = async () => (await homes.homes(cluster)).nodes.length === 2;
  for (let round = 0; round < 2; round++) {
    const instance = new Child(weir, ['node', '--config', last.config, ...flags]);
    t.after(() => instance.kill('SIGKILL'));
    await until('the instance', isListed, 60_000, 300);
    await assertHealthyWith(2);
    await homes.drain(cluster, { name: 'n1-1' });
    await remove({ name: 'n1-1' });
    await assertHealthyWith(1);
    instance.kill('SIGTERM');
    await instance.ended;
  }
});

test('new members get the log and the media', async () => {
  for (const name of ['n4', 'n5']) {
    const node = await cluster.newNode(name, CONFIG);
    node.start();
    const add = () => change('add', name, `id=${node.id}`, ...node.addresses());
    await until(`${name} added`, add, 60_000, 500);
  }
  await change('balance', '--wait');
  await assertHealthyWith(3);
  await last.kill();
  const node = cluster.nodes.at(-1);
  await cluster.admin('POST', '/api/admin/users', { name: 'carla' }, node);
  assert.deepEqual(await until('the recording', () => content(node)), expected);
});

test('a dead member is removed without a successor, but only on request', async () => {
  const node = cluster.nodes.at(-1);
  const run = async (...words) => (await cluster.run(node, 'cluster', ...words)).stdout;
  const removeDead = (...flags) => run('remove', last.name, '--dead', ...flags);
  await assert.rejects(removeDead(), { stderr: /3 replicas.*--shrink/ });
  await until('the removal', () => removeDead('--shrink', '--wait'), 120_000, 500);
  const status = JSON.parse(await until('health', () => run('status', '--json'), 60_000, 500));
  for (const { replicas } of status.partitions) assert.equal(replicas.length, 2);
  for (const { serving } of status.homes.partitions) assert.deepEqual(serving.sort(), ['n4', 'n5']);
  await cluster.admin('POST', '/api/admin/users', { name: 'dora' }, node);
  assert.deepEqual(await content(node), expected);
});
