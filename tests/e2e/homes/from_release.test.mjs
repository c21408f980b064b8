// A divided cluster of 0.3 is upgraded node by node.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Chat, nonce } from '../lib/chat.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { allLogs, allNodes, homesSettled, nonHomeOf } from '../lib/homes.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { format3Program } from '../lib/released.mjs';

const API = '/api/channels/pottery';
const FANS = ['ann', 'bea', 'cleo', 'dora', 'eli', 'finn'];
let cluster, channel, encoder, last, earlierFollows;
const tokens = {};

const search = (node, q) => until('a search', () => node.json(`/api/search?q=${q}`));
const finds = (node, q, list) =>
  until(`${q} at ${node.name}`, async () => (await search(node, q))[list].length === 1);

async function upgrade(node) {
  await node.kill('SIGTERM');
  node.program = weir;
  node.start();
  await until(`${node.name} ready`, () => node.get('/readyz'));
  await homesSettled(cluster);
}

async function enter(t, node) {
  const login = { room: 'pottery', token: channel.owner.token };
  const chat = await until('the room', () => Chat.open(node.ws, login));
  t.after(() => chat.close());
  return chat;
}

function askAs(name, node, method, path) {
  const headers = { authorization: `Bearer ${tokens[name]}` };
  return until(`${method} ${path} at ${node.name}`, async () => {
    const answer = await node.fetch(path, { method, headers });
    return answer.ok && answer.json();
  });
}

const followsOf = async (name, node) => (await askAs(name, node, 'GET', '/api/me/follows')).follows;

/** Every node shows the change to its user, once it has folded it. */
async function setFollow(name, node, method, followers) {
  assert.equal((await askAs(name, node, method, `${API}/follow`)).followers, followers);
  const expected = method === 'PUT' ? 1 : 0;
  for (const other of allNodes(cluster)) {
    const shows = async () => (await followsOf(name, other)).length === expected;
    await until(`the follows of ${name} at ${other.name}`, shows);
  }
}

/** 0.3 has no list of followers. */
async function expectFollowers(names) {
  for (const node of allNodes(cluster)) {
    if (node.program === weir) {
      await until(`the followers ${names} at ${node.name}`, async () => {
        const { followers } = await askAs('pottery', node, 'GET', `${API}/followers`);
        return isDeepStrictEqual(followers.map(({ user }) => user).sort(), names);
      });
    }
    await until('their number', async () => (await node.json(API)).followers === names.length);
    assert.deepEqual(await followsOf('ann', node), earlierFollows);
  }
}

before(async () => {
  const prepare = (node) => Object.assign(node, { program: format3Program() });
  const options = { fronts: 1, prepare, direct: 'it chooses the nodes' };
  cluster = await Cluster.start('media.ladder = none', undefined, 3, options);
  const [node] = cluster.nodes;
  channel = await cluster.channel('pottery', 'Porcelain');
  encoder = send(await makeClip(`${cluster.dir}/clip.mp4`), `${node.rtmp}/${channel.key}`);
  const clip = () => cluster.admin('POST', `${API}/clips`, { title: 'Wobbly', seconds: 5 });
  await until('a clip', clip, 60_000, 1000);
  await cluster.admin('POST', '/api/admin/channels/pottery/end', {});
  encoder.kill('SIGKILL');
  await finds(node, 'porcelain', 'broadcasts');
  last = await nonHomeOf(cluster, 'pottery');
  for (const name of FANS) await cluster.create('/api/admin/users', { name });
  for (const name of ['pottery', ...FANS]) {
    const path = `/api/admin/users/${name}/tokens`;
    tokens[name] = (await cluster.create(path, { scopes: ['session'] })).token;
  }
  for (const name of ['ann', 'bea', 'cleo']) await askAs(name, node, 'PUT', `${API}/follow`);
  earlierFollows = await followsOf('ann', node);
});
after(async () => {
  encoder?.kill('SIGKILL');
  await cluster?.stop();
});

test('a node of 0.3 gets no clips and no test alerts, and is named in the log', async (t) => {
  const others = allNodes(cluster).filter((node) => node !== last);
  for (const node of others) await upgrade(node);
  for (const node of allNodes(cluster)) {
    await finds(node, 'porcelain', 'broadcasts');
    assert.deepEqual((await search(node, 'wobbly')).broadcasts, [], node.name);
  }
  const chat = await enter(t, others[0]);
  const id = nonce();
  chat.say({ type: 'test_alert', room: 'pottery', nonce: id });
  assert.equal((await chat.wait((message) => message.nonce === id)).code, 'unavailable');
  const waiting = new RegExp(`rules_waiting .*node=${last.name} reason="it runs an older`);
  await until('the name of the older node', () => waiting.test(allLogs(cluster)), 120_000);
});

test('follows change at both versions', async () => {
  const upgraded = allNodes(cluster).find((node) => node !== last);
  await setFollow('dora', upgraded, 'PUT', 4);
  await expectFollowers(['ann', 'bea', 'cleo', 'dora']);
  await setFollow('eli', last, 'PUT', 5);
  await expectFollowers(['ann', 'bea', 'cleo', 'dora', 'eli']);
});

test('follows change during their move, which outlasts a crash', async () => {
  await upgrade(last);
  await setFollow('bea', last, 'DELETE', 4);
  await until('the import', () => /follows_imported/.test(allLogs(cluster)), 120_000);
  for (const node of allNodes(cluster)) await node.kill();
  for (const node of allNodes(cluster)) node.start();
  for (const node of allNodes(cluster)) await until('a restart', () => node.get('/readyz'));
  await setFollow('finn', await nonHomeOf(cluster, 'finn'), 'PUT', 5);
  await expectFollowers(['ann', 'cleo', 'dora', 'eli', 'finn']);
  await until('the end of the move', () => /follows_moved/.test(allLogs(cluster)), 120_000);
  await setFollow('cleo', last, 'DELETE', 4);
  await cluster.admin('DELETE', '/api/admin/users/dora', {});
  await expectFollowers(['ann', 'eli', 'finn']);
  const exported = await askAs('ann', await nonHomeOf(cluster, 'ann'), 'GET', '/api/me/export');
  assert.deepEqual(exported.follows, earlierFollows);
  await cluster.cli('replay', '--verify');
});

test('clips and test alerts work after the last upgrade', async (t) => {
  for (const node of allNodes(cluster)) await finds(node, 'wobbly', 'clips');
  const chat = await enter(t, last);
  await chat.must('test_alert');
});
