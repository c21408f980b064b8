// The next owner of a name inherits no channel points, votes or mutes.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { format4Program, upgradeReaches } from '../lib/released.mjs';
import { Backup } from '../lib/restore.mjs';
import { account, openRoom } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

/** Each of the users earns points, writes a message, and votes in a poll that stays open. */
async function takePart(t, cluster, users) {
  const room = await openRoom(t, cluster, 'cinema');
  const { stream_key: key } = await cluster.admin('POST', '/api/admin/channels/cinema/key', {});
  const stream = publish(`${cluster.nodes[0].rtmp}/${key}`);
  t.after(() => stream.stop());
  const poll = { title: 'Which film?', options: ['old', 'new'], seconds: 1800 };
  const { offset: id } = await room.owner.must('poll', poll);
  const guests = [];
  for (const user of users) {
    const guest = await room.guest(user);
    await until('points', () => guest.must('watch'));
    await guest.must('send', { text: 'Hello' });
    await guest.must('vote', { id, option: 0 });
    guests.push(guest);
  }
  await stream.stop();
  return { ...room, id, guests };
}

async function assertFreshStart(cluster, room, name) {
  await until('the reuse', () => cluster.cli('user', 'reuse', name));
  const { token } = await cluster.create(`/api/admin/users/${name}/tokens`, { scopes: ['chat'] });
  const next = await room.enter({ name, token });
  await until('no points', async () => (await next.must('state')).points === 0);
  await next.must('vote', { id: room.id, option: 1 });
  return next;
}

async function usersIn(cluster, table) {
  const lines = (await cluster.cli('views', 'dump', table, '--json')).split('\n').filter(Boolean);
  return lines.map((line) => JSON.parse(line).key.user).join(' ');
}

test('a node that is no home exports, deletes and reuses an account', async (t) => {
  const configOf = (name) => (name === 'n1' ? 'node.home = no' : '');
  const cluster = await Cluster.start('', undefined, 1, { fronts: 3, configOf });
  t.after(() => cluster.stop());
  const room = await takePart(t, cluster, ['ann']);
  await cluster.channel('club');
  const audience = { audience: 'invited', guests: ['ann'] };
  await cluster.admin('PUT', '/api/channels/club/audience', audience);
  const data = await until('the export', async () => {
    const exported = await (await room.guests[0].api('GET', '/api/me/export')).json();
    return exported.invitations.length === 1 && exported;
  });
  assert.deepEqual(data.chat_rooms, [{ channel: 'cinema' }]);
  const points = data.points.map((one) => [one.channel, one.points, one.vote.id]);
  assert.deepEqual(points, [['cinema', 10, room.id]]);

  const mutes = (names) =>
    until(
      `mutes of ${names}`,
      async () => String((await room.owner.must('state')).muted) === names,
    );
  await room.owner.must('mute', { user: 'ann' });
  await mutes('ann');
  await cluster.cli('user', 'delete', 'ann');
  await mutes('');
  await until('no invitation', async () => (await usersIn(cluster, 'account_guests')) === '');
  await assertFreshStart(cluster, room, 'ann');
  await room.owner.sees('poll', { votes: [1, 1] });
  await mutes('');
  await room.owner.must('mute', { user: 'ann' });
  await mutes('ann');
});

test('accounts that 0.4 has deleted are cleaned after the finalization', async (t) => {
  const prepare = (one) => (one.program = format4Program());
  const frequentRounds = 'log.topic = chat partitions=2 retain_ms=3s';
  const cluster = await Cluster.start(frequentRounds, undefined, 1, { prepare });
  t.after(() => cluster.stop());
  const room = await takePart(t, cluster, ['ann', 'bob', 'eve']);
  await account(cluster, 'idle');
  for (const user of ['ann', 'bob', 'eve', 'idle']) await cluster.cli('user', 'delete', user);
  await cluster.cli('user', 'reuse', 'eve');

  const [node] = cluster.nodes;
  await node.kill('SIGTERM');
  Object.assign(node, { program: weir }).start();
  await upgradeReaches(cluster, 'pending');
  assert.equal(await usersIn(cluster, 'chat_points'), 'ann bob eve');
  await cluster.cli('user', 'reuse', 'idle');
  await assert.rejects(cluster.cli('user', 'reuse', 'ann'), { stderr: /weir cluster finalize/ });

  await cluster.cli('cluster', 'finalize');
  await assertFreshStart(cluster, room, 'ann');
  await until('the round', async () => (await usersIn(cluster, 'chat_members')) === 'eve');
  assert.equal(await usersIn(cluster, 'chat_points'), 'ann eve');
});

test('a restore with more partitions keeps later erasures, unless a user is exempt', async (t) => {
  const cluster = await Cluster.start('', undefined, 1);
  t.after(() => cluster.stop());
  const backup = await Backup.make(cluster, cluster.dir);
  await takePart(t, cluster, ['ann', 'bob']);
  await backup.pass();
  const timeMs = Math.ceil(Date.now() / 1000) * 1000;
  await until('the next second', () => Date.now() > timeMs);
  for (const user of ['ann', 'bob']) await cluster.cli('user', 'delete', user);
  await backup.pass();

  const args = ['--time', new Date(timeMs).toISOString(), '--exempt', 'bob', '--partitions', '16'];
  const restored = await backup.restore({ nodes: 1, args });
  t.after(() => restored.stop());
  assert.equal(await usersIn(restored, 'chat_points'), 'bob');
  await restored.cli('user', 'delete', 'bob');
  assert.equal(await usersIn(restored, 'chat_points'), '');
});

test('0.4 runs a restore to before the finalization, despite later erasures', async (t) => {
  const prepare = (one) => {
    one.program = format4Program();
  };
  const cluster = await Cluster.start('', undefined, 1, { prepare });
  t.after(() => cluster.stop());
  await takePart(t, cluster, ['ann', 'bob']);
  const [node] = cluster.nodes;
  await node.kill('SIGTERM');
  Object.assign(node, { program: weir }).start();
  await upgradeReaches(cluster, 'pending');
  const backup = await Backup.make(cluster, cluster.dir);
  await backup.pass();
  const timeMs = Math.ceil(Date.now() / 1000) * 1000;
  await until('the next second', () => Date.now() > timeMs);
  await cluster.cli('cluster', 'finalize');
  await until('the index', () => cluster.cli('views', 'dump', 'engine_erasure_index', '--json'));
  await cluster.cli('user', 'delete', 'ann');
  assert.equal(await usersIn(cluster, 'chat_points'), 'bob');
  await backup.pass();

  const args = ['--time', new Date(timeMs).toISOString()];
  const restored = await backup.restore({ nodes: 1, args, prepare });
  t.after(() => restored.stop());
  await until('a deletion', () => restored.cli('user', 'delete', 'bob'));
  await restored.cli('user', 'reuse', 'ann');
  await restored.nodes[0].kill('SIGTERM'); // 0.4 does not flush its views for a dump
  assert.equal(await usersIn(restored, 'chat_points'), 'ann bob'); // and it can't erase points
});
