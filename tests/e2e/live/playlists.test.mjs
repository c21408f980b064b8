// The worker's node is killed and restarts, and a home moves, while each server has a viewer.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { Encoder, makeFilm } from '../lib/faults/encoder.mjs';
import { allNodes, drain, homesOf } from '../lib/homes.mjs';
import { workerOf } from '../lib/media.mjs';
import { SMALL, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { Witness } from './witness.mjs';

const CONFIG = `${SMALL}media.ladder = none\nrelay.steering = no\nmedia.grace_ms = 60000`;

test('no playlist goes back, and no published part is lost', async (t) => {
  const cluster = await Cluster.start(CONFIG, undefined, 1, {
    direct: 'each viewer stays at one server',
    fronts: 4,
    configOf: (name) => (name === 'n1' ? 'node.home = no' : ''),
  });
  t.after(() => cluster.stop());
  const servers = [...allNodes(cluster), await Relay.start(cluster)];
  const mara = await studio(cluster, 'mara');
  const homes = await homesOf(cluster, 'mara');
  const film = makeFilm(join(cluster.dir, 'live.flv'));
  const encoder = new Encoder({ film, key: mara.key, node: homes[0], nodes: homes });
  t.after(() => encoder.stop());
  const witness = new Witness(t, servers, 'mara');
  await witness.progress(servers, 2);

  // Under load, the worker may run at a node that is no home.
  const killed = homes.find((home) => home === workerOf(cluster, 'mara').node) ?? homes[0];
  const survivors = servers.filter((server) => server !== killed);
  const survivingHome = homes.find((home) => home !== killed);
  await killed.kill('SIGKILL');
  await witness.progress(survivors, 2);
  assert.deepEqual(await witness.missingAt(survivingHome), []);

  killed.start();
  await witness.progress(servers, 1);
  await until('the node', () => killed.get('/readyz'));
  await drain(cluster, survivingHome);
  await witness.progress(servers, 2);
  assert.deepEqual(await witness.missingAt(killed), []);
  assert.ok(witness.newest < 1024, 'numbers were skipped');
});
