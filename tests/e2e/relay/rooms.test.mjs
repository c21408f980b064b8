// Reading chat through a chain of three relays. The node's own answers are the reference.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import tmi from 'tmi.js';
import { Chat } from '../lib/chat.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { openIrc } from '../lib/irc.mjs';
import { publicCertificate } from '../lib/names.mjs';
import { PROXY_ADDRESS } from '../lib/nginx.mjs';
import { Relay } from '../lib/relay.mjs';
import { openRoom } from '../lib/room.mjs';

const OUTAGES_MS = 200_000; // a relay avoids a parent that was slow for up to a minute

let cluster, node, relays, tlsPort;
before(async () => {
  cluster = await Cluster.start('chat.rate_ms = 0\nrelay.children = 1', undefined, 1, {
    direct: 'no browser',
  });
  [node] = cluster.nodes;
  const config = `limits.chat_per_address = 2\nhttp.trusted_proxies = ${PROXY_ADDRESS}`;
  relays = await Relay.startMany(cluster, 2, { config });

  const secure = await Relay.create(cluster);
  const pem = join(secure.dir, 'site.pem');
  [tlsPort] = await freePorts(1);
  writeFileSync(pem, publicCertificate());
  appendFileSync(secure.config, `listen.ircs = 127.0.0.1:${tlsPort}\n`);
  appendFileSync(secure.config, `https.cert = ${pem}\nhttps.key = ${pem}\n`);
  secure.start();
  await secure.ready();
  relays.push(secure);
});
after(() => cluster?.stop());

