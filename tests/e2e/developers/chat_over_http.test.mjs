// Posting to a room and listing its users over HTTP, and the fields of notices. Each runs at a
// home, at a node that is none, and at a relay.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { openIrc } from '../lib/irc.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { Relay } from '../lib/relay.mjs';
import { account, openRoom } from '../lib/room.mjs';

let cluster, front, relay, servers;
before(async () => {
  const site = OPEN_SITE.replace('chat.rate_ms = 0', 'limits.request_ms_per_address = 0');
  const configOf = (name) => (name === 'n1' ? '' : 'node.home = no');
  cluster = await Cluster.start(site, undefined, 1, { fronts: 1, configOf });
  [front] = cluster.fronts;
  relay = await Relay.start(cluster);
  servers = [cluster.nodes[0], front, relay];
});
after(() => cluster?.stop());

async function tokenOf(name, ...scopes) {
  return (await cluster.create(`/api/admin/users/${name}/tokens`, { scopes })).token;
}

async function ask(server, token, path, body, headers = {}) {
  const response = await fetch(`${server.http}/api/channels/${path}`, {
    method: body ? 'POST' : 'GET',
    headers: { authorization: `Bearer ${token}`, ...headers },
    body: JSON.stringify(body),
  });
  return { ...(await response.json()), status: response.status, headers: response.headers };
}

test('a posted message counts once, at any server', async (t) => {
  const { owner } = await openRoom(t, cluster, 'river');
  const token = await tokenOf('river', 'chat');
  const ways = [
    [{ text: 'by nonce', nonce: 'n1' }, {}],
    [{ text: 'by key' }, { 'idempotency-key': 'k1' }],
    [{ text: 'by long key' }, { 'idempotency-key': 'k'.repeat(200) }],
  ];
  for (const [body, headers] of ways) {
    for (const server of servers) {
      const answer = await ask(server, token, 'river/chat', body, headers);
      assert.equal(answer.status, 200, answer.message);
      const { offset, nonce } = await owner.sees('message', { text: body.text });
      assert.deepEqual([answer.offset, answer.nonce], [offset, nonce]);
    }
  }
  const [first, byKey] = owner.events();
  const reply = { text: 'nods', style: 'action', reply_to: first.offset };
  await ask(relay, token, 'river/chat', reply);
  assert.equal((await owner.sees('message', { style: 'action' })).reply.text, 'by nonce');
  assert.deepEqual([byKey.nonce, owner.events().length], ['k1', 4]);
});

test('a posted message passes the checks of the WebSocket', async (t) => {
  const { owner } = await openRoom(t, cluster, 'lake');
  const post = async (name, body, room = 'lake') => {
    const { token } = await account(cluster, name);
    return ask(front, token, `${room}/chat`, body);
  };
  const refusal = (answer) => `${answer.status} ${answer.error}`;
  assert.equal(refusal(await post('ann', { text: '\u200b' })), '400 bad_text');
  assert.equal(refusal(await post('ben', { text: 'hi', style: 'announcement' })), '403 forbidden');
  assert.equal(refusal(await post('cleo', { text: 'hi' }, 'nowhere')), '404 room_not_found');
  await owner.must('filter', { pattern: 'rude', action: 'block' });
  assert.equal(refusal(await post('dan', { text: 'so rude' })), '403 filtered');
  await owner.must('ban', { user: 'eve', reason: 'spam' });
  const banned = await post('eve', { text: 'hi' });
  assert.deepEqual([refusal(banned), banned.reason], ['403 banned', 'spam']);
  const other = await tokenOf('ann', 'account', 'channel');
  assert.equal(refusal(await ask(front, other, 'lake/chat', { text: 'hi' })), '403 forbidden');

  await owner.must('slow', { seconds: 600 });
  const token = await tokenOf('ann', 'chat');
  assert.equal((await ask(relay, token, 'lake/chat', { text: 'one' })).status, 200);
  const early = await ask(relay, token, 'lake/chat', { text: 'two' });
  assert.match(refusal(early), /^429 (rate_limited|slow_mode)$/);
  assert.equal(Number(early.headers.get('retry-after')), Math.ceil(early.retry_ms / 1000));
});

