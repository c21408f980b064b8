// Instant mode and the chat of a protected channel: at a home, at another node, and at relays.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import WebSocket from 'ws';
import { Chat } from '../lib/chat.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { homesOf, nonHomeOf } from '../lib/homes.mjs';
import { openIrc } from '../lib/irc.mjs';
import { Relay } from '../lib/relay.mjs';
import { account, knownEverywhere } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

const API = '/api/channels/lesson';
const OFF = 4000;
const NO_RIGHT = 4003;
const ircPorts = {};
let cluster, home, other, root, child, rented, trusted, encoder, owner, pupil, stranger, teacher;

async function must(method, path, person, body) {
  const headers = { Authorization: `Bearer ${person.token}` };
  const options = { method, headers, body: body && JSON.stringify(body) };
  const answer = await fetch(home.inner + path, options);
  const text = await answer.text();
  assert.ok(answer.ok, `${path}: ${text}`);
  return text && JSON.parse(text);
}

const choose = (choice) => must('PUT', `${API}/audience`, owner, choice);
const ticketOf = async (person) => (await must('POST', `${API}/ticket`, person)).ticket;
const trust = (method, relay) => cluster.admin(method, `/api/admin/relays/${relay.name}/trust`);
const wsOf = (server) => server.inner.replace('http', 'ws');

/** Resolves at the first picture, or at the end. `code` is a close code or an HTTP status. */
async function watch(t, server, { ticket, headers, rendition = 'source', next } = {}) {
  const url = `${wsOf(server)}/hls/${ticket ? `~${ticket}/` : ''}lesson/${rendition}.ws`;
  const socket = new WebSocket(url, 'weir.instant.v1', { headers });
  const viewer = { at: server.name, pictures: 0 };
  t.after(() => socket.terminate());
  socket.on('open', () => next && socket.send(`switch ${next}`));
  socket.on('message', (message, isBinary) => {
    if (isBinary) viewer.pictures++;
    else if (String(message) === `refused ${next}`) socket.send(`switch ${next}`);
    else viewer.hasSwitched = String(message) === `rendition ${next}`;
  });
  socket.on('error', (e) => (viewer.code = Number(/\d+$/.exec(e.message)?.[0])));
  socket.on('close', (code) => (viewer.code ??= code));
  await until(`an answer of ${server.name}`, () => viewer.pictures > 0 || viewer.code);
  return viewer;
}

/** A change of the audience or the trust takes a moment to arrive. */
function watching(t, server, options) {
  return until(`pictures at ${server.name}`, async () => {
    const viewer = await watch(t, server, options);
    return viewer.pictures > 0 && viewer;
  });
}

async function goOn(viewers) {
  const goals = viewers.map((viewer) => viewer.pictures + 45);
  await until('more pictures', () => viewers.every((v, i) => v.code || v.pictures > goals[i]));
  const closed = viewers.filter((viewer) => viewer.code);
  assert.deepEqual(closed, []);
}

async function end(viewers, codes = [NO_RIGHT]) {
  await until('the viewers are closed', () => viewers.every((viewer) => viewer.code));
  const others = viewers.filter((viewer) => !codes.includes(viewer.code));
  assert.deepEqual(others, []);
}

/** Resolves with the chat; its `result` is `joined` or `error`. */
async function join(t, server, { token, ticket } = {}) {
  const chat = await Chat.open(`${wsOf(server)}/chat`, { token });
  t.after(() => chat.close());
  chat.room = 'lesson';
  chat.say({ type: 'join', room: 'lesson', history: 10, ticket });
  chat.result = (await chat.wait((m) => m.type === 'joined' || m.type === 'error')).type;
  return chat;
}

function reading(t, server, options) {
  return until(`the room at ${server.name}`, async () => {
    const chat = await join(t, server, options);
    return chat.result === 'joined' && chat;
  });
}

async function joinIrc(t, server, person, answer) {
  const irc = openIrc(ircPorts[server.name] ?? server.ports.irc, person.token);
  t.after(() => irc.close());
  irc.say('JOIN #lesson');
  await irc.sees(answer);
  return irc;
}

const each = (servers, action) => Promise.all(servers.map(action));
const removal = (chat) => chat.sees('error', { code: 'room_not_found' });
const REFUSAL = /only for those who may watch/;

async function allRead(chats, text) {
  await teacher.must('send', { text });
  await each(chats, (chat) => chat.sees('message', { text }));
}

