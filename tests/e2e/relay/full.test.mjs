// Steering passes over a relay that is about to refuse connections.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Relay } from '../lib/relay.mjs';

const CONNECTIONS_MAX = 10;

test('a relay is overloaded near its limit of connections, until many have left', async (t) => {
  const cluster = await Cluster.start('', undefined, 1, { plain: 'it has one node', direct: true });
  t.after(() => cluster.stop());
  const config = `chat.connections_max = ${CONNECTIONS_MAX}`;
  const relays = await Relay.startMany(cluster, 2, { config });
  await cluster.channel('river');
  const offered = async () =>
    (await cluster.nodes[0].json('/api/nodes?channel=river')).relays.map(({ name }) => name);
  const [first, second] = await until('both relays', async () => {
    const names = await offered();
    return names.length === 2 && names;
  });

  const { ws } = relays.find(({ name }) => name === first);
  const chats = [];
  while (chats.length < CONNECTIONS_MAX - 1) chats.push(await Chat.open(ws));
  await until('only the other relay', async () => String(await offered()) === second);
  const listed = (await cluster.admin('GET', '/api/admin/relays')).relays;
  assert.equal(listed.find(({ name }) => name === first).state, 'overloaded');

  await Promise.all(chats.splice(CONNECTIONS_MAX / 2).map((chat) => chat.close()));
  await until('the first choice again', async () => (await offered())[0] === first);
  await Promise.all(chats.map((chat) => chat.close()));
});

test('a relay is overloaded when its uplink is nearly full', async (t) => {
  const cluster = await Cluster.start('', undefined, 1, { plain: 'it has one node', direct: true });
  t.after(() => cluster.stop());
  const relay = await Relay.start(cluster, { config: 'relay.uplink_mbit = 1' });
  const listed = async () => (await cluster.admin('GET', '/api/admin/relays')).relays[0];
  await until('its uplink', async () => (await listed()).uplink_mbit === 1);
  await until('overload', async () => {
    const headers = { 'Accept-Encoding': 'identity' };
    await (await relay.fetch('/api/openapi.json', { headers })).arrayBuffer();
    return (await listed()).state === 'overloaded';
  });
});
