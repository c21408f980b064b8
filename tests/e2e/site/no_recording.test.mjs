// A channel that keeps no recordings.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { account } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start('media.ladder = none\nmedia.grace_ms = 3000', undefined, 1);
});
after(() => cluster?.stop());

test('only the broadcasts that start while the setting is on are erased', async (t) => {
  const [node] = cluster.nodes;
  await account(cluster, 'mara');
  await cluster.admin('POST', '/api/admin/channels', { name: 'mara', owner: 'mara' });
  const { stream_key: key } = await cluster.admin('POST', '/api/admin/channels/mara/key');
  const streams = async () => (await node.json('/api/streams?channel=mara')).streams;
  const broadcast = async (whileLive = () => undefined) => {
    const encoder = publish(`${node.rtmp}/${key}`, undefined, 'testsrc2=size=320x180:rate=30');
    t.after(() => encoder.stop());
    await until('the stream', () => liveReady(node, 'mara'));
    const { broadcast: id } = await until('its entry', async () => (await streams())[0]);
    await whileLive();
    await encoder.stop();
    await until('its end', async () => (await streams()).length === 0);
    return id;
  };
  const kept = async () =>
    (await node.json('/api/channels/mara/broadcasts')).broadcasts.map((b) => b.broadcast);
  const set = (value) => cluster.cli('channel', 'set', 'mara', 'no_recording', value);

  const earlier = await broadcast(() => set('on'));
  const unwanted = await broadcast(() => set('on'));
  await until('the erasure', async () => !(await kept()).includes(unwanted));
  assert.equal((await node.fetch(`/hls/mara/vod/${unwanted}.m3u8`)).status, 404);
  await set('off');
  const later = await broadcast();
  await until('the list', async () => (await kept()).length === 2);
  assert.deepEqual(await kept(), [later, earlier]);
});
