// A camera's lease can't be renewed while all disks pause.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { HlsViewer } from '../lib/faults/clients.mjs';
import { now } from '../lib/faults/losses.mjs';
import { FROZEN_MS, Network, ROUTER_ADDRESS } from '../lib/faults/network.mjs';
import { SMALL } from '../lib/recording.mjs';
import { Camera, footage } from '../pull/camera.mjs';
import { Source } from '../pull/sources.mjs';

const PAUSE_S = 10; // over two leases

test('no other node takes a camera whose video is being published', async (t) => {
  const network = new Network();
  const camera = await Camera.start(footage(1), { host: ROUTER_ADDRESS });
  const config = `${SMALL}media.ladder = none\npull.hosts = ${ROUTER_ADDRESS}`;
  const cluster = await Cluster.start(config, undefined, 3, { network, direct: 'disks matter' });
  t.after(async () => {
    camera.close();
    for (const machine of network.machines) machine.healDisk();
    await cluster.stop();
    network.remove();
  });
  const source = await Source.set(cluster, camera.url);
  await source.grows(2);
  const { connections } = camera;
  const viewer = new HlsViewer(`${source.node.http}/hls/${source.name}/source`);
  t.after(() => viewer.stop());

  const from = now();
  for (const machine of network.machines) machine.delaySyncs(FROZEN_MS);
  await until('video during the pause', () => viewer.received(from) >= PAUSE_S);
  for (const machine of network.machines) machine.healDisk();
  await until('video after the pause', () => viewer.received(from) >= PAUSE_S + 5);
  assert.equal(camera.connections, connections);
});
