// A divided cluster of the released program is upgraded node by node.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Chat, nonce } from '../lib/chat.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { allLogs, allNodes, homesSettled, nonHomeOf } from '../lib/homes.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { releasedProgram } from '../lib/released.mjs';

const API = '/api/channels/pottery';
let cluster, channel, encoder, last;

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

before(async () => {
  const prepare = (node) => Object.assign(node, { program: releasedProgram() });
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
});
after(async () => {
  encoder?.kill('SIGKILL');
  await cluster?.stop();
});

test('a released node gets no clips and no test alerts, and is named in the log', async (t) => {
  const others = allNodes(cluster).filter((node) => node !== last);
  for (const node of others) await upgrade(node);
  for (const node of allNodes(cluster)) {
    await finds(node, 'porcelain', 'broadcasts');
    const { broadcasts, clips = [] } = await search(node, 'wobbly');
    assert.deepEqual([broadcasts, clips], [[], []], node.name);
  }
  const chat = await enter(t, others[0]);
  const id = nonce();
  chat.say({ type: 'test_alert', room: 'pottery', nonce: id });
  assert.equal((await chat.wait((message) => message.nonce === id)).code, 'unavailable');
  const waiting = new RegExp(`rules_waiting .*node=${last.name} reason="it runs an older`);
  await until('the name of the released node', () => waiting.test(allLogs(cluster)), 120_000);
});

test('both work after the last upgrade', async (t) => {
  await upgrade(last);
  for (const node of allNodes(cluster)) await finds(node, 'wobbly', 'clips');
  const chat = await enter(t, last);
  await chat.must('test_alert');
});
