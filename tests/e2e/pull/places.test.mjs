// Sources that can't stream, or may not, leave a node's only place to others.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { Backup } from '../lib/restore.mjs';
import { setTiming } from '../lib/time/timing.mjs';
import { Camera, footage } from './camera.mjs';
import { Source, startSite } from './sources.mjs';

setTiming({ CAMERA_REST: 4000 });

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

test('a wrong password gets two tries, none after a restart, and more when set again', async () => {
  const camera = await Camera.start(film, { algorithm: 'MD5', password: 'right' });
  const source = await Source.set(cluster, camera.urlWith('wrong'));
  await source.becomes('login');
  await assertPlaceIsFree();
  await source.node.kill('SIGTERM');
  source.node.start();
  await cluster.settled();
  await assertPlaceIsFree();
  assert.equal((await source.becomes('login')).failures, 2);
  assert.equal(camera.connections, 2);
  camera.password = 'wrong';
  await source.ask('PUT', { address: camera.urlWith('wrong') });
  await source.becomes('live');
  await source.ask('DELETE');
});

test('a camera that has got no password is tried again soon', async () => {
  for (const [options, password] of [
    [{ status: 403 }],
    [{ algorithm: 'MD5', password: 'right' }],
    [{ algorithm: 'SHA-1', password: 'right' }, 'right'],
  ]) {
    const camera = await Camera.start(film, options);
    const source = await Source.set(cluster, password ? camera.urlWith(password) : camera.url);
    await until('a third try', () => camera.connections >= 3);
    await source.fails('login');
  }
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
  await source.ask('DELETE');
});

test('a restored site connects to no camera until the restore is finished', async (t) => {
  const camera = await Camera.start(film);
  const source = await Source.set(cluster, camera.url);
  const backup = await Backup.make(cluster, cluster.dir);
  await backup.pass();
  await source.node.kill('SIGTERM');
  const { connections } = camera;

  const prepare = () => 'pull.hosts = 127.0.0.1\nmedia.ladder = none\n';
  const restored = await backup.restore({ nodes: 1, prepare });
  t.after(() => restored.stop());
  Object.assign(source, { cluster: restored, node: restored.nodes[0] });
  await restored.cli('replay', '--verify');
  await source.becomes('waiting');
  assert.equal(await source.node.metric('weir_pull_sources'), 0);
  assert.equal(camera.connections, connections);
  await restored.cli('restore', '--finish');
  await source.becomes('live');
});
