// Chat with a log-in through a relay. Under load the relay may change its node at any moment, so
// requests are repeated as clients do it.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Chat, nonce } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { openIrc } from '../lib/irc.mjs';
import { linkProxy } from '../lib/link_proxy.mjs';
import { Relay } from '../lib/relay.mjs';
import { account } from '../lib/room.mjs';
import { withTiming } from '../lib/time/timing.mjs';
import { undisturbed } from '../lib/time/undisturbed.mjs';

const ROOM = 'pier';
const links = { refuses: false };

let cluster, relay, proxies, owner;
before(async () => {
  const options = { direct: 'relays reach the nodes through the proxies of this test' };
  cluster = await Cluster.start('chat.rate_ms = 0\nchat.sample_per_s = 1', undefined, 3, options);
  proxies = await Promise.all(cluster.nodes.map((node) => linkProxy(node, links)));
  relay = await Relay.start(cluster, { cluster: proxies.map((proxy) => proxy.url) });
  owner = await account(cluster, ROOM);
  await cluster.admin('POST', '/api/admin/channels', { name: ROOM, owner: ROOM });
  for (const node of cluster.nodes)
    await until('the room', () => node.get(`/api/channels/${ROOM}`));
});
after(async () => {
  await cluster?.stop();
  for (const proxy of proxies ?? []) proxy.stop();
});

async function enter(t, options, at = relay) {
  const chat = await until('the room', () => Chat.open(at.ws, { room: ROOM, ...options }));
  t.after(() => chat.close());
  return chat;
}

const answersTo = (chat, id) => chat.received.filter((m) => m.nonce === id && m.type !== 'message');

test('anonymous readers need no link; a cookie counts only on the own origin', async (t) => {
  const { token } = await account(cluster, 'ann');
  const headers = { Cookie: `weir_session=${token}`, Origin: 'http://other.example' };
  const foreign = await enter(t, { tls: { headers } });
  assert.equal((await foreign.send('hello')).code, 'unauthorized');
  assert.equal(await relay.metric('weir_relay_command_links_total'), 0);

  const page = await until('a log-in by the cookie', async () => {
    const chat = await enter(t, { tls: { headers: { ...headers, Origin: relay.http } } });
    return chat.received.some((m) => m.type === 'authed') && chat;
  });
  assert.deepEqual(
    page.received.slice(0, 3).map((m) => m.type),
    ['welcome', 'authed', 'joined'],
  );
  const { offset } = await page.must('send', { text: 'hello' });
  await foreign.sees('message', { offset, user: 'ann', text: 'hello' });
});

test('a pass logs in; a wrong token counts for the address of the viewer', async (t) => {
  const post = (path, body, headers) => {
    const options = { method: 'POST', body: JSON.stringify(body) };
    return relay.fetch(path, { ...options, headers: { Origin: relay.http, ...headers } });
  };
  await cluster.user('pat');
  const password = 'long enough';
  const pass = await until('a pass', async () => {
    await cluster.admin('POST', '/api/admin/users/pat/password', { password });
    const login = await post('/api/login', { name: 'pat', password });
    const [cookie] = login.headers.get('set-cookie').split(';');
    return (await (await post('/api/me/pass', {}, { Cookie: cookie })).json()).pass;
  });
  await (await enter(t, { token: pass })).sees('authed', { user: 'pat' });

  const guesser = await enter(t, { tls: { localAddress: '127.0.0.77' } });
  const isLogged = (node) => /auth.*127\.0\.0\.77/.test(readFileSync(node.log, 'utf8'));
  await until('the failure in the log of a node', async () => {
    const { code } = await guesser.ask('auth', { token: 'wrong' });
    return code === 'bad_token' && cluster.nodes.some(isLogged);
  });
});

test('moderators are not sampled; bans and suspensions apply', async (t) => {
  const bob = await enter(t, { token: (await account(cluster, 'bob')).token });
  // If the node answers late, the moderator is sampled at first and gets `lagged`.
  const { moderator, missed } = await undisturbed(async () => {
    const chat = await enter(t, { token: owner.token, sample: true });
    const texts = Array.from({ length: 6 }, nonce);
    await Promise.all(texts.map((text) => bob.must('send', { text })));
    const { offset } = await chat.must('send', { text: 'never skipped' });
    await chat.wait((m) => m.type === 'lagged' || (m.type === 'message' && m.offset === offset));
    return {
      moderator: chat,
      missed: texts.filter((text) => !chat.received.some((m) => m.text === text)),
      disturbance: chat.received.some(({ type }) => type === 'lagged') && 'the role came late',
    };
  });
  assert.deepEqual(missed, []);

  assert.equal((await bob.ask('ban', { user: ROOM })).code, 'forbidden');
  await moderator.must('log');
  await moderator.ask('ban', { user: 'bob', reason: 'noise' });
  await moderator.sees('moderation');
  await bob.sees('ban', { user: 'bob' });
  assert.equal((await bob.ask('send', { text: 'again' })).code, 'banned');
  await cluster.admin('PUT', '/api/admin/users/bob/suspension', {});
  await bob.sees('error', { code: 'bad_token' });
  assert.equal((await bob.send('once more')).code, 'unauthorized');
});

