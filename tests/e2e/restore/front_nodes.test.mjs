// The log is restored at its old addresses, while the front nodes keep their data folders.
import assert from 'node:assert/strict';
import { readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { homesSettled } from '../lib/homes.mjs';
import { Backup } from '../lib/restore.mjs';

let cluster;
let early;
let late;

async function newUser(name) {
  await cluster.user(name);
  return cluster.admin('POST', `/api/admin/users/${name}/tokens`, { scopes: ['account'] });
}

async function statusAt(node, { token }) {
  const answer = await node.fetch('/api/me', { headers: { Authorization: `Bearer ${token}` } });
  await answer.text();
  return answer.status;
}

async function assertRefusal(front) {
  await until(`the end of ${front.name}`, () => front.ended);
  assert.equal(front.ended.code, 1);
  assert.match(front.logTail(), /views are of another cluster.*recover --join/);
}

before(async () => {
  cluster = await Cluster.start('', undefined, 1, { fronts: 2 });
  const [node] = cluster.nodes;
  early = await newUser('early');
  const backup = await Backup.make(cluster, cluster.dir);
  await backup.pass();
  late = await newUser('late');
  for (const front of cluster.fronts) {
    await until('the late user', async () => (await statusAt(front, late)) === 200);
  }
  await cluster.fronts[1].kill('SIGTERM');
  await node.kill();
  rmSync(join(node.dir, 'data'), { recursive: true });
  await backup.must(...backup.restoreArgs(node.config));
  node.start();
});
after(() => cluster?.stop());

test('a running front node stops, and again after a start', async () => {
  const [front] = cluster.fronts;
  await assertRefusal(front);
  rmSync(join(front.dir, 'data/homes'));
  front.start();
  await assertRefusal(front);
});

test('so does one whose views are of a version without the mark', async () => {
  const front = cluster.fronts[1];
  const views = join(front.dir, 'data/views');
  const mark = readdirSync(views).find((name) => name.startsWith('cluster-'));
  rmSync(join(views, mark));
  front.start();
  await assertRefusal(front);
});

test('after the remedy, they have the restored data', async () => {
  for (const front of cluster.fronts) {
    await cluster.run(front, 'cluster', 'recover', '--join', '--yes');
    front.start();
  }
  await homesSettled(cluster);
  for (const front of cluster.fronts) {
    await until('the early user', async () => (await statusAt(front, early)) === 200);
    assert.equal(await statusAt(front, late), 401);
  }
  await cluster.cli('replay', '--verify');
});

test('a node whose disk for video is gone has a problem until it is back', async () => {
  const [node] = cluster.nodes;
  const [store, away, disk] = ['data/store', 'away', 'disk'].map((name) => join(node.dir, name));
  const problem = async () => (await cluster.admin('GET', '/api/admin/nodes')).nodes[0].problem;
  renameSync(store, away);
  symlinkSync(disk, store);
  await until('the problem', async () => /can't store video/.test(await problem()));
  assert.equal(await node.metric('weir_disk_video_failing'), 1);
  renameSync(away, disk);
  await until('no problem', async () => (await problem()) === null);
});