before(async () => {
  const names = ['n1', 'f1', 'f2', 'f3', 'f4'];
  for (const [i, port] of (await freePorts(names.length)).entries()) ircPorts[names[i]] = port;
  const configOf = (name) =>
    `listen.irc = 127.0.0.1:${ircPorts[name]}\n${name === 'n1' ? 'node.home = no' : ''}`;
  const options = { fronts: 4, configOf, direct: 'it chooses the nodes' };
  cluster = await Cluster.start('chat.rate_ms = 0\nmedia.ladder = 90p', undefined, 1, options);
  owner = await account(cluster, 'ms_whitlock');
  pupil = await account(cluster, 'pupil');
  stranger = await account(cluster, 'stranger');
  await cluster.admin('POST', '/api/admin/channels', { name: 'lesson', owner: owner.name });
  await knownEverywhere(cluster, 'lesson');
  [home] = await homesOf(cluster, 'lesson');
  other = await nonHomeOf(cluster, 'lesson');
  root = await Relay.start(cluster, { region: 'north', processes: 2 });
  child = await Relay.start(cluster, { region: 'south', upstreamRegion: 'north' });
  rented = await Relay.start(cluster, { region: 'west', upstreamRegion: 'north' });
  await each([root, child], (relay) => trust('PUT', relay));
  trusted = [home, other, root, child];
  const { stream_key: key } = await must('POST', `${API}/key`, owner);
  encoder = publish(`${home.rtmp}/${key}`, undefined, 'testsrc2=size=320x180:rate=30');
  await until('the stream', () => liveReady(home, 'lesson'));
  teacher = await Chat.open(`${wsOf(home)}/chat`, { token: owner.token });
  teacher.room = 'lesson';
});
after(async () => {
  await teacher?.close();
  await encoder?.stop();
  await cluster?.stop();
});

test('a channel that becomes protected keeps only those with the right', async (t) => {
  const asPupil = { headers: { Authorization: `Bearer ${pupil.token}` } };
  const guests = await each([home, other], (server) => watching(t, server, asPupil));
  const visitors = await each(trusted, (server) => watching(t, server));
  const atRented = await watching(t, rented);
  const guestChats = await each(trusted, (server) => reading(t, server, pupil));
  const visitorChats = await each([...trusted, rented], (server) => reading(t, server));
  await choose({ audience: 'invited', guests: ['pupil'] });
  await end(visitors);
  await end([atRented], [OFF]);
  await each(visitorChats, removal);
  await goOn(guests);
  await allRead(guestChats, 'only for the class');
});

test('nobody begins without the right, and nobody at a relay without trust', async (t) => {
  const ticket = await ticketOf(pupil);
  const wrong = ticket.slice(0, 20) + (ticket[20] === 'A' ? 'B' : 'A') + ticket.slice(21);
  const asStranger = { headers: { Authorization: `Bearer ${stranger.token}` } };
  await each(trusted, async (server) => {
    await watching(t, server, { ticket });
    const chat = await reading(t, server, { ticket });
    assert.match(JSON.stringify(await chat.sees('history')), /only for the class/);
    for (const options of [{}, { ticket: wrong }, asStranger]) {
      assert.deepEqual(await watch(t, server, options), {
        at: server.name,
        pictures: 0,
        code: 403,
      });
    }
    for (const options of [{}, { ticket: wrong }, stranger]) {
      const refused = await join(t, server, options);
      assert.equal(refused.result, 'error');
      for (const type of ['history', 'state']) {
        refused.say({ type, room: 'lesson', nonce: type, ticket: options.ticket });
        assert.equal((await refused.wait((m) => m.nonce === type)).code, 'room_not_found');
      }
    }
    await joinIrc(t, server, stranger, REFUSAL);
  });
  assert.equal((await watch(t, rented, { ticket })).pictures, 0);
  assert.equal((await join(t, rented, { ...pupil, ticket })).result, 'error');
  await joinIrc(t, rented, pupil, /only nodes and trusted relays/);

  const cookie = `weir_session=${pupil.token}`;
  await watching(t, home, { headers: { cookie, origin: home.inner } });
  const foreign = await watch(t, home, { headers: { cookie, origin: 'https://other.example' } });
  assert.equal(foreign.code, 403);
});

