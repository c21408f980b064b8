// Sources that can't stream leave a node's only place to others.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { Camera, footage } from './camera.mjs';
import { Source, startSite } from './sources.mjs';

const film = footage(1);
let cluster;

async function assertPlaceIsFree() {
  const other = await Source.set(cluster, (await Camera.start(film)).url);
  await other.becomes('live');
  await other.ask('DELETE');
  await until('no holder', async () => (await other.node.metric('weir_pull_sources')) === 0);
}

before(async () => {
  cluster = await startSite(1, 'pull.sources_max = 1');
});
after(() => cluster?.stop());

test('a wrong password is not repeated after a restart, but when it is set again', async () => {
  const camera = await Camera.start(film, { algorithm: 'MD5', password: 'right' });
  const source = await Source.set(cluster, camera.urlWith('wrong'));
  await source.becomes('login');
  await assertPlaceIsFree();
  await source.node.kill('SIGTERM');
  source.node.start();
  await cluster.settled();
  await assertPlaceIsFree();
  assert.equal((await source.becomes('login')).failures, 1);
  assert.equal(camera.connections, 1);
  camera.password = 'wrong';
  await source.ask('PUT', { address: camera.urlWith('wrong') });
  await source.becomes('live');
  await source.ask('DELETE');
});

test('a suspended channel has no place', async () => {
  const source = await Source.set(cluster, (await Camera.start(film)).url);
  await source.becomes('live');
  await cluster.cli('channel', 'suspend', source.name, '--reason', 'a test');
  await assertPlaceIsFree();
  await source.becomes('suspended');
});

test('a failing camera gives up its place, keeps its status, and returns by itself', async () => {
  const camera = await Camera.start(film, { status: 453 });
  const source = await Source.set(cluster, camera.url);
  await source.becomes('refused');
  await assertPlaceIsFree();
  assert.equal((await source.becomes('refused')).detail, 'It answers with status 453.');
  camera.status = 200;
  await source.becomes('live');
});
