// Groups as audiences, their lists and their invitation links, on three nodes.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { PROXY_ADDRESS } from '../lib/nginx.mjs';
import { Person } from '../lib/people.mjs';
import { SMALL, studio } from '../lib/recording.mjs';
import { account } from '../lib/room.mjs';

const CONFIG = `${SMALL.replace('accounts partitions=1', 'accounts partitions=3')}
media.ladder = none
accounts.signup = closed`;
const JOIN = '/api/me/memberships';
let cluster, channel, mara, ann, bob, playlist, lesson;

async function ask({ token }, method, path, body) {
  const sent = typeof body === 'string' ? Buffer.from(body) : body;
  const person = Object.assign(new Person(cluster), { turn: ask.turn++ });
  return person.ask(method, path, sent, token ? { authorization: `Bearer ${token}` } : {});
}
ask.turn = 0;

async function must(...request) {
  const answer = await ask(...request);
  assert.ok(answer.status < 300, `${request[2]}: ${answer.message}`);
  return answer;
}

async function newGroup(name, owner = mara) {
  const { id } = await must(owner, 'POST', '/api/me/groups', { name });
  const path = `/api/me/groups/${id}`;
  return { id, path, must: (method, end, body) => must(owner, method, path + end, body) };
}

const signUp = (name, { invitation }) =>
  ask({}, 'POST', '/api/signup', { name, password: 'correct horse', invitation });
const join = (user, { invitation }) => ask(user, 'POST', JOIN, { invitation });

async function expectStatus({ name, token }, status) {
  const headers = { authorization: `Bearer ${token}` };
  for (const node of cluster.nodes) {
    const matches = async () => (await node.fetch(playlist, { headers })).status === status;
    await until(`${status} for ${name}`, matches);
  }
}

before(async () => {
  cluster = await Cluster.start(CONFIG);
  channel = await studio(cluster, 'mara');
  [mara, ann, bob] = [channel.owner, await account(cluster, 'ann'), await account(cluster, 'bob')];
  const recording = await channel.record(2);
  playlist = recording.playlist;
  lesson = `/audience/${recording.broadcast}`;
});
after(() => cluster?.stop());

test('a recording follows the members, and stays closed after the group is deleted', async () => {
  const group = await newGroup('5ä 🎓');
  await channel.must('PUT', lesson, { audience: 'invited', groups: [group.id] });
  await expectStatus(ann, 403);
  await group.must('POST', '/members', 'Name;Username\r\nAnn A.;@Ann\r\n');
  await expectStatus(ann, 200);
  await group.must('PUT', '/members', 'bob');
  await expectStatus(ann, 403);
  await expectStatus(bob, 200);
  assert.equal((await must(bob, 'GET', JOIN)).memberships[0].name, '5ä 🎓');
  assert.deepEqual((await must(bob, 'DELETE', `${JOIN}/${group.id}`)).memberships, []);
  await expectStatus(bob, 403);

  await group.must('POST', '/members', 'ann');
  await expectStatus(ann, 200);
  await group.must('DELETE', '');
  await (await newGroup('5ä 🎓')).must('POST', '/members', 'ann');
  await expectStatus(ann, 403);
});

test('a client of 0.4 keeps the groups, unless it names all who may watch', async () => {
  const groups = [(await newGroup('kept')).id];
  for (const [body, expected] of [
    [{ audience: 'invited' }, groups],
    [{ audience: 'invited', guests: ['bob'] }, groups],
    [{ audience: 'invited', guests: [] }, []],
    [{ audience: 'subscribers', guests: ['bob'] }, []],
  ]) {
    await channel.must('PUT', lesson, { audience: 'invited', groups });
    assert.deepEqual((await channel.must('PUT', lesson, body)).groups, expected);
  }
});

test('all bad rows are reported, and nothing is stored', async () => {
  const group = await newGroup('rows');
  const guests = ['ann@example.org', 'bob', 'Cat Stone', 'nobody'];
  for (const { rows } of [
    await ask(mara, 'POST', `${group.path}/members`, guests.join('\n')),
    await ask(mara, 'POST', '/api/me/guest-list', guests.join('\n')),
    await channel.ask('PUT', lesson, { audience: 'invited', guests }),
  ]) {
    const found = rows.map(({ line, problem }) => `${line} ${problem}`);
    assert.deepEqual(found, ['1 address', '3 invalid', '4 unknown']);
  }
  assert.deepEqual((await group.must('GET', '')).members, []);
});

test('a name must be readable', async () => {
  const { path } = await newGroup('readable');
  for (const name of ['\u3164', `a${'\u0301'.repeat(20)}`]) {
    assert.equal((await ask(mara, 'POST', '/api/me/groups', { name })).status, 400);
    assert.equal((await ask(mara, 'PUT', path, { name })).status, 400);
  }
});

