// Every node finds channels, categories and past broadcasts, whichever node changed them.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { publish } from '../lib/stream.mjs';

let cluster;

const ask = (node, q, more = '') => node.json(`/api/search?q=${encodeURIComponent(q)}${more}`);

/** Waits until all nodes give the same answer and `good` accepts it. */
const allFind = (q, good) =>
  until(`all nodes to find ${q}`, async () => {
    const [first, ...others] = await Promise.all(cluster.nodes.map((n) => ask(n, q)));
    for (const other of others) assert.deepEqual(other, first);
    return good(first) && first;
  });
const nothing = { channels: [], categories: [], broadcasts: [], clips: [], meant: null };

before(async () => {
  cluster = await Cluster.start();
  await cluster.channel('alice', 'Lantern Tides');
  await cluster.channel('taro', '今日は東京タワーへ行く');
  await cluster.admin('POST', '/api/admin/channels/alice', {
    category: 'Cozy games',
    tags: ['harbour'],
  });
});
after(() => cluster?.stop());

test('a channel is found on every node, as people type', async () => {
  const expected = {
    name: 'alice',
    display_name: 'alice',
    title: 'Lantern Tides',
    category: 'Cozy games',
    live: false,
  };
  for (const q of ['lant', ' TIDES ', '"lantern', 'harbour', 'Ａlice', 'lántern tides']) {
    const { channels } = await allFind(q, (a) => a.channels.length === 1);
    assert.deepEqual(channels, [expected]);
  }
  assert.equal((await allFind('東京', (a) => a.channels.length === 1)).channels[0].name, 'taro');
  assert.deepEqual((await ask(cluster.nodes[1], 'cozy')).categories, [
    { name: 'Cozy games', channels: 0 },
  ]);
  assert.deepEqual(await ask(cluster.nodes[2], 'lantren'), { ...nothing, meant: 'Lantern Tides' });
  assert.deepEqual(await ask(cluster.nodes[2], ''), nothing);
});

test('a live channel comes first, and its broadcast is found until it is deleted', async () => {
  await cluster.channel('bob', 'Lantern Tides');
  const { stream_key: key } = await cluster.admin('POST', '/api/admin/channels/bob/key', {});
  const stream = publish(`${cluster.nodes[0].rtmp}/${key}`);
  await allFind(
    'lantern',
    (a) => a.channels[0]?.name === 'bob' && a.channels[0].live && a.channels[1]?.name === 'alice',
  );
  await until('a picture, and a viewer, who gives the broadcast its title', async () => {
    await cluster.nodes[1].get('/hls/bob/source.m3u8');
    const [{ title, thumbnail }] = (await cluster.nodes[1].json('/api/channels/bob/broadcasts'))
      .broadcasts;
    return title && thumbnail;
  });
  await stream.stop();
  const {
    broadcasts: [found],
  } = await allFind('lantern', (a) => a.broadcasts.length === 1 && !a.channels[0].live);
  const {
    broadcasts: [listed],
  } = await cluster.nodes[2].json('/api/channels/bob/broadcasts');
  for (const member of [
    'broadcast',
    'title',
    'category',
    'started_ms',
    'duration_ms',
    'thumbnail',
  ]) {
    assert.equal(found[member], listed[member], member);
  }
  assert.equal(
    (await cluster.nodes[1].get(found.thumbnail)).headers.get('content-type'),
    'image/jpeg',
  );
  await cluster.admin(
    'DELETE',
    `/api/admin/channels/bob/broadcasts/${found.broadcast}`,
    undefined,
    cluster.nodes[1],
  );
  await allFind('lantern', (a) => a.broadcasts.length === 0 && a.channels.length === 2);
});

test('a new title replaces the old one, also on a node that was down', async () => {
  const [, , third] = cluster.nodes;
  await third.kill('SIGTERM');
  await cluster.admin('POST', '/api/admin/channels/alice', { title: 'Paper Boats' });
  await cluster.admin('POST', '/api/admin/channels/bob', { title: 'Paper Planes' });
  third.start();
  const { channels } = await allFind('paper', (a) => a.channels.length === 2);
  assert.deepEqual(channels.map((c) => c.title).sort(), ['Paper Boats', 'Paper Planes']);
  assert.deepEqual(await ask(third, 'lantern'), nothing);
});
