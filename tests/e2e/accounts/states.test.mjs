// Every action of a user, in each state that limits a user. The actions come from the OpenAPI
// document and from the gateway's list of requests, so a new one is tried without a change here.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { picture } from '../lib/room.mjs';

const SAMPLES = {
  tier: 1,
  minor: 500,
  title: 'A title',
  text: 'Some words',
  role: 'vip',
  reason: 'Because',
  user: 'other',
  pattern: 'turnip',
  action: 'block',
  setting: 'unique',
  value: 0,
  seconds: 60,
  options: ['yes', 'no'],
  offset: 0,
  target: 0,
  allow: true,
  id: 0,
  option: 0,
  status: 'cancelled',
  moderator: 'other',
  from: 0,
  channel: 'elsewhere',
  on: true,
  color: '#123456',
  server: 'rtmp://example.org/app/key',
  ladder: '',
  languages: '',
};
const EXTRA = { subscribe: ['tier'], tip: ['text'] };
const OWN_RIGHTS = ['user', 'vip', 'moderator', 'editor'];
/** These show nothing to anybody. */
const WHILE_BANNED = ['PUT /api/channels/{name}/follow', 'DELETE /api/channels/{name}/follow'];
const WITHOUT_ROOM = ['auth', 'ping', 'color', 'mute'];
const READING = ['join', 'leave', 'history', 'state', 'holders'];

let cluster,
  operations,
  requests,
  turn = 0;

before(async () => {
  cluster = await Cluster.start(OPEN_SITE, undefined, 3, { https: true });
  await Member.join(cluster, 'other');
  await Member.streamer(cluster, 'elsewhere');
  const { paths } = await cluster.nodes[0].json('/api/openapi.json');
  operations = Object.entries(paths)
    .flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, about]) => ({
        ...about,
        path,
        method: method.toUpperCase(),
      })),
    )
    .filter((o) => o['x-right'] !== 'anyone' && !o.path.startsWith('/api/admin/'))
    .map((o) => ({
      ...o,
      name: `${o.method} ${o.path}`,
      inChannel: o.path.startsWith('/api/channels/{name}'),
    }));
});
after(() => cluster?.stop());

function bodyOf({ requestBody, path }) {
  if (!requestBody) return undefined;
  if (requestBody.content['image/*']) return picture(1);
  if (!requestBody.content['application/json']) return Buffer.from(SAMPLES.text);
  const names = [
    ...(requestBody.content['application/json'].schema.required ?? []),
    ...(EXTRA[path.split('/').at(-1)] ?? []),
  ];
  return Object.fromEntries(
    names.map((name) => [name, name === 'key' ? randomUUID() : SAMPLES[name]]),
  );
}

function attempt(actor, operation, channel) {
  const path = operation.path
    .replace('{name}', channel)
    .replace('{id}', 'other')
    .replace('{language}', 'en');
  return actor.askOf(cluster.nodes[0], operation.method, path, bodyOf(operation));
}

/** A channel, and an editor of it who is in its room. */
async function scene(t) {
  const channel = `room${++turn}`;
  const owner = await Member.streamer(cluster, channel);
  const actor = await Member.join(cluster, `actor${turn}`);
  await until('the role', () =>
    owner.must('PUT', `/api/channels/${channel}/roles/${actor.name}`, { role: 'editor' }),
  );
  const [room, chat] = [await owner.chat(t, channel), await actor.chat(t, channel)];
  await until('the role', async () => (await chat.must('state')).role === 'moderator');
  requests ??= (await chat.ask('?')).message.replace('type must be one of ', '').split(', ');
  return { channel, owner, actor, room, chat };
}

/** The type of the answer to each request, or its error code. */
async function chatAnswers(chat, channel, types) {
  const answers = {};
  for (const type of types) {
    const from = chat.received.length;
    chat.say({ ...SAMPLES, type, room: channel, nonce: `n${type}${turn}` });
    const answer = await until(
      `the answer to ${type}`,
      () =>
        chat.received
          .slice(from)
          .find((m) => m.nonce === `n${type}${turn}` && m.type !== 'message'),
      60_000,
      25,
    );
    answers[type] = answer.code ?? 'done';
  }
  return answers;
}

const acting = () => requests.filter((type) => ![...WITHOUT_ROOM, ...READING].includes(type));
const those = (answers, match) => Object.keys(answers).filter((name) => match(answers[name]));

async function statuses(actor, list, channel) {
  const all = {};
  for (const operation of list)
    all[operation.name] = (await attempt(actor, operation, channel)).status;
  return all;
}

async function assertNothingShown(room, channel, actor) {
  const { offset } = await room.send('the end');
  await room.sees('message', { offset });
  const shown = room
    .events()
    .filter((e) => e.type !== 'ban' && [e.user, e.by].includes(actor.name));
  assert.deepEqual(shown, [], channel);
}

