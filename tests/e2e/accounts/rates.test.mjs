// A user can't repeat cheap requests that cost the cluster much.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { picture } from '../lib/room.mjs';

const PAGE = 1000;
const WHOLE_LISTS = 12;
const REMOVALS = 240;
let cluster;
let turn = 0;

/** The user's requests go to the nodes in turn. */
async function userWithChannel(name, role) {
  await cluster.channel(name);
  if (role) await cluster.admin('PUT', `/api/admin/users/${name}/role`, { role });
  const { token } = await cluster.create(`/api/admin/users/${name}/tokens`, { scopes: ['session'] });
  async function ask(method, path, body) {
    const node = cluster.nodes[turn++ % cluster.nodes.length];
    const headers = { authorization: `Bearer ${token}` };
    const answer = await node.fetch(path, { method, body, headers });
    return { ...(await answer.json()), status: answer.status };
  }
  await Promise.all(cluster.nodes.map(() => ask('GET', '/api/me'))); // each node catches up
  return ask;
}

const picturesOf = (name) => [
  '/api/me/picture',
  `/api/channels/${name}/emotes/wave`,
  `/api/channels/${name}/artwork/banner`,
];

async function privateRecords() {
  const replicas = JSON.parse(await cluster.cli('log', 'describe', 'private', '--json'));
  return replicas.filter((r) => r.leading).reduce((sum, r) => sum + r.high_watermark, 0);
}

before(async () => {
  cluster = await Cluster.start('');
});
after(() => cluster?.stop());

test('only the removal of something that exists is written', async () => {
  const ann = await userWithChannel('ann');
  for (const path of picturesOf('ann')) {
    await until(path, async () => (await ann('PUT', path, picture(1, '100x100'))).status === 200);
  }
  const earlier = await privateRecords();
  for (const path of [...picturesOf('ann'), ...picturesOf('ann')]) {
    assert.equal((await ann('DELETE', path)).status, 200, path);
  }
  assert.equal((await ann('DELETE', '/api/me/factor')).status, 201);
  for (const path of ['users/ann/picture', 'channels/ann/emotes/wave', 'site/logo']) {
    await cluster.admin('DELETE', `/api/admin/${path}`, {});
  }
  assert.equal(await privateRecords(), earlier + picturesOf('ann').length);
});

test('removals of pictures have a rate', async () => {
  const bob = await userWithChannel('bob');
  const removeAll = () => Promise.all(picturesOf('bob').map((path) => bob('DELETE', path)));
  for (let n = 0; n < REMOVALS; n += picturesOf('bob').length) {
    for (const { status } of await removeAll()) assert.equal(status, 200);
  }
  for (const { error } of await removeAll()) assert.equal(error, 'rate_limited');
});

test('whole lists have a rate once they exceed a page, except for the staff', async () => {
  const [eva, staff] = [await userWithChannel('eva'), await userWithChannel('sam', 'staff')];
  const paths = ['/api/channels', '/api/channels?language='];
  async function getsLists(ask, n, channels) {
    for (let i = 0; i < n; i++) {
      const answer = await ask('GET', paths[i % paths.length]);
      assert.deepEqual([answer.channels?.length, answer.next], [channels, undefined]);
    }
  }
  const countAt = async () => (await staff('GET', paths[0])).channels.length;
  async function growTo(total) {
    const names = Array.from({ length: total }, (_, i) => `extra${i}`).slice(await countAt());
    const create = (name) => cluster.create('/api/admin/channels', { name, owner: 'sam' });
    while (names.length > 0) await Promise.all(names.splice(0, 25).map(create));
    await until('the channels on all nodes', async () =>
      (await Promise.all(cluster.nodes.map(countAt))).every((n) => n === total));
  }
  await growTo(PAGE);
  await getsLists(eva, WHOLE_LISTS + 1, PAGE);
  await growTo(PAGE + 1);
  await getsLists(eva, WHOLE_LISTS, PAGE + 1);
  for (const path of paths) {
    const { status, message } = await eva('GET', path);
    assert.equal(status, 429);
    assert.match(message, /without `limit`/);
  }
  assert.equal((await eva('GET', `/api/channels?limit=${PAGE}`)).channels.length, PAGE);
  await getsLists(staff, WHOLE_LISTS + 1, PAGE + 1);
});
