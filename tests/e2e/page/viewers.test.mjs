// Viewers are counted once each over all nodes, and each broadcast keeps its figures.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { Person, signUpReady } from '../lib/people.mjs';
import { publish } from '../lib/stream.mjs';

let cluster, stream;

before(async () => {
  cluster = await Cluster.start('accounts.signup = open');
  await signUpReady(cluster);
  const { key } = await cluster.channel('alice', 'A quiet evening');
  await cluster.admin('POST', '/api/admin/channels/alice', { category: 'Music' });
  stream = publish(`${cluster.nodes[0].rtmp}/${key}`);
  await until('a playlist', () => cluster.nodes[1].get('/hls/alice/master.m3u8'));
});
after(async () => {
  await stream?.stop();
  await cluster?.stop();
});

test('a person counts once, on any node, with any number of devices', async () => {
  const bob = new Person(cluster);
  await bob.must('POST', '/api/signup', { name: 'bob', password: 'correct horse' });
  const phone = new Person(cluster);
  await phone.must('POST', '/api/login', { name: 'bob', password: 'correct horse' });
  const watch = (node, headers) => fetch(`${node.http}/hls/alice/source.m3u8`, { headers });
  const counts = await until('three viewers on all nodes', async () => {
    for (const node of cluster.nodes) {
      await watch(node, { 'user-agent': 'guest one' });
      await watch(node, { cookie: bob.cookie });
      await watch(node, { cookie: phone.cookie, 'user-agent': 'phone' });
    }
    await watch(cluster.nodes[2], { 'user-agent': 'guest two' });
    const all = await Promise.all(
      cluster.nodes.map(async (n) => (await n.json('/api/streams')).streams[0].viewers),
    );
    return all.every((n) => n >= 3) && all;
  });
  assert.deepEqual(counts, [3, 3, 3]);
  const [{ thumbnail, ...music }, ...others] = (await cluster.nodes[0].json('/api/categories'))
    .categories;
  assert.deepEqual(
    [music, others, thumbnail === null || thumbnail.endsWith('.jpg')],
    [{ name: 'Music', channels: 1, viewers: 3 }, [], true],
  );
});

test('a broadcast keeps its title, category, peak and views', async () => {
  await stream.stop();
  const [broadcast] = await until('its figures', async () => {
    const { broadcasts } = await cluster.nodes[2].json('/api/channels/alice/broadcasts');
    return broadcasts[0].peak_viewers > 0 && broadcasts;
  });
  assert.deepEqual(
    [broadcast.title, broadcast.category, broadcast.peak_viewers, broadcast.views],
    ['A quiet evening', 'Music', 3, 3],
  );
});

test('equal browsers at one address count by their names, up to a limit', async () => {
  const [node] = cluster.nodes;
  stream = publish(`${node.rtmp}/${(await cluster.channel('school')).key}`);
  for (const [pupils, viewers] of [
    [20, 20],
    [300, 256],
  ]) {
    await until(
      `${viewers} viewers`,
      async () => {
        for (let i = 0; i < pupils; i++) {
          const headers = { cookie: `weir_viewer=_pupil${i}` };
          await (await fetch(`${node.http}/hls/school/source.m3u8`, { headers })).text();
        }
        return (await node.json('/api/streams?channel=school')).streams[0].viewers === viewers;
      },
      undefined,
      1000,
    );
  }
});
