// A deleted recording disappears from every playlist at once, and from every disk, including that
// of a node that was down.
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { publish } from '../lib/stream.mjs';

const folder = (node, id) => join(node.dir, 'data/store', id.slice(0, 2), id);
const files = (node, id) =>
  existsSync(folder(node, id)) ? readdirSync(folder(node, id)).length : 0;

test('a deleted recording leaves no playlist and no file', async () => {
  const cluster = await Cluster.start('log.free_mib_min = 1\nmedia.replicas = 3');
  try {
    const homes = cluster.away ? cluster.fronts : cluster.nodes;
    const [n1, n2, n3] = homes;
    const { key } = await cluster.channel('alice');
    await publish(`${cluster.nodes[0].rtmp}/${key}`, 5).done;
    const past = async (node) => (await node.json('/api/channels/alice/broadcasts')).broadcasts;
    const [{ broadcast, playlist }] = await until('a recording', async () => {
      const list = await past(cluster.nodes[1]);
      return list.length === 1 && !list[0].live && list;
    });
    for (const n of homes) await until(`its files on ${n.name}`, () => files(n, broadcast) > 0);
    await n3.kill();
    assert.match(await cluster.cli('broadcast', 'delete', 'alice', broadcast), /deleted/);
    for (const n of [n1, n2])
      await until(`no files on ${n.name}`, () => !existsSync(folder(n, broadcast)));
    for (const n of cluster.nodes.slice(0, 2)) {
      assert.equal((await fetch(n.http + playlist)).status, 404);
      assert.deepEqual(await past(n), []);
    }
    assert.ok(files(n3, broadcast) > 0);
    n3.start();
    await until('no files on the node that was down', () => !existsSync(folder(n3, broadcast)));
    await assert.rejects(cluster.cli('broadcast', 'delete', 'alice', broadcast), /no broadcast/);
  } finally {
    await cluster.stop();
  }
});
