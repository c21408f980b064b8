import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { test } from 'node:test';
import { load } from './load.mjs';
import { simulatedTime } from './time.mjs';

const ignore = () => undefined;
const target = { addEventListener: ignore, removeEventListener: ignore };
const sockets = new EventEmitter();
const nextSocket = async () => (await once(sockets, 'new'))[0];
globalThis.WebSocket = class {
  readyState = 1;
  sent = [];
  constructor(url) {
    this.url = url;
    sockets.emit('new', this);
  }
  send(text) {
    const command = JSON.parse(text);
    if (command.type === 'ping') queueMicrotask(() => this.answer({ type: 'pong' }));
    else this.sent.push(command);
  }
  close() {
    this.isClosed = true;
  }
  answer(message) {
    this.onmessage({ data: JSON.stringify({ nonce: this.sent.at(-1)?.nonce, ...message }) });
  }
};
globalThis.location = new URL('http://site.test/');
globalThis.document = { ...target, cookie: '', documentElement: {} };
globalThis.window = { ...target, setInterval, setTimeout };
globalThis.fetch = () => Promise.resolve(new Response('{"nodes": []}'));
const { ChatClient, noteAudience } = await load(['chat/client.ts', 'net/crowd.ts']);

test('a false offset from a relay hides no events after the next join', async (t) => {
  const seen = [];
  const opened = nextSocket();
  const client = new ChatClient('room', null, { event: ({ offset }) => seen.push(offset) });
  t.after(() => client.close());
  const socket = await opened;
  for (const message of [
    { type: 'joined', offset: 4, resumed: false },
    { type: 'message', offset: 9000 },
    { type: 'joined', offset: 5, resumed: false },
    { type: 'message', offset: 6 },
  ]) {
    socket.onmessage({ data: JSON.stringify({ room: 'room', ...message }) });
  }
  assert.deepEqual(seen, [9000, 6]);
});

test("a request that needs the cookie is repeated at the page's own address", async (t) => {
  const opened = nextSocket();
  const client = new ChatClient('room', null, {});
  t.after(() => client.close());
  const withPass = await opened;
  const outcome = client.ask({ type: 'role', user: 'ann', role: 'vip' });
  withPass.answer({ type: 'error', code: 'cookie_required' });
  const withCookie = await Promise.race([nextSocket(), outcome]);
  assert.equal(withCookie.url, 'ws://site.test/chat');
  withCookie.answer({ type: 'authed' });
  const withoutNonces = ({ sent }) => sent.map((command) => ({ ...command, nonce: '' }));
  assert.deepEqual(withoutNonces(withCookie), withoutNonces(withPass));
  withCookie.answer({ type: 'ack' });
  assert.equal((await outcome).ok, true);
  assert.ok(withCookie.isClosed);
});

test('the alerts overlay joins without a sample, unlike other readers', async (t) => {
  const { FOR_ALERTS, roomSource } = await load('overlay/feed.ts');
  const sampleOf = async (opened) => {
    const socket = await opened;
    socket.onopen();
    return socket.sent.find(({ type }) => type === 'join').sample;
  };
  const ofAlerts = sampleOf(nextSocket());
  t.after(roomSource('room', FOR_ALERTS, ignore)(undefined, { event: ignore }).close);
  assert.equal(await ofAlerts, false);
  const ofReader = sampleOf(nextSocket());
  const client = new ChatClient('room', null, {});
  t.after(() => client.close());
  assert.equal(await ofReader, true);
});

/** A client at n1, behind a load balancer. `next` is the server of each further connection. */
async function balanced(t) {
  const world = { pass: simulatedTime(t), next: { node: 'n1' }, all: [] };
  const serve = async (socket) => {
    world.all.push(socket);
    await undefined;
    socket.onopen();
    socket.answer({ type: 'welcome', node: world.next.node });
    socket.answer({ type: 'joined', offset: 4, resumed: true, stalled: world.next.stalled });
  };
  sockets.on('new', serve);
  world.client = new ChatClient('room', null, {});
  t.after(() => {
    sockets.off('new', serve);
    world.client.end();
  });
  await world.pass(60_000);
  assert.equal(world.all.length, 1, 'a quiet room causes no search');
  return world;
}

test('a reader leaves a stalled server, but only for one that has the room', async (t) => {
  const world = await balanced(t);
  const [first] = world.all;
  world.next = { node: 'n2', stalled: true };
  first.answer({ type: 'delivery', stalled: true });
  await world.pass(60_000);
  assert.ok(!first.isClosed && world.all.length < 10);
  world.next = { node: 'n2' };
  await world.pass(61_000);
  assert.ok(first.isClosed);
  assert.equal(world.all.at(-1).sent[0].after, 4);
});

test('an unanswered message is sent again at another server', async (t) => {
  const world = await balanced(t);
  const { nonce } = world.client.do({ type: 'send', text: 'ahoy' });
  await world.pass(2600);
  assert.ok(!world.all[0].isClosed, 'the same server is no better');
  world.next = { node: 'n2' };
  await world.pass(4200);
  assert.ok(world.all[0].isClosed);
  assert.equal(world.all.find((socket) => !socket.isClosed).sent.at(-1).nonce, nonce);
});

test('in a large audience, only those who write look for another server at once', async (t) => {
  const world = await balanced(t);
  noteAudience('room', Infinity);
  t.after(() => noteAudience('room', 0));
  world.next = { node: 'n2' };
  world.all[0].answer({ type: 'delivery', stalled: true });
  await world.pass(3000);
  assert.equal(world.all.length, 1);
  world.client.do({ type: 'send', text: 'ahoy' });
  await world.pass(7000);
  assert.ok(world.all[0].isClosed);
});