test("nobody manages or uses another's group", async () => {
  const other = await cluster.admin('POST', '/api/admin/groups', { name: 'x', owner: 'bob' });
  const site = await cluster.admin('POST', '/api/admin/groups', { name: 'x' });
  for (const { id } of [other, site]) {
    const link = await cluster.admin('POST', `/api/admin/groups/${id}/invitations`, {});
    for (const [method, path, body] of [
      ['GET', `groups/${id}`],
      ['DELETE', `groups/${id}`],
      ['POST', `groups/${id}/members`, 'mara'],
      ['POST', `groups/${id}/invitations`],
      ['DELETE', `invitations/${link.id}`],
    ]) {
      assert.equal((await ask(mara, method, `/api/me/${path}`, body)).status, 404);
      assert.equal((await ask(mara, method, `/api/admin/${path}`, body)).status, 403);
    }
  }
  const choose = ({ id }) => channel.ask('PUT', lesson, { audience: 'invited', groups: [id] });
  assert.equal((await choose(other)).error, 'unknown_group');
  assert.equal((await choose(site)).status, 200);
  assert.equal((await ask(ann, 'POST', '/api/me/groups', { name: 'x' })).status, 403);
});

test("an operator's link works after the 100 sign-ups of an address", async () => {
  const group = await newGroup('school');
  const ofOwner = await group.must('POST', '/invitations');
  const link = await cluster.admin('POST', '/api/admin/invitations', {});
  const headers = { 'x-forwarded-for': '192.0.2.1', 'x-forwarded-proto': 'https' };
  const statusOf = async (name, { invitation }) => {
    const body = { name, password: 'correct horse', invitation };
    const options = { method: 'POST', localAddress: PROXY_ADDRESS, headers };
    const request = http.request(`${cluster.nodes[0].inner}/api/signup`, options);
    const [response] = await once(request.end(JSON.stringify(body)), 'response');
    return response.resume().statusCode;
  };
  for (let i = 0; i < 100; i++) await statusOf('fay', { invitation: 'wrong' });
  assert.equal(await statusOf('fay', ofOwner), 429);
  assert.equal(await statusOf('fay', link), 201);
  assert.equal(await statusOf('gus', link), 429, 'the link is used up');
});

test("an owner's link creates accounts only if the operator allows it", async () => {
  const group = await newGroup('links');
  const link = await group.must('POST', '/invitations', { channel: 'mara' });
  assert.equal((await signUp('cat', link)).error, 'closed');
  assert.equal((await join(ann, link)).channel, 'mara');
  await group.must('DELETE', '/members/ann');
  assert.equal((await join(ann, link)).error, 'removed_member');
  const ofOperator = await cluster.admin('POST', `/api/admin/groups/${group.id}/invitations`, {});
  assert.equal((await signUp('dan', ofOperator)).joined, true);

  await cluster.admin('PUT', '/api/admin/site/settings', { group_signup: 'owners' });
  for (const node of cluster.nodes) {
    const offer = () => node.json(`/api/invitations/${link.invitation}`);
    await until('the setting', async () => (await offer()).signs_up);
  }
  assert.equal((await signUp('cat', link)).channel, 'mara');
  await must(mara, 'DELETE', `/api/me/invitations/${link.id}`);
  assert.equal((await join(bob, link)).error, 'invitation');
  assert.deepEqual((await group.must('GET', '')).members, ['cat', 'dan']);
});

test("the export has a user's groups, and a deletion erases them", async () => {
  const eve = await account(cluster, 'eve');
  const group = await newGroup('leavers');
  const own = await cluster.admin('POST', '/api/admin/groups', { name: 'own', owner: 'eve' });
  const link = await must(eve, 'POST', `/api/me/groups/${own.id}/invitations`);
  await join(eve, await group.must('POST', '/invitations'));
  const exported = await cluster.admin('GET', '/api/admin/users/eve/export');
  assert.deepEqual([exported.groups[0].name, exported.memberships[0].group], ['own', group.id]);
  await cluster.admin('PUT', '/api/admin/users/eve/suspension', {});
  assert.equal((await join(bob, link)).error, 'invitation');
  await cluster.admin('DELETE', '/api/admin/users/eve');
  await cluster.admin('POST', '/api/admin/users', { name: 'eve', reuse: true });
  assert.equal((await group.must('GET', '')).size, 0);
  assert.deepEqual((await cluster.admin('GET', '/api/admin/groups?owner=eve')).groups, []);
});

test('80 people at once take exactly 30 uses, although a node dies', async () => {
  const group = await newGroup('rush');
  const link = await group.must('POST', '/invitations', { uses: 30 });
  const people = await Promise.all(Array.from({ length: 80 }, (_, i) => account(cluster, `p${i}`)));
  const attempts = people.map((person) =>
    until('a decision', async () => {
      const answer = await join(person, link);
      return answer.status < 500 && answer;
    }),
  );
  await Promise.race(attempts);
  await cluster.nodes[1].kill();
  const answers = await Promise.all(attempts);
  const admitted = people.filter((_, i) => answers[i].joined).map(({ name }) => name);
  const { members, invitations } = await until('the group', () => group.must('GET', ''));
  assert.deepEqual(members, admitted.sort());
  assert.deepEqual([members.length, invitations[0].used], [30, 30]);
});
