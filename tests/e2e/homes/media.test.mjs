// Media follows the homes of its channel, and leaves the disks of former homes.
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import * as homes from '../lib/homes.mjs';
import { probe, recording as recordingOf, workerOf } from '../lib/media.mjs';
import { bytesOf, filesIn, FPS, segments, SMALL, stream, studio } from '../lib/recording.mjs';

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
  cluster = await Cluster.start(`${SMALL}media.rung_height = 72`, undefined, 1, {
    fronts: 3,
    configOf: (name) => (name === 'n1' ? 'node.home = no' : ''),
    prepare: (node) => node.configure?.('node.roles = ingest edge chat api'),
    direct: 'only the disks matter',
  });
  recording = await (await studio(cluster, 'alice')).record(6);
  expected = await until('the recording', () => content(cluster.nodes[0]));
  assert.ok(expected.size >= 3);
});
after(() => cluster?.stop());

test('a node that is a home of nothing transcodes, also after its worker has died', async (t) => {
  const [[away], [home]] = [cluster.nodes, cluster.fronts];
  await homes.viewsDropped(away);
  const channel = await studio(cluster, 'bella');
  const encoder = stream(home, channel.key, 120, { rate: 1, size: '192x108' });
  t.after(() => encoder.kill());
  const { broadcast } = await channel.live(4);
  process.kill(workerOf(cluster, 'bella').pid, 'SIGKILL');
  await channel.live((await channel.timeline(broadcast)).duration_ms / 1000 + 4);
  await encoder.stop();

  const recorded = await recordingOf(away, 'bella');
  const { times } = (await probe(away.http + recorded.of('source'))).video;
  const steps = times.slice(1).map((time, i) => Math.round((time - times[i]) * FPS));
  assert.deepEqual(new Set(steps.slice(0, -1)), new Set([1]));
  assert.equal((await probe(away.http + recorded.of('72p'))).video.height, 72);
  assert.ok(readFileSync(away.log, 'utf8').match(/transcode_started channel=bella/g).length >= 2);
  assert.deepEqual(filesOf(away), []);
});

test('a recording outlasts all its first homes, and leaves their disks', async () => {
  const [drained, absent, forgetful] = cluster.fronts;
  assert.deepEqual(filesOf(cluster.nodes[0]), []);
  assert.notDeepEqual(filesOf(drained), []);
  await homes.addFront(cluster);
  await homes.drain(cluster, drained);
  assert.deepEqual(filesOf(drained), []);
  await drained.kill('SIGTERM');

  for (const node of [absent, forgetful]) {
    await homes.kill(cluster, node);
    assert.notDeepEqual(filesOf(node), []);
    await homes.addFront(cluster);
    await cluster.cli('cluster', 'drain', node.name); // --wait would wait for its media too
    await until(`${node.name} as a home of nothing`, async () => {
      const { nodes } = await homes.homes(cluster);
      return nodes.find(({ name }) => name === node.name).partitions === 0;
    });
    if (node === forgetful) rmSync(join(node.dir, 'data', 'views'), { recursive: true });
    node.start();
    await until(`the handover of ${node.name}`, () => filesOf(node).length === 0, 60_000, 300);
    await node.kill('SIGTERM');
  }

  const [lost, ...left] = await homes.homesOf(cluster, 'alice');
  await lost.kill(); // each part has two replicas
  for (const node of left) {
    assert.deepEqual(await until('the recording', () => content(node)), expected, node.name);
  }
});