test('notices have their data in fields, until their text is removed', async (t) => {
  const mara = await Member.streamer(cluster, 'mara');
  const [gina, otto] = [await Member.join(cluster, 'gina'), await Member.join(cluster, 'otto')];
  const room = await mara.chat(t, 'mara', relay);
  const details = ({ minor, currency, digits, message, anonymous }) =>
    JSON.stringify({ minor, currency, digits, message, anonymous });
  const stored = async (offset) => {
    const { items } = await (await mara.chat(t, 'mara')).must('history');
    return details(items.find((e) => e.offset === offset));
  };
  const tip = async (payer, order) => {
    await (await payer.order('mara', 'tip', order)).pay();
    return room.sees('notice', { minor: order.minor });
  };
  const named = await tip(gina, { minor: 1250, text: 'thanks: a lot' });
  const unnamed = await tip(otto, { minor: 500, text: 'psst', anonymous: true });
  const eur = { currency: 'eur', digits: 2 };
  const expected = details({ minor: 1250, ...eur, message: 'thanks: a lot', anonymous: false });
  assert.deepEqual(
    [details(named), named.text],
    [expected, 'gina tipped 12.50 EUR: thanks: a lot'],
  );
  assert.equal(details(unnamed), details({ minor: 500, ...eur, message: 'psst', anonymous: true }));
  assert.equal(await stored(named.offset), expected);

  await room.must('delete', { offset: named.offset });
  assert.equal(await stored(named.offset), '{}');
  await room.must('restore', { offset: named.offset });
  assert.equal(details(await room.sees('restored')), expected);
  await otto.must('DELETE', '/api/me', { password: PASSWORD });
  await until('the hidden tip', async () => (await stored(unnamed.offset)) === '{}');

  for (const [key, more, cause] of [
    ['a', [], 'first'],
    ['b', [], 'renewal'],
    ['c', ['--by', 'mara'], 'gift'],
  ]) {
    await cluster.cli('sub', 'grant', 'gina', 'mara', '--tier', '1', '--key', key, ...more);
    await room.sees('notice', { kind: 'sub', cause });
  }
});

test('moderators list the users of all servers, and learn when one is missing', async (t) => {
  const { owner } = await openRoom(t, cluster, 'pond');
  const people = {};
  for (const name of ['at_home', 'at_front', 'at_relay', 'on_irc']) {
    people[name] = await account(cluster, name);
  }
  const enter = async (server, person) => {
    const chat = await until('the room', () =>
      Chat.open(server.ws, { room: 'pond', token: person?.token }),
    );
    t.after(() => chat.close());
    return chat;
  };
  const [home] = servers;
  await Promise.all([enter(home), enter(home, people.at_home), enter(front, people.at_home)]);
  await enter(front, people.at_front);
  const leaving = await enter(relay, people.at_relay);
  const irc = openIrc(relay.ports.irc, people.on_irc.token);
  t.after(() => irc.close());
  irc.say('JOIN #pond');

  const token = await tokenOf(owner.name, 'read');
  const list = (server, query = '') => ask(server, token, `pond/chatters${query}`);
  await until('all users', async () => (await list(home)).users.length === 5);
  for (const server of servers) {
    const first = await list(server, '?limit=3');
    const rest = await list(server, `?limit=3&after=${first.next}`);
    assert.deepEqual(first.users, ['at_front', 'at_home', 'at_relay']);
    assert.deepEqual([rest.users, rest.next, rest.incomplete], [['on_irc', 'pond'], null, false]);
  }
  assert.equal((await ask(home, people.at_home.token, 'pond/chatters')).status, 403);
  await leaving.close();
  await until('the leave', async () => !(await list(home)).users.includes('at_relay'));
  await front.kill();
  assert.equal((await list(home)).incomplete, true);
});