test('an editor in good standing is refused none of these actions', async (t) => {
  const { channel, actor, chat } = await scene(t);
  const own = operations.filter((o) => o.inChannel && OWN_RIGHTS.includes(o['x-right']));
  assert.ok(own.length > 15 && acting().length > 15);
  const all = await statuses(actor, own, channel);
  assert.deepEqual(
    those(all, (status) => status === 401 || status === 403 || status >= 500),
    [],
  );
  assert.equal(all['POST /api/channels/{name}/tip'], 200);
  assert.equal(all['POST /api/channels/{name}/subscribe'], 200);
  const answers = await chatAnswers(chat, channel, acting());
  assert.deepEqual(those(answers, (code) => code === 'forbidden').sort(), ['raid', 'role']);
});

for (const [state, ban] of [
  ['banned', {}],
  ['timed out', { seconds: 600 }],
]) {
  test(`a user who is ${state} can do nothing in that channel`, async (t) => {
    const { channel, owner, actor, room, chat } = await scene(t);
    await owner.must('PUT', `/api/channels/${channel}/bans/${actor.name}`, ban);
    await chat.sees('ban');
    const all = await statuses(
      actor,
      operations.filter((o) => o.inChannel),
      channel,
    );
    assert.deepEqual(
      those(all, (status) => status !== 403),
      WHILE_BANNED,
    );
    assert.deepEqual(
      those(await chatAnswers(chat, channel, acting()), (code) => code === 'done'),
      [],
    );
    const gift = await (
      await Member.join(cluster, `giver${turn}`)
    ).order(channel, 'subscribe', { tier: 1, to: actor.name });
    assert.equal(gift.error, 'to');
    await actor.must('PUT', `/api/channels/${channel}/follow`);
    await owner.must('POST', `/api/channels/${channel}`, { title: 'After the follow' });
    await room.sees('title');
    await assertNothingShown(room, channel, actor);
    assert.equal(
      (await actor.order('elsewhere', 'tip', { minor: 500, text: 'Hello' })).status,
      200,
    );
  });
}

const ENDS = {
  suspended: (actor) =>
    cluster.admin('PUT', `/api/admin/users/${actor.name}/suspension`, { reason: 'Spam' }),
  deleted: (actor) => cluster.admin('DELETE', `/api/admin/users/${actor.name}`, {}),
};
for (const [state, end] of Object.entries(ENDS)) {
  test(`a user who is ${state} can do nothing, and is not shown`, async (t) => {
    const { channel, owner, actor, room, chat } = await scene(t);
    const { offset } = await chat.send('Earlier words');
    const { cookie } = actor;
    await end(actor);
    await chat.sees('error', { code: 'bad_token' });
    actor.cookie = cookie;
    assert.deepEqual(
      those(await statuses(actor, operations, channel), (status) => status !== 401),
      [],
    );
    const answers = await chatAnswers(chat, channel, [...acting(), 'color', 'mute']);
    assert.deepEqual(
      those(answers, (code) => code !== 'unauthorized'),
      [],
    );
    const login = await new Member(cluster).ask('POST', '/api/login', {
      name: actor.name,
      password: PASSWORD,
    });
    assert.equal(
      login.message,
      state === 'deleted' ? 'wrong name or password' : 'this account is suspended: Spam',
    );
    assert.ok((await owner.order(channel, 'subscribe', { tier: 1, to: actor.name })).status >= 400);
    const reader = await owner.chat(t);
    reader.say({ type: 'join', room: channel, after: offset - 1 });
    assert.equal((await reader.sees('message', { offset })).text, '');
    assert.equal(room.events().filter((e) => e.offset > offset).length, 0);
  });
}

const CLOSURES = {
  suspended: (channel) => cluster.admin('PUT', `/api/admin/channels/${channel}/suspension`, {}),
  'in the trash': (channel) => cluster.admin('DELETE', `/api/admin/channels/${channel}`, {}),
  closed: (channel) => cluster.admin('DELETE', `/api/admin/channels/${channel}`, { now: true }),
};
for (const [state, close] of Object.entries(CLOSURES)) {
  test(`nobody can add anything to a channel that is ${state}`, async (t) => {
    const { channel, owner, actor, room, chat } = await scene(t);
    await close(channel);
    await chat.sees('error', { code: 'room_not_found' });
    const adding = operations.filter((o) => o.inChannel && ['POST', 'PUT'].includes(o.method));
    for (const [person, connection] of [
      [owner, room],
      [actor, chat],
    ]) {
      assert.deepEqual(
        those(await statuses(person, adding, channel), (status) => status !== 403),
        [],
      );
      const answers = await chatAnswers(connection, channel, [...acting(), ...READING]);
      assert.deepEqual(
        those(answers, (code) => code !== 'room_not_found'),
        [],
      );
    }
  });
}
