// A user can't repeat cheap requests that cost the cluster much.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { picture } from '../lib/room.mjs';

const REMOVALS = 240;
let cluster;
let turn = 0;

/** The user's requests go to the nodes in turn. */
async function userWithChannel(name) {
  await cluster.channel(name);
  const { token } = await cluster.create(`/api/admin/users/${name}/tokens`, {
    scopes: ['session'],
  });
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
