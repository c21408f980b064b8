// Nodes of different versions agree on the viewers and the running relays.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { allNodes } from '../lib/homes.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { Relay } from '../lib/relay.mjs';
import { format2Program, format3Program } from '../lib/released.mjs';

/** Starts an older program, and upgrades some nodes. The front node `f1` is no home. */
async function start(t, program, { fronts, upgraded }) {
  const cluster = await Cluster.start('media.ladder = none', undefined, 3, {
    fronts,
    configOf: (name) => (name === 'f1' ? 'node.home = no' : ''),
    prepare: (node) => Object.assign(node, { program }),
    direct: 'it chooses the nodes',
  });
  t.after(() => cluster.stop());
  for (const node of allNodes(cluster).filter(({ name }) => upgraded.includes(name))) {
    await node.kill('SIGTERM');
    node.program = weir;
    node.start();
    await until(`${node.name} ready`, () => node.get('/readyz'));
  }
  return cluster;
}

async function countsViewers(t, cluster) {
  const nodes = allNodes(cluster);
  const { key } = await cluster.channel('pottery');
  const encoder = send(await makeClip(`${cluster.dir}/clip.mp4`), `${nodes[0].rtmp}/${key}`);
  t.after(() => encoder.kill('SIGKILL'));
  const countAt = async (node) => {
    const headers = { 'User-Agent': `a viewer at ${node.name}` };
    await (await node.fetch('/hls/pottery/source.m3u8', { headers })).text();
    return (await node.json('/api/streams')).streams[0].viewers;
  };
  await until('one viewer of each node', async () => {
    assert.deepEqual(await Promise.all(nodes.map(countAt)), Array(nodes.length).fill(nodes.length));
    return true;
  });
}

async function listsRelays(cluster) {
  const nodes = allNodes(cluster);
  for (const node of [nodes[0], nodes.at(-1)])
    await Relay.start(cluster, { cluster: [node.inner] });
  for (const node of nodes) {
    await until(`both relays at ${node.name}`, async () => {
      const { relays } = await cluster.admin('GET', '/api/admin/relays', undefined, node);
      return relays.filter(({ processes, version }) => processes === 1 && version).length === 2;
    });
  }
}

const MIXES = {
  'members of 0.3 and of this version': { fronts: 0, upgraded: ['n3'] },
  'homes of 0.3 and a new front node': { fronts: 1, upgraded: ['f1'] },
  'new homes and a front node of 0.3': { fronts: 1, upgraded: ['n1', 'n2', 'n3'] },
};

for (const [name, mix] of Object.entries(MIXES)) {
  test(`${name} agree on viewers and relays`, async (t) => {
    const cluster = await start(t, format3Program(), mix);
    await Promise.all([countsViewers(t, cluster), listsRelays(cluster)]);
  });
}

test('members of 0.2 and of this version agree on viewers', async (t) => {
  await countsViewers(t, await start(t, format2Program(), { fronts: 0, upgraded: ['n3'] }));
});
