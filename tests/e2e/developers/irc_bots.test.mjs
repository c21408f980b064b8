// What bots on IRC rely on: moderation that overtakes their messages, joins that fail at once, and
// tips. The clients are tmi.js, twurple and dank-twitch-irc.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { StaticAuthProvider } from '@twurple/auth';
import { ChatClient } from '@twurple/chat';
import dank from 'dank-twitch-irc';
import tmi from 'tmi.js';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { openIrc } from '../lib/irc.mjs';
import { Member, OPEN_SITE } from '../lib/members.mjs';
import { Relay } from '../lib/relay.mjs';
import { account, openRoom } from '../lib/room.mjs';

const HOST = '127.0.0.1';
const range = (n) => Array.from({ length: n }, (_, i) => String(i));

let cluster, httpPort;
const ircPorts = {};
before(async () => {
  [ircPorts.node] = await freePorts(1);
  const site = OPEN_SITE.replace('chat.rate_ms = 0', 'limits.request_ms_per_address = 0');
  cluster = await Cluster.start(`${site}\nlisten.irc = ${HOST}:${ircPorts.node}`, undefined, 1);
  httpPort = cluster.nodes[0].ports.http;
  ircPorts.relay = (await Relay.start(cluster)).ports.irc;
});
after(() => cluster?.stop());

function openBot(t, place, token) {
  const bot = openIrc(ircPorts[place], token);
  t.after(() => bot.close());
  return bot;
}

const textsIn = (chat) => chat.received.filter((e) => e.type === 'message').map((e) => e.text);

for (const place of ['node', 'relay']) {
  test(`at a ${place}, moderation, PING, JOIN and other rooms overtake a long queue`, async (t) => {
    const [busy, calm] = [`busy_${place}`, `calm_${place}`];
    const { owner } = await openRoom(t, cluster, busy);
    const other = await openRoom(t, cluster, calm);
    const { name: spammer } = await account(cluster, `spammer_${place}`);
    const bot = openBot(t, place, owner.token);
    bot.say(...range(700).map((i) => `PRIVMSG #${busy} :${i}`));
    const commands = [`ban ${spammer}`, `unban ${spammer}`, 'slow 5', 'clear', 'clear'];
    bot.say(...commands.map((command) => `PRIVMSG #${busy} :/${command}`));
    bot.say(`JOIN #${busy}`, `PRIVMSG #${calm} :one`, `PRIVMSG #${calm} :two`, 'PING :behind');
    await bot.sees(/ :behind\r\n/);
    await bot.sees(new RegExp(`ROOMSTATE #${busy}`));
    await Promise.all([other.owner.sees('message', { text: 'two' }), owner.sees('purged')]);
    assert.deepEqual(textsIn(other.owner), ['one', 'two']);
    const types = owner.received.map((e) => e.type).filter((type) => /ban|slow/.test(type));
    assert.deepEqual(types, ['ban', 'unban', 'slow']);
    const texts = textsIn(owner);
    assert.ok(texts.length < 500, 'most messages still wait');
    assert.deepEqual(texts, range(texts.length));
    await cluster.admin('PUT', `/api/admin/users/${busy}/suspension`, {}); // ends the others
  });

  test(`at a ${place}, messages before a PONG outlive their connection`, async (t) => {
    const { owner } = await openRoom(t, cluster, `late_${place}`);
    const bot = openBot(t, place, (await account(cluster, `hasty_${place}`)).token);
    bot.say(...range(4).map((i) => `PRIVMSG #${owner.room} :${i}`), 'PING :done');
    await bot.sees(/ :done\r\n/);
    bot.close();
    await owner.sees('message', { text: '3' });
    assert.deepEqual(textsIn(owner), range(4));
  });
}

test('a script that sends, pings and closes again and again loses nothing', async (t) => {
  const { owner } = await openRoom(t, cluster, 'cron');
  const { token } = await account(cluster, 'cron_job');
  for (const text of range(7)) {
    const bot = openBot(t, 'node', token);
    bot.say(`PRIVMSG #cron :${text}`, 'PING :done');
    await bot.sees(/ :done\r\n/);
    bot.close();
  }
  await until('all messages', () => textsIn(owner).length === 7);
  assert.deepEqual(textsIn(owner).sort(), range(7));
});

async function openTmi(t, { name, token }) {
  const client = new tmi.Client({
    connection: { server: HOST, port: httpPort, secure: false, reconnect: false },
    options: { skipUpdatingEmotesets: true },
    identity: { username: name, password: `oauth:${token}` },
    logger: { info: () => undefined, warn: () => undefined, error: () => undefined },
  });
  client._getPromiseDelay = () => 8000; // its own 600 ms would be a timing assertion
  await client.connect();
  t.after(() => client.disconnect());
  return client;
}

async function openTwurple(t, { token }) {
  process.env.TWURPLE_MOCK_API_PORT = String(httpPort);
  const client = new ChatClient({
    authProvider: new StaticAuthProvider('weir', token),
    hostName: `${HOST}:${httpPort}/irc`,
    ssl: false,
    logger: { minLevel: 'critical' },
  });
  t.after(() => client.quit());
  await new Promise((done) => {
    client.onAuthenticationSuccess(done);
    client.connect();
  });
  return client;
}

test('each library learns that it cannot join a room', async (t) => {
  const bot = await account(cluster, 'lost');
  const { owner } = await openRoom(t, cluster, 'vault');
  const audience = { audience: 'password', password: 'nine yellow ferries' };
  assert.equal((await owner.api('PUT', '/api/channels/vault/audience', audience)).status, 200);
  const [byTmi, byTwurple] = [await openTmi(t, bot), await openTwurple(t, bot)];
  const byDank = new dank.ChatClient({
    username: bot.name,
    password: bot.token,
    connection: { type: 'tcp', secure: false, host: HOST, port: ircPorts.node },
  });
  byDank.on('error', () => undefined); // the rejection has it too
  t.after(() => byDank.close());
  await byDank.connect();
  for (const room of ['nowhere', 'vault']) {
    await assert.rejects(byTmi.join(room), /msg_room_not_found/);
    await assert.rejects(byTwurple.join(room), /msg_channel_suspended/);
    await assert.rejects(byDank.join(room), /msg_channel_suspended/);
  }
});

test('a tip has its data in tags, and keeps its id', async (t) => {
  const [mara, gina] = [await Member.streamer(cluster, 'mara'), await Member.join(cluster, 'gina')];
  const bot = await account(cluster, 'reader');
  const lines = [];
  const byTmi = await openTmi(t, bot);
  const byTwurple = await openTwurple(t, bot);
  const raw = openBot(t, 'relay', mara.token);
  raw.say('JOIN #mara');
  await Promise.all([byTmi.join('mara'), byTwurple.join('mara'), raw.sees(/ROOMSTATE/)]);
  byTmi.on('notice', (_, id, text) => id === 'tip' && lines.push(text));
  byTwurple.irc.onNotice((...notice) => lines.push(notice[2]));
  await (await gina.order('mara', 'tip', { minor: 1250, text: 'a; b' })).pay();
  await until('both notices', () => lines.length === 2);
  assert.deepEqual(lines, Array(2).fill('gina tipped 12.50 EUR: a; b'));
  const [, tags] = await raw.sees(/@(.*);id=.* NOTICE #mara :gina tipped/);
  assert.deepEqual(tags.split(';'), [
    'msg-id=tip',
    'login=gina',
    'msg-param-amount=1250',
    'msg-param-currency=eur',
    'msg-param-exponent=2',
    'msg-param-message=a\\:\\sb',
  ]);
});