/** A reader. `texts` has the events of its rooms as they arrived. */
async function reader(t, hop, room, options = {}) {
  const chat = await Chat.open(hop.ws);
  t.after(() => chat.socket.terminate());
  Object.assign(chat, { room, texts: [] });
  chat.socket.on('message', (data) => {
    if (/^\{"type":"\w+","room":"\w+","offset":\d+,"time"/.test(data)) chat.texts.push(`${data}`);
  });
  if (options.join === false) return chat;
  chat.say({ type: 'join', room, ...options });
  chat.joined = await chat.answer((m) => m.type === 'joined');
  return chat;
}

const readers = (t, room, options) => Promise.all(relays.map((r) => reader(t, r, room, options)));
const visitor = (t, hop, room) => reader(t, hop, room, { join: false });
const without = (message, ...names) =>
  Object.fromEntries(Object.entries(message).filter(([name]) => !names.includes(name)));
const contents = (answer) => without(answer, 'nonce', 'receivedAt', 'now');

/** Makes events that have no rate limit. A connection may send 50 requests a second. */
async function fill(t, { owner, enter }, n) {
  const offsets = [];
  while (offsets.length < n) {
    const writer = await enter(owner);
    for (let i = 0; i < 40 && offsets.length < n; i++) {
      const nonce = `${offsets.length}`;
      writer.say({ type: 'slow', room: owner.room, seconds: (n - 1 - offsets.length) % 2, nonce });
      offsets.push((await writer.answer((m) => m.nonce === nonce)).offset);
    }
    await writer.close();
  }
  return offsets;
}

/** Waits until every relay answers the request as the node does. */
async function agree(t, room, type, members) {
  const direct = await visitor(t, node, room);
  for (const relay of relays) {
    const chat = await visitor(t, relay, room);
    await until(`${type} ${JSON.stringify(members)} at ${relay.name}`, async () => {
      const answers = await Promise.all([chat, direct].map((c) => c.ask(type, members)));
      assert.deepEqual(...answers.map(contents));
      return true;
    });
  }
}

test('events, settings, history and state are those of the node', async (t) => {
  const { owner } = await openRoom(t, cluster, 'river');
  const [direct, all] = [await reader(t, node, 'river'), await readers(t, 'river')];
  await agree(t, 'river', 'state');
  const { offset } = await owner.must('send', { text: 'a "quote" \\ 🌊' });
  await owner.must('send', { text: 'a reply', reply_to: offset });
  await owner.must('pin', { target: offset });
  await owner.must('poll', { title: 'Which?', options: ['a', 'b'], seconds: 1800 });
  await owner.must('set', { setting: 'no_links', value: 1 });
  await owner.must('slow', { seconds: 7 });
  await Promise.all([direct, ...all].map((chat) => chat.sees('slow')));
  assert.equal(direct.texts.length, 6);
  for (const chat of all) assert.deepEqual(chat.texts, direct.texts);

  const late = await reader(t, node, 'river', { history: 4 });
  for (const chat of await readers(t, 'river', { history: 4 })) {
    assert.deepEqual(chat.joined.settings, late.joined.settings);
    assert.equal(chat.joined.slow, 7);
    assert.deepEqual(contents(await chat.sees('history')), contents(await late.sees('history')));
    assert.equal((await chat.must('state')).items.length, 2);
  }
  await agree(t, 'river', 'state');
  await agree(t, 'river', 'history', { limit: 0 });
  for (const room of ['nowhere', 'No name', 7]) await agree(t, room, 'join');
  for (const room of ['nowhere', 'river']) await agree(t, room, 'leave');
});

test('only relays may follow rooms', async () => {
  for (const hop of [node, ...relays]) {
    assert.equal((await hop.fetch('/api/relay/rooms')).status, 401);
  }
});

test("a relay limits the connections of each viewer's address", async (t) => {
  const open = async (address) => {
    const tls = { localAddress: PROXY_ADDRESS, headers: { 'X-Forwarded-For': address } };
    const chat = await Chat.open(relays[0].ws, { tls });
    t.after(() => chat.socket.terminate());
    return chat;
  };
  const first = await open('192.0.2.1');
  await open('192.0.2.1');
  await assert.rejects(open('192.0.2.1'), /closed/);
  await open('192.0.2.2');
  await first.close();
  await until('the free place', () => open('192.0.2.1'));
});

test('a reader resumes at any offset, and a crowd asks the node nothing', async (t) => {
  const room = await openRoom(t, cluster, 'lake');
  const offsets = await fill(t, room, 330);
  const direct = await reader(t, node, 'lake', { after: -1 });
  await direct.sees('slow', { offset: offsets.at(-1) });
  for (const from of [325, 250, 3]) {
    for (const chat of await readers(t, 'lake', { after: offsets[from] })) {
      assert.deepEqual([chat.joined.offset, chat.joined.resumed], [offsets[from], true]);
      await chat.sees('slow', { offset: offsets.at(-1) });
      assert.deepEqual(chat.texts, direct.texts.slice(from + 1));
    }
  }
  for (const at of [0, 30, 200]) await agree(t, 'lake', 'history', { before: offsets[at] });
  await until('the refusal of an offset that does not exist', async () => {
    const all = await readers(t, 'lake', { after: 2 ** 40 });
    return all.every((chat) => chat.joined.resumed === false);
  });

  // This record has an offset, but no event: only the node knows that the offset exists.
  const { offset } = await room.owner.must('filter', { pattern: 'turnip', action: 'hold' });
  for (const chat of await readers(t, 'lake', { after: offset })) {
    assert.deepEqual([chat.joined.offset, chat.joined.resumed], [offset, true]);
  }

  await until('a crowd without a question', async () => {
    await room.owner.must('send', { text: 'history grows' });
    const answers = await node.metric('weir_relay_chat_answers_total');
    for (const chat of await readers(t, 'lake', { history: 100 })) {
      assert.equal((await chat.sees('history')).items.length, 100);
      await chat.must('state');
    }
    return (await node.metric('weir_relay_chat_answers_total')) === answers;
  });
});

test('removed text leaves the rings and the history of relays', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'pond');
  const all = await readers(t, 'pond', { history: 10 });
  const [bob, eve] = [await guest('bob'), await guest('eve')];
  const { offset } = await bob.must('send', { text: 'deleted words' });
  await eve.must('send', { text: 'suspended words' });
  const { offset: last } = await owner.must('send', { text: 'other words' });
  await Promise.all(all.map((chat) => chat.sees('message', { offset: last })));
  const shown = async (relay) => {
    const chat = await reader(t, relay, 'pond', { after: offset - 1 });
    await chat.sees('message', { offset: last });
    return JSON.stringify([chat.texts, await chat.must('history')]);
  };

  await owner.must('delete', { offset });
  await Promise.all(all.map((chat) => chat.sees('deleted')));
  for (const relay of relays) assert.doesNotMatch(await shown(relay), /deleted words/);
  await owner.must('restore', { offset });
  await agree(t, 'pond', 'history');

  for (const relay of relays) assert.match(await shown(relay), /suspended words/);
  await cluster.cli('user', 'suspend', 'eve', '--reason', 'spam');
  await owner.must('send', { text: 'afterwards' });
  await Promise.all(all.map((chat) => chat.sees('message', { text: 'afterwards' })));
  for (const relay of relays) assert.doesNotMatch(await shown(relay), /suspended words/);

  await cluster.cli('channel', 'suspend', 'pond', '--reason', 'spam');
  await Promise.all(all.map((chat) => chat.sees('error', { code: 'room_not_found' })));
  for (const type of ['join', 'history', 'state']) await agree(t, 'pond', type);
});

