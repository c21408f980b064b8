// The disk of a node's video hangs. Whatever does not need it goes on, and the rest ends after the
// thaw.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Disk } from '../lib/disk.mjs';
import { bytesOf, segments, SMALL, studio } from '../lib/recording.mjs';

test('a node answers while files are made and removed on a frozen disk', async (t) => {
  let disk;
  const isAway = Boolean(process.env.WEIR_E2E_AWAY); // then f1 is a home, with a copy of each part
  const config = `${SMALL}media.ladder = none\n${isAway ? 'media.replicas = 3' : ''}`;
  const cluster = await Cluster.start(config, undefined, 1, {
    plain: 'one node',
    direct: 'it tests no address',
    prepare(node) {
      if (node.name !== (isAway ? 'f1' : 'n1')) return;
      disk = Disk.make(join(node.dir, 'disk'), join(node.dir, 'data/store'), 64);
    },
  });
  t.after(() => {
    disk.thaw();
    return cluster.stop(() => disk.close());
  });
  const [node] = cluster.nodes;
  const home = cluster.fronts[0] ?? node;
  const mara = await studio(cluster, 'mara');
  const one = await mara.record(6);
  const [first] = await segments(node, one.playlist);
  const video = await bytesOf(node, first.path);
  const { token } = await cluster.user('teo');

  disk.freeze();
  let stored = false;
  const put = home
    .fetch('/internal/store/00000000000000ab/new.m4s?position=3', {
      method: 'PUT',
      headers: { 'X-Weir-Secret': cluster.secret },
      body: 'behind a gap, in a new folder',
    })
    .finally(() => (stored = true));
  await mara.must('POST', '/cut', { broadcast: one.broadcast, from_ms: 2500, to_ms: 3500 });
  await until('the erasure has begun', () => home.metric('weir_erasure_pending'));
  const chat = await Chat.open(node.ws, { token, room: 'mara' });
  t.after(() => chat.close());
  assert.equal((await chat.send('Still here')).type, 'ack');
  assert.deepEqual(await bytesOf(node, first.path), video);
  assert.deepEqual([stored, await home.metric('weir_erasure_pending')], [false, 1]);

  const isMediaDisk = (problem) => problem.kind === 'disk' && problem.subject === 'media';
  await until('the status names the disk', async () => {
    const { stdout } = await cluster.run(node, 'cluster', 'status', '--json').catch((e) => e);
    return JSON.parse(stdout).problems.some((p) => p.node === home.name && isMediaDisk(p));
  });
  const headers = { 'X-Weir-Secret': cluster.secret };
  const { nodes } = await (await node.fetch('/api/admin/nodes', { headers })).json();
  assert.ok(nodes.find((n) => n.name === home.name).problems.some(isMediaDisk));
  assert.equal((await home.fetch('/readyz')).status, 200);

  disk.thaw();
  assert.ok((await put).ok);
  assert.ok(existsSync(join(disk.at, '00/00000000000000ab/new.m4s~')));
  await until('the erasure', async () => (await home.metric('weir_erasure_pending')) === 0);
});