test('a refund ends instant mode, the chat and IRC everywhere', async (t) => {
  await choose({ audience: 'subscribers' });
  const grant = { user: 'stranger', channel: 'lesson', key: 'month' };
  await cluster.admin('POST', '/api/admin/subs', grant);
  const ticket = await until('a ticket', () => ticketOf(stranger));
  const viewers = await each(trusted, (server) => watching(t, server, { ticket }));
  const chats = await each(trusted, (server) => reading(t, server, { ticket }));
  const ircs = await each(trusted, (server) => joinIrc(t, server, stranger, /JOIN #lesson/));
  const switched = await each(trusted, (server) => watching(t, server, { ticket, next: '90p' }));
  await until('another quality', () => switched.every((viewer) => viewer.hasSwitched));
  viewers.push(...switched);
  await goOn(viewers);
  await allRead(chats, 'for subscribers');
  await each(ircs, (irc) => irc.sees(/PRIVMSG #lesson :for subscribers/));

  const refund = { channel: 'lesson', of: 'month', key: 'back' };
  await cluster.admin('POST', '/api/admin/subs/refund', refund);
  const began = Date.now();
  await end(viewers);
  t.diagnostic(`the last viewer was closed ${Date.now() - began} ms after the refund`);
  await each(chats, removal);
  await each(ircs, (irc) => irc.sees(REFUSAL));
  t.diagnostic(`the last reader was removed after ${Date.now() - began} ms`);
});

test('a relay that loses the trust loses the channel, and its child does not', async (t) => {
  const ticket = await ticketOf(owner);
  const viewers = await each([root, child], (relay) => watching(t, relay, { ticket }));
  const chats = await each([root, child], (relay) => reading(t, relay, { ticket }));
  await trust('DELETE', root);
  await end([viewers[0]], [OFF, NO_RIGHT]);
  await removal(chats[0]);
  assert.equal((await watch(t, root, { ticket })).pictures, 0);
  await goOn([await watching(t, child, { ticket })]);
  await allRead([await reading(t, child, { ticket })], 'past the parent');
});

test('a channel that becomes public needs no ticket any more', async (t) => {
  const ticket = await ticketOf(owner);
  const viewer = await watching(t, child, { ticket });
  const chat = await reading(t, child, { ticket });
  await choose({ audience: 'public' });
  await each([...trusted, rented], (server) => watching(t, server));
  const chats = await each([...trusted, rented], (server) => reading(t, server));
  await allRead([chat, ...chats], 'for everybody');
  await goOn([viewer]);
});

test('the live broadcast of a public channel can be protected alone', async (t) => {
  const servers = [home, other, child];
  const visitors = await each(servers, (server) => watching(t, server));
  const visitorChats = await each(servers, (server) => reading(t, server));
  await must('PUT', `${API}/audience/live`, owner, { audience: 'invited', guests: ['pupil'] });
  await end(visitors);
  await each(visitorChats, removal);
  const { ticket } = await must('POST', `${API}/ticket`, pupil, { broadcast: 'live' });
  await each(servers, (server) => watching(t, server, { ticket }));
  await allRead(await each(servers, (server) => reading(t, server, pupil)), 'a rehearsal');
  assert.equal((await watch(t, rented, { ticket })).pictures, 0);
});

test('without the right, a channel that is live answers like one that is not', async (t) => {
  await trust('PUT', root);
  const { ticket } = await must('POST', `${API}/ticket`, pupil, { broadcast: 'live' });
  // A slow hop causes a 503, and the trust takes a moment to arrive.
  const answers = (server, options, code) =>
    until(`${code} at ${server.name}`, async () => (await watch(t, server, options)).code === code);
  const refusesAlike = async () => {
    await each(trusted, (server) => answers(server, {}, 403));
    await each(trusted, (server) => answers(server, { ticket: 'invented' }, 403));
    await each(trusted, (server) => answers(server, { rendition: '720p' }, 403));
    assert.equal((await watch(t, rented)).code, 503);
  };
  await each(trusted, (server) => watching(t, server, { ticket }));
  await refusesAlike();
  await encoder.stop();
  await each(trusted, (server) => answers(server, { ticket }, 404));
  await refusesAlike();
});

test('the pin, the poll and the prediction stay with their audience', async (t) => {
  const shown = async (chat) => (await chat.must('state')).items.map((item) => item.type);
  const start = (type, title) => teacher.must(type, { title, options: ['a', 'b'], seconds: 1800 });
  const { offset: target } = await teacher.must('send', { text: 'secret message' });
  await teacher.must('pin', { target });
  await start('poll', 'secret poll');
  const { offset: last } = await start('prediction', 'secret prediction');
  await each(trusted, async (server) => {
    const chat = await reading(t, server, pupil);
    await until('all three', async () => (await shown(chat)).length === 3);
  });

  await must('PUT', `${API}/audience/live`, owner, { audience: 'public', running: true });
  const visitors = await each([...trusted, rented], (server) => reading(t, server));
  const chats = [...visitors, await reading(t, home, stranger)];
  await each(chats, (chat) => until('none', async () => (await shown(chat)).length === 0));
  assert.equal((await teacher.ask('pin', { target })).type, 'error');

  // A moderator must be able to end them, or the next ones could not start.
  assert.deepEqual(await shown(teacher), ['poll', 'prediction']);
  for (const { id } of (await teacher.must('state')).items) {
    await teacher.must('decide', { id, status: 'cancelled' });
  }
  await teacher.must('delete', { offset: target });
  await teacher.must('restore', { offset: target });
  await start('poll', 'open poll');
  await each(chats, async (chat) => {
    await chat.sees('poll', { title: 'open poll' });
    assert.deepEqual(await shown(chat), ['poll']);
    assert.doesNotMatch(JSON.stringify(await chat.must('history')), /secret/);
    const events = chat.received.filter((m) => m.time && m.offset > last);
    assert.ok(events.some((m) => m.type === 'restored'));
    assert.doesNotMatch(JSON.stringify(events), /secret/);
  });
});
