import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';
import { simulatedTime } from './time.mjs';

const SITE = 'https://site.example';
const stream = { listedMs: 0, framesMs: 0, sockets: 0 };

globalThis.location = new URL(SITE);
globalThis.window = { setInterval: () => 0 };
globalThis.fetch = async () => ({
  ok: true,
  status: 200,
  text: async () => `#EXT-X-PROGRAM-DATE-TIME:${new Date(stream.listedMs).toISOString()}\n`,
});
globalThis.WebSocket = class {
  constructor() {
    const view = new DataView(new ArrayBuffer(40));
    view.setUint16(8, 0x0118);
    view.setBigInt64(20, BigInt(stream.framesMs * 90), true);
    stream.sockets++;
    setTimeout(() => this.onmessage?.({ data: view.buffer }), 50);
  }

  close() {}
};
const { Fallback } = await load('player/fallback.ts');

function stalled(t, aheadMs) {
  Object.assign(stream, { listedMs: 10_000, framesMs: 10_000 + aheadMs, sockets: 0 });
  const fallback = new Fallback({
    playlist: () => `${SITE}/hls/river/source.m3u8`,
    date: () => stream.framesMs,
    startInstant: () => fallback.see(false),
  });
  t.after(() => fallback.end());
  fallback.see(true);
  return fallback;
}

test('instant mode plays until the playlist has caught up', async (t) => {
  const pass = simulatedTime(t);
  const fallback = stalled(t, 2000);
  await pass(1000);
  assert.ok(fallback.isActive);
  Object.assign(stream, { listedMs: 30_000, framesMs: 60_000 });
  await pass(10_000);
  assert.ok(fallback.isActive);
  stream.listedMs = 59_500;
  await pass(4000);
  assert.ok(!fallback.isActive);
});

test('a paused encoder changes no mode, and causes few trials', async (t) => {
  const pass = simulatedTime(t);
  const fallback = stalled(t, 400);
  await pass(30_000);
  assert.ok(!fallback.isActive);
  assert.ok(stream.sockets > 0 && stream.sockets <= 5);
});
