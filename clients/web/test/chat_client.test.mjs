import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const ignore = () => undefined;
const target = { addEventListener: ignore, removeEventListener: ignore };
const opened = new Promise((done) => {
  globalThis.WebSocket = class {
    send = ignore;
    close = ignore;
    constructor() {
      done(this);
    }
  };
});
globalThis.location = new URL('http://site.test/');
globalThis.document = { ...target, cookie: '', documentElement: {} };
globalThis.window = { ...target, setInterval, setTimeout };
globalThis.fetch = () => Promise.resolve(new Response('{"nodes": []}'));
const { ChatClient } = await load('chat/client.ts');

test('a false offset from a relay hides no events after the next join', async (t) => {
  const seen = [];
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
