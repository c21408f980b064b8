// Webhooks in a cluster that is divided into homes.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { homesSettled, nonHomeOf } from '../lib/homes.mjs';
import { account, knownEverywhere } from '../lib/room.mjs';
import { Receiver } from './receiver.mjs';

let cluster, receiver;
before(async () => {
  receiver = await Receiver.open();
  cluster = await Cluster.start(`webhooks.hosts = ${receiver.host}`, undefined, 3, { fronts: 1 });
  await homesSettled(cluster);
});
after(async () => {
  await cluster?.stop();
  receiver?.close();
});

test('each channel gets its own events, and the site gets all of them', async () => {
  const postAt = (node) => (path, body) => cluster.admin('POST', path, body, node);
  const site = await receiver.register(postAt(cluster.fronts[0]), '/api/admin/webhooks');
  const fan = await account(cluster, 'fan');
  const channels = ['mara', 'noor', 'sora', 'lea'];
  const typesOf = (events, name) =>
    events.filter((event) => event.data.channel === name).map((event) => event.type);
  const expected = ['follow.created', 'subscription.created'];
  for (const name of channels) {
    await cluster.channel(name);
    await knownEverywhere(cluster, name);
    const post = postAt(await nonHomeOf(cluster, name));
    const hook = await receiver.register(post, `/api/channels/${name}/webhooks`);
    await until('a follow', async () => (await fan.api('PUT', `/api/channels/${name}/follow`)).ok);
    await cluster.cli('sub', 'grant', 'fan', name, '--tier', '1', '--key', name);
    const events = await hook.waitForMessages(2);
    assert.deepEqual([typesOf(events, name), events.length], [expected, 2]);
    assert.equal(events[1].data.test, false);
  }
  const all = await site.waitForMessages(2 * channels.length);
  for (const name of channels) assert.deepEqual(typesOf(all, name), expected);
});
