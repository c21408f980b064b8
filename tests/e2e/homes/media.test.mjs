// Media follows the homes of its channel, and leaves the disks of former homes.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import * as homes from '../lib/homes.mjs';
import { bytesOf, filesIn, segments, SMALL, studio } from '../lib/recording.mjs';

let cluster, recording, expected;
const filesOf = (node) => filesIn(join(node.dir, 'data', 'store'));

async function content(node) {
  const found = new Map();
  for (const { path } of await segments(node, recording.playlist)) {
    found.set(path, (await bytesOf(node, path)).toString('base64'));
  }
  return found;
}

before(async () => {
  cluster = await Cluster.start(SMALL, undefined, 1, {
    fronts: 3,
    configOf: (name) => (name === 'n1' ? 'node.home = no' : ''),
    direct: 'only the disks matter',
  });
  recording = await (await studio(cluster, 'alice')).record(6);
  expected = await until('the recording', () => content(cluster.nodes[0]));
  assert.ok(expected.size >= 3);
});
after(() => cluster?.stop());

test('a recording outlasts all its first homes, and leaves their disks', async () => {
  const absent = cluster.fronts.find((node) => filesOf(node).length > 0);
  const others = cluster.fronts.filter((node) => node !== absent);
  assert.deepEqual(filesOf(cluster.nodes[0]), []);
  assert.ok(cluster.fronts.filter((node) => filesOf(node).length > 0).length >= 2);
  for (const node of others) {
    await homes.addFront(cluster);
    await homes.drain(cluster, node);
    assert.deepEqual(filesOf(node), [], node.name);
    await node.kill('SIGTERM');
  }

  await homes.kill(cluster, absent);
  assert.notDeepEqual(filesOf(absent), []);
  await homes.addFront(cluster);
  await homes.drain(cluster, absent);
  absent.start();
  await until('its handover', () => filesOf(absent).length === 0, 60_000, 300);

  await absent.kill('SIGTERM');
  const [lost, ...left] = await homes.homesOf(cluster, 'alice');
  await lost.kill(); // each part has two replicas
  for (const node of left) {
    assert.deepEqual(await until('the recording', () => content(node)), expected, node.name);
  }
});
