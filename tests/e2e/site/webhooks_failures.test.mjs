// Webhooks when a node is killed, and after a restore.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { Backup } from '../lib/restore.mjs';
import { account, knownEverywhere } from '../lib/room.mjs';
import { HANG, Receiver } from './receiver.mjs';

const DELIVERED = 'weir_webhook_deliveries_total{result="delivered"}';

let cluster, receiver;
before(async () => {
  receiver = await Receiver.open();
  cluster = await Cluster.start(`webhooks.hosts = ${receiver.host}`);
});
after(async () => {
  await cluster?.stop();
  receiver?.close();
});

async function channelWithHook(name) {
  await cluster.channel(name);
  await knownEverywhere(cluster, name);
  const post = (path, body) => until('the newest rules', () => cluster.admin('POST', path, body));
  return receiver.register(post, `/api/channels/${name}/webhooks`);
}

function follow(node, user, channel) {
  const request = { method: 'PUT', headers: { Authorization: `Bearer ${user.token}` } };
  const ask = () => node.fetch(`/api/channels/${channel}/follow`, request);
  return until(`a follow of ${user.name}`, async () => (await ask()).ok);
}

const names = (events) => events.map((event) => event.data.user);

test('events arrive in order and at least once when their sender is killed', async () => {
  const hook = await channelWithHook('mara');
  const users = [];
  for (let i = 0; i < 60; i++) users.push(await account(cluster, `fan${i}`));

  // The first event holds the others back, so that one node sends the second to the fourth.
  let isBlocked = true;
  hook.answer = () => {
    if (isBlocked) return 500;
    return hook.messages.length < 4 ? 200 : HANG;
  };
  for (const user of users.slice(0, 20)) await follow(cluster.nodes[0], user, 'mara');
  const pending = async () => (await cluster.admin('GET', `${hook.path}/deliveries`)).pending;
  await until('a backlog', async () => (await pending()) === 20);
  isBlocked = false;
  await hook.waitForMessages(4);
  const counts = await Promise.all(cluster.nodes.map((node) => node.metric(DELIVERED)));
  const sender = cluster.nodes[counts.findIndex((count) => count >= 2)];
  await sender.kill('SIGKILL');
  hook.answer = () => 200;
  const survivor = cluster.nodes.find((node) => node !== sender);
  for (const user of users.slice(20)) await follow(survivor, user, 'mara');

  assert.deepEqual(
    names(await hook.waitForMessages(users.length)),
    users.map((user) => user.name),
  );
  const ids = hook.requests.map((request) => request.headers['webhook-id']);
  assert.deepEqual(ids, [...ids].sort());
  assert.ok(ids.filter((id) => id === [...new Set(ids)][3]).length > 1);
  sender.start();
  await cluster.ready();
});

test('`weir tasks` lists each task once, and names a node that is down', async () => {
  const hook = await channelWithHook('stuck');
  hook.answer = () => HANG;
  await follow(cluster.nodes[0], await account(cluster, 'waiter'), 'stuck');
  const filter = ['tasks', '--kind', 'webhook', '--channel', 'stuck'];
  const { tasks, totals, nodes } = await until('a running delivery', async () => {
    const list = JSON.parse(await cluster.cli(...filter, '--json'));
    return !list.incomplete && list.tasks[0]?.phase === 'running' && list;
  });
  assert.equal(tasks.length, 1);
  assert.deepEqual([totals.length, totals[0].running, totals[0].queued], [1, 1, 0]);
  assert.deepEqual(
    nodes.map((node) => node.name),
    cluster.nodes.map((node) => node.name),
  );

  const lost = cluster.nodes[2];
  await lost.kill('SIGKILL');
  const output = await until('the list', () => cluster.cli(...filter));
  assert.match(output, new RegExp(`^Warning: the work of ${lost.name} is missing: `, 'm'));
  assert.match(output, /^webhook +stuck /m);
  lost.start();
  await cluster.ready();
  await cluster.admin('DELETE', hook.path);
});

/** Writes only the first record of a change of owner, like a node that dies after it. */
function beginTransfer(channel, owner) {
  const field = (tag, bytes) => Buffer.concat([Buffer.from([...tag, bytes.length]), bytes]);
  const name = field([0x8a, 0], Buffer.from(channel)); // the short tag, 0x0a, would end the line
  const record = field([0x7a], Buffer.concat([name, field([0x12], Buffer.from(owner))]));
  const args = ['log', 'produce', 'accounts', '--key', channel];
  execFileSync(weir, [...args, '--config', cluster.nodes[0].config], { input: record });
}

test('the webhooks of a former owner end, although nobody has removed them', async () => {
  const path = '/api/channels/sold/webhooks';
  const post = (to, body) => cluster.admin('POST', to, body);
  const [working, failing] = [await channelWithHook('sold'), await receiver.register(post, path)];
  failing.answer = () => 500;
  await follow(cluster.nodes[0], await account(cluster, 'before'), 'sold');
  await Promise.all([working.waitForMessages(1), failing.waitForMessages(1)]);

  await account(cluster, 'buyer');
  beginTransfer('sold', 'buyer');
  const owner = async () => (await cluster.nodes[0].json('/api/channels/sold')).owner;
  await until('the new owner', async () => (await owner()) === 'buyer');
  assert.deepEqual((await cluster.admin('GET', path)).webhooks, []);
  await assert.rejects(post(`${working.path}/test`), /not_found/);

  const fresh = await receiver.register(post, path);
  await follow(cluster.nodes[0], await account(cluster, 'later'), 'sold');
  assert.deepEqual(names(await fresh.waitForMessages(1)), ['later']);
  const key = `"webhook/sold.${failing.path.split('/').at(-1)}"`;
  const log = () => cluster.cli('log', 'consume', '--format=json', 'private');
  const isErased = async () => (await log()).split(key).length - 1 >= 2;
  await until('the erasure of the webhook with a backlog', isErased, 120_000, 500);
  assert.deepEqual(names([...working.messages, ...failing.messages]), ['before', 'before']);
});

test('a restored cluster sends nothing until its hold ends, and nothing old', async (t) => {
  const hook = await channelWithHook('noor');
  await follow(cluster.nodes[0], await account(cluster, 'ada'), 'noor');
  await hook.waitForMessages(1);
  hook.answer = () => 500;
  await follow(cluster.nodes[0], await account(cluster, 'ben'), 'noor');
  await hook.waitForMessages(2);
  const backup = await Backup.make(cluster, cluster.dir);
  await backup.pass();
  await Promise.all(cluster.nodes.map((node) => node.kill('SIGKILL')));
  const restored = await backup.restore({ nodes: 1 });
  t.after(() => restored.stop());
  hook.requests = [];
  hook.answer = () => 200;

  await follow(restored.nodes[0], await account(restored, 'cem'), 'noor');
  const pending = async () => (await restored.admin('GET', `${hook.path}/deliveries`)).pending;
  await until('two waiting events', async () => (await pending()) === 2);
  await assert.rejects(restored.admin('POST', `${hook.path}/test`), /on_hold/);
  assert.deepEqual(hook.requests, []);
  await restored.cli('restore', '--finish');
  assert.deepEqual(names(await hook.waitForMessages(2)), ['ben', 'cem']);
});
