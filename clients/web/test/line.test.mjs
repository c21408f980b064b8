import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const SITE = 'https://site.example';
const sockets = [];
globalThis.location = new URL(SITE);
globalThis.window = { setInterval: () => 0 };
globalThis.WebSocket = class {
  static OPEN = 1;
  readyState = 1;
  sent = [];

  constructor(url) {
    this.name = url.split('/').pop();
    sockets.push(this);
  }

  send(text) {
    this.sent.push(text);
  }

  close() {
    this.readyState = 3;
  }
};
const { Line } = await load('player/instant/line.ts');

test('at a sender without commands, another quality takes a new connection', (t) => {
  const refused = [];
  const events = { refused: (name) => refused.push(name), closed: assert.fail };
  const line = new Line(`${SITE}/hls/river/source.m3u8`, events);
  t.after(() => line.close());
  const choose = (quality) => line.apply({ quality, distance: 1, probeBytes: 0 });
  choose('source');
  sockets[0].onclose({ code: 1009 });
  ['source', '360p', 'audio'].forEach(choose);
  assert.deepEqual(
    sockets.map(({ name, sent }) => [name, ...sent]),
    [['source.ws', 'patience 4000'], ['source.ws'], ['360p.ws']],
  );
  assert.deepEqual(refused, ['audio']);
});

function sendPictures(socket, ...seconds) {
  for (const second of seconds) {
    const view = new DataView(new ArrayBuffer(40));
    view.setUint16(8, 0x0118);
    view.setUint8(13, Number(second === 0));
    view.setBigInt64(20, BigInt(second * 90_000), true);
    socket.onmessage?.({ data: view.buffer });
  }
}

test('a node that stops delivers until the next connection has caught up', async (t) => {
  const times = [];
  const events = { chunk: ({ time }) => times.push(time), closed: assert.fail };
  const line = new Line(`${SITE}/hls/river/360p.m3u8`, events);
  t.after(() => line.close());
  const old = sockets.at(-1);
  sendPictures(old, 0, 1);
  old.onmessage({ data: 'stopping' });
  while (sockets.at(-1) === old) await new Promise((done) => setTimeout(done, 50));
  sendPictures(old, 2);
  sendPictures(sockets.at(-1), 0, 1);
  sendPictures(old, 3);
  assert.deepEqual(times, [0, 1, 2, 3]);
  sendPictures(sockets.at(-1), 2, 3, 4);
  assert.deepEqual(times, [0, 1, 2, 3, 4]);
  assert.equal(old.readyState, 3);
});
