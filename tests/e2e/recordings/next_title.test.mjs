// A broadcast's last figures are written a few seconds after its end.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { account } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

const API = '/api/channels/mara';

test('a recording keeps its title when the channel gets the next one', async (t) => {
  const cluster = await Cluster.start('media.ladder = none', undefined, 1);
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  await account(cluster, 'mara');
  await cluster.admin('POST', '/api/admin/channels', { name: 'mara', owner: 'mara' });
  await cluster.admin('POST', API, { title: 'Porcelain' });
  const { stream_key: key } = await cluster.admin('POST', '/api/admin/channels/mara/key');
  const encoder = publish(`${node.rtmp}/${key}`, undefined, 'testsrc2=size=320x180:rate=15');
  t.after(() => encoder.stop());
  const { broadcast, playlist } = await until('the stream', () => liveReady(node, 'mara'));
  const read = () => node.json(`${API}/broadcasts/${broadcast}`);
  await until('the first title', async () => (await read()).title === 'Porcelain');

  const master = await node.get(playlist);
  const [variant] = /^[^#].*m3u8$/m.exec(await master.text());
  await node.get(new URL(variant, master.url).pathname);
  await cluster.admin('POST', '/api/admin/channels/mara/end', {});
  await cluster.admin('POST', API, { title: 'Closed today' });
  await until('the last figures', async () => (await read()).views > 0);
  assert.equal((await read()).title, 'Porcelain');
});