test('tmi.js and irssi chat through relays, and a bot joins a list of rooms', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'brook');
  const [cleo, dan] = [await guest('cleo'), await guest('dan')];
  const client = new tmi.Client({
    connection: {
      server: '127.0.0.1',
      port: relays[0].ports.http,
      secure: false,
      reconnect: false,
    },
    options: { skipUpdatingEmotesets: true },
    identity: { username: 'cleo', password: `oauth:${cleo.token}` },
  });
  const heard = [];
  client.on('chat', (channel, tags, text, isOwn) => isOwn || heard.push(text));
  await client.connect();
  t.after(() => client.disconnect());
  client.join('brook').catch(() => undefined); // its 600 ms would be a timing assertion
  await once(client, 'roomstate');

  const bot = openIrc(relays[1].ports.irc, dan.token);
  t.after(() => bot.close());
  bot.say('JOIN #lake,#nowhere,#brook,#lake', 'PING :joined');
  // A slow room may be overtaken by the next one.
  for (const answer of ['JOIN #lake', 'no such room', 'JOIN #brook[^]*ROOMSTATE #brook']) {
    await bot.sees(new RegExp(`${answer}[^]*:joined`));
  }
  assert.equal(bot.text.match(/JOIN #lake/g).length, 1);

  const command = `stty rows 50 cols 200; exec irssi --noconnect --home=${cluster.dir}/irssi`;
  const env = { ...process.env, TERM: 'xterm' };
  const irssi = spawn('script', ['-qfc', command, '/dev/null'], { env });
  let screen = '';
  t.after(() => irssi.kill('SIGKILL'));
  irssi.stdout.setEncoding('utf8').on('data', (text) => (screen += text));
  const shows = (pattern) => until(`${pattern} in irssi`, () => pattern.test(screen), 60_000, 20);
  const type = (line) => irssi.stdin.write(`${line}\r`);
  await shows(/status/);
  type('/eval set paste_detect_time 0; set cmd_queue_speed 0');
  await shows(/cmd_queue_speed[^]*cmd_queue_speed|flood/);
  type(`/connect -tls -notls_verify 127.0.0.1 ${tlsPort} oauth:${owner.token} brook`);
  await shows(/Join a channel/);
  type('/join #brook');
  await shows(/synced/);

  await client.say('brook', 'from_tmi');
  await shows(/from_tmi/);
  type('from_irssi');
  await bot.sees(/PRIVMSG #brook :from_tmi[^]*broadcaster.*PRIVMSG #brook :from_irssi/);
  await until('the message in tmi.js', () => heard.length > 0);
  assert.deepEqual(heard, ['from_irssi']);
});

/** Waits until each event of the room leaves the node once. `last` is the relay without a child. */
function chainOf(room, readersOfRoom) {
  const sent = (hop) => hop.metric('weir_relay_chat_events_sent_total');
  const hops = [node, ...relays];
  const findChain = async () => {
    const earlier = await Promise.all(hops.map(sent));
    const { offset } = await room.owner.must('slow', { seconds: 0 });
    await Promise.all(readersOfRoom.map((chat) => chat.sees('slow', { offset })));
    const copies = (await Promise.all(hops.map(sent))).map((n, i) => n - earlier[i]);
    const last = copies.indexOf(0);
    const isChain = last > 0 && copies.every((n, i) => n === (i === last ? 0 : 1));
    return isChain && { last: hops[last], inner: relays.filter((hop) => hop !== hops[last]) };
  };
  return until('a chain', findChain, OUTAGES_MS);
}

test('an event leaves the node once, and readers miss none when relays die', async (t) => {
  const room = await openRoom(t, cluster, 'delta');
  const [direct, all] = [await reader(t, node, 'delta'), await readers(t, 'delta')];
  const { last, inner } = await chainOf(room, all);
  const chat = all[relays.indexOf(last)];
  for (const relay of inner) {
    const filling = fill(t, room, 60);
    const seen = chat.texts.length;
    await until('some events', () => chat.texts.length > seen, 60_000, 10);
    await relay.kill();
    const offset = (await filling).at(-1);
    await Promise.all([chat, direct].map((each) => each.sees('slow', { offset })));
    assert.deepEqual(chat.texts, direct.texts);
  }
});