test('IRC logs in, gets its badges, and not its own messages', async (t) => {
  const direct = await enter(t, { token: owner.token }, cluster.nodes[0]);
  const irc = openIrc(relay.ports.irc, (await account(cluster, 'ida')).token);
  t.after(() => irc.close());
  irc.say(`JOIN #${ROOM}`, `PRIVMSG #${ROOM} :from IRC`);
  await direct.sees('message', { user: 'ida', text: 'from IRC' });
  await direct.must('send', { text: 'to IRC' });
  await irc.sees(/GLOBALUSERSTATE[^]*JOIN #pier[^]*:to IRC/);
  assert.doesNotMatch(irc.text, /from IRC/);
  await direct.must('role', { user: 'ida', role: 'moderator' });
  await until('the new role', () => {
    irc.say(`PRIVMSG #${ROOM} :/mods`, `PRIVMSG #${ROOM} :am I?`);
    return /this role: ida/.test(irc.text) && /mod=1.* USERSTATE #pier/.test(irc.text);
  });
});

/** A relay with its own proxies, whose requests wait long for a new link. */
async function startPatientRelay(t, state) {
  const own = await Promise.all(cluster.nodes.map((node) => linkProxy(node, state)));
  t.after(() => own.forEach((proxy) => proxy.stop()));
  const patient = await Relay.create(cluster, { cluster: own.map((proxy) => proxy.url) });
  patient.env = withTiming({ CHAT_LINK: 30_000 });
  patient.start();
  t.after(() => patient.kill());
  await patient.ready();
  return { patient, mute: () => own.forEach((proxy) => proxy.mute()) };
}

test('requests at a silent node get exactly one answer, and count once', async (t) => {
  const witness = await enter(t, {}, cluster.nodes[0]);
  const ownLinks = { refuses: false };
  const { patient, mute } = await startPatientRelay(t, ownLinks);
  const chat = await enter(t, { token: owner.token }, patient);
  const [send, write] = [nonce(), nonce()];
  ownLinks.refuses = true;
  await chat.must('state'); // its link knows the log-in, and no other one can replace it now
  mute();
  chat.say({ type: 'send', room: ROOM, text: send, nonce: send });
  chat.say({ type: 'clear', room: ROOM, nonce: write });
  const seen = witness.received.length;
  const hasRun = () => witness.received.slice(seen).some((m) => m.type === 'purged');
  await until('the requests', () => hasRun() || answersTo(chat, write).length > 0);
  ownLinks.refuses = false;
  await until('the answers', () => [send, write].every((id) => answersTo(chat, id).length > 0));
  const { offset } = await chat.must('send', { text: 'last' });
  await witness.sees('message', { offset });

  const answers = [send, write].flatMap((id) => answersTo(chat, id));
  const stored = witness.received.filter((m) => m.nonce === send);
  assert.equal(answers.length, 2);
  assert.equal(answers[0].type, 'ack', JSON.stringify(answers[0]));
  assert.deepEqual(
    stored.map((m) => m.offset),
    [answers[0].offset],
  );
  assert.equal(answers[1].code, 'unknown_outcome');
  assert.equal(chat.received.filter((m) => m.type === 'authed').length, 1);
});

test('without a link, a viewer that floods gets busy, and others can still read', async (t) => {
  const flooder = await enter(t, { token: (await account(cluster, 'flo')).token });
  const reader = await enter(t, { token: owner.token, room: undefined });
  links.refuses = true;
  t.after(() => (links.refuses = false));
  for (const proxy of proxies) proxy.cut();
  const padding = 'x'.repeat(15_000);
  await until(
    'busy',
    () => {
      for (let i = 0; i < 8; i++)
        flooder.say({ type: 'watch', room: ROOM, padding, nonce: nonce() });
      return flooder.received.some((m) => m.code === 'busy');
    },
    60_000,
    500,
  );
  assert.ok((await relay.metric('weir_relay_commands_pending_bytes')) <= 65_536);
  reader.say({ type: 'join', room: ROOM, sample: true });
  await reader.sees('joined');
  await flooder.sees('error', { code: 'unavailable' });
});

test('log-ins and rooms survive the death of the node', async (t) => {
  const eve = await account(cluster, 'eve');
  const chat = await enter(t, { token: eve.token });
  await chat.must('state');
  const at = await until('a link', () => proxies.findIndex((proxy) => proxy.hasLink()) + 1);
  await cluster.nodes[at - 1].kill();
  const { offset } = await chat.must('send', { text: 'still here' });
  await chat.sees('message', { offset, user: 'eve' });

  const other = cluster.nodes[at % 3];
  const direct = await enter(t, { token: owner.token }, other);
  let on = false;
  await until('a notice', async () => {
    await direct.ask('role', { user: 'eve', role: 'vip', on: (on = !on) });
    return chat.received.some((m) => m.type === 'role_changed');
  });
  const path = '/api/admin/users/eve/tokens';
  const { tokens } = await cluster.admin('GET', path, undefined, other);
  await until('the log-out', async () => {
    if (chat.received.some((m) => m.code === 'bad_token')) return true;
    await cluster.admin('DELETE', `${path}/${tokens[0].id}`, undefined, other);
    return false;
  });
});
