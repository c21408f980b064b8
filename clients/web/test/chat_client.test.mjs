import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { test } from 'node:test';
import { load } from './load.mjs';

const ignore = () => undefined;
const target = { addEventListener: ignore, removeEventListener: ignore };
const sockets = new EventEmitter();
const nextSocket = async () => (await once(sockets, 'new'))[0];
globalThis.WebSocket = class {
  sent = [];
  constructor(url) {
    this.url = url;
    sockets.emit('new', this);
  }
  send(text) {
    this.sent.push(JSON.parse(text));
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
const { ChatClient } = await load('chat/client.ts');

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
  assert.deepEqual(withCookie.sent, withPass.sent);
  withCookie.answer({ type: 'ack' });
  assert.equal((await outcome).ok, true);
  assert.ok(withCookie.isClosed);
});

test('the alerts overlay joins without a sample, unlike other readers', async (t) => {
  const { followAlerts } = await load('chat/alerts.ts');
  const sampleOf = async (opened) => {
    const socket = await opened;
    socket.onopen();
    return socket.sent.find(({ type }) => type === 'join').sample;
  };
  const ofAlerts = sampleOf(nextSocket());
  t.after(followAlerts('room', 1000, ignore, ignore));
  assert.equal(await ofAlerts, false);
  const ofReader = sampleOf(nextSocket());
  const client = new ChatClient('room', null, {});
  t.after(() => client.close());
  assert.equal(await ofReader, true);
});
