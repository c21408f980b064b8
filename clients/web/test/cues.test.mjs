// Loading the cues of a transcript.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

globalThis.location = new URL('http://site.test/');
globalThis.window = { setInterval: () => 0 };
globalThis.document = { cookie: '', documentElement: {} };
const { Cues } = await load('transcript/cues.ts');

const HELLO = { start_ms: 11_000, end_ms: 12_000, text: 'Hello' };

function respond(status, cues) {
  globalThis.fetch = async () => new Response(JSON.stringify({ cues, next: null }), { status });
}

async function stateAfterLoad(store) {
  await store.load('1');
  return { cues: store.all.value, failed: store.failed.value };
}

test('a 404 is a failure, and no empty transcript', async () => {
  const store = new Cues('/api/channels/mara/broadcasts/0000000000000001', 'en');
  respond(404);
  assert.deepEqual(await stateAfterLoad(store), { cues: undefined, failed: true });
  respond(200, []);
  assert.deepEqual(await stateAfterLoad(store), { cues: [], failed: false });
});

test('cues stay over an outage, but not after a 404', async () => {
  const store = new Cues('/api/channels/mara/broadcasts/0000000000000001', 'en');
  respond(200, [HELLO]);
  await store.load('1');
  respond(500);
  assert.deepEqual(await stateAfterLoad(store), { cues: [HELLO], failed: true });
  respond(404);
  assert.deepEqual(await stateAfterLoad(store), { cues: undefined, failed: true });
});

test("a clip's cues have the clip's times", async () => {
  const store = new Cues('/api/channels/mara/clips/0000000000000001', 'en');
  respond(200, [{ ...HELLO, clip_start_ms: 0, clip_end_ms: 500 }]);
  assert.deepEqual(await store.load('1'), [{ start_ms: 0, end_ms: 500, text: 'Hello' }]);
});
