// A relay of 0.3 at a new node. It can only purge whole channels, which interrupts their video.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { bytesOf, statusOf, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { format3Program } from '../lib/released.mjs';
import { picture } from '../lib/room.mjs';

const EMOTE = '/api/channels/river/emotes/wave';

test('it purges for a removed emote, but not for uploads', async (t) => {
  const cluster = await Cluster.start('', undefined, 1, { plain: 'it has one node', direct: true });
  t.after(() => cluster.stop());
  const { owner } = await studio(cluster, 'river');
  const relay = Object.assign(await Relay.create(cluster), { program: format3Program() });
  relay.start();
  await relay.ready();
  const change = (...request) => until('a change', async () => (await owner.api(...request)).ok);
  const purges = () => relay.metric('weir_relay_purges_total{scope="channel"}');

  const before = await purges();
  for (const path of ['/api/me/picture', '/api/channels/river/artwork/banner', EMOTE]) {
    await change('PUT', path, picture(1));
  }
  await until('the emote', () => bytesOf(relay, EMOTE));
  await change('DELETE', EMOTE);
  await until('its end', async () => (await statusOf(relay, EMOTE)) === 404);
  assert.equal(await purges(), before + 1);
});

test('it steers nobody to itself when it is drained', async (t) => {
  const cluster = await Cluster.start('', undefined, 1, { plain: 'it has one node', direct: true });
  t.after(() => cluster.stop());
  const older = Object.assign(await Relay.create(cluster), { program: format3Program() });
  older.start();
  const newer = await Relay.start(cluster);
  const offered = async () => (await older.json('/api/relay/steer?channel=river')).relays;
  await until('both relays', async () => (await offered()).length === 2);
  await cluster.admin('PUT', `/api/admin/relays/${older.name}/drain`);
  await until('only the other one', async () => {
    return (await offered()).map(({ name }) => name).join() === newer.name;
  });
});
