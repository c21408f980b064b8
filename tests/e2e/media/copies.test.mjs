// Media replicas are restored. Every node's disk is emptied, one after another, once the previous
// node has its replicas back. Every part has two replicas (media.replicas), so without repair the
// second disk would lose everything. Then a node is drained: others hold its media before it is
// removed.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { masterPlaylist, mediaPlaylist } from '../lib/hls.mjs';
import { addFront, drain, homesSettled } from '../lib/homes.mjs';
import { publish } from '../lib/stream.mjs';

const CONFIG = ['chat', 'lifecycle', 'ledger', 'accounts', 'meta', 'groups']
  .map((t) => `log.topic = ${t} partitions=1`)
  .concat('media.part_ms = 400', 'media.segment_ms = 1000', 'log.free_mib_min = 1')
  .join('\n');

let cluster, broadcast, expected;
const holders = () => (cluster.away ? cluster.fronts : cluster.nodes);
const others = (node) => holders().filter((n) => n !== node);
const copies = async (node) =>
  (
    await node.fetch('/internal/copies', {
      headers: { 'X-Weir-Secret': cluster.secret },
      signal: AbortSignal.timeout(2000),
    })
  ).json();

/** All media that one node serves to viewers. */
async function content(node) {
  const found = new Map();
  for (const rendition of await masterPlaylist(node, `/hls/demo/vod/${broadcast}.m3u8`)) {
    const path = `/hls/demo/vod/${rendition}`;
    const { parsed, uris } = await mediaPlaylist(node, path);
    for (const uri of new Set([
      ...parsed.segments.map((s) => s.map?.uri).filter(Boolean),
      ...uris,
    ])) {
      const at = new URL(uri, node.http + path).pathname;
      found.set(at, Buffer.from(await (await node.get(at)).arrayBuffer()).toString('base64'));
    }
  }
  return found;
}

/** Waits until the node knows the same log as the others, and its disk has its share of the
 * media. */
async function whole(node, members) {
  const far = Math.max(
    ...(await Promise.all(others(node).map(async (n) => (await copies(n)).offset_now))),
  );
  await until(`${node.name} has its copies`, async () => {
    const c = await copies(node);
    return c.whole && c.offset >= far && (cluster.away || c.members.length === members);
  });
}

before(async () => {
  cluster = await Cluster.start(CONFIG);
  const { key } = await cluster.channel('demo');
  const { code, output } = await publish(`${cluster.nodes[0].rtmp}/${key}`, 4).done;
  assert.equal(code, 0, output);
  const ended = await until('the broadcast to have ended', async () => {
    const { broadcasts } = await cluster.nodes[0].json('/api/channels/demo/broadcasts');
    return broadcasts.find((b) => !b.live);
  });
  broadcast = ended.broadcast;
  expected = await content(cluster.nodes[0]);
  assert.ok(expected.size >= 4, `${expected.size} segments and init segments`);
});
after(() => cluster?.stop());

test('every disk is emptied, one after the other, and nothing is lost', async () => {
  for (const node of holders()) {
    await node.kill('SIGKILL');
    rmSync(join(node.dir, 'data'), { recursive: true });
    node.start();
    await until(`${node.name} healthy`, () => node.healthy());
    await cluster.run(
      cluster.nodes.find((n) => n !== node),
      'cluster',
      'balance',
      '--wait',
    );
    await whole(node, 3);
  }
  for (const node of cluster.nodes) assert.deepEqual(await content(node), expected, node.name);
});

async function removeHome() {
  const [, leaving, killed] = cluster.fronts;
  await addFront(cluster);
  await drain(cluster, leaving);
  await cluster.cli('cluster', 'remove', leaving.name);
  await leaving.kill('SIGKILL');
  rmSync(join(leaving.dir, 'data'), { recursive: true });
  await homesSettled(cluster);
  await killed.kill('SIGKILL'); // each part has two replicas
  for (const node of [cluster.fronts[0], ...cluster.nodes]) {
    assert.deepEqual(await until('the recording', () => content(node)), expected, node.name);
  }
}

async function removeMember() {
  const [n1, n2, n3] = cluster.nodes;
  // It serves no viewers, but stores media like the others.
  const n4 = await cluster.newNode('n4', `${CONFIG}\nnode.roles = log ingest transcode chat api`);
  n4.start();
  await until('n4 healthy', () => n4.healthy());
  await cluster.cli('cluster', 'add', 'n4', 'id=4', ...n4.addresses());
  await cluster.cli('cluster', 'drain', 'n2', '--wait');

  await n3.kill('SIGKILL');
  await assert.rejects(
    cluster.cli('cluster', 'remove', 'n2', '--timeout', '5000'),
    /do not have all media of n2 yet: n3 does not report its media/,
  );
  const shrinking = cluster.cli('cluster', 'remove', 'n2', '--shrink', '--timeout', '5000');
  await assert.rejects(shrinking, /weir cluster drain n2 --shrink --wait/);
  n3.start();
  await until('n3 healthy', () => n3.healthy());
  await until('n2 removed', () => cluster.cli('cluster', 'remove', 'n2'));
  for (const node of [n1, n4]) await whole(node, 3); // each counts n4
  assert.match(await cluster.cli('cluster', 'homes'), /not divided/);
  await n2.kill('SIGKILL');
  rmSync(join(n2.dir, 'data'), { recursive: true });
  for (const node of [n1, n3]) assert.deepEqual(await content(node), expected, node.name);
}

test('a node is removed once others have its media', () =>
  cluster.away ? removeHome() : removeMember());
