import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';
import { simulatedTime } from './time.mjs';

const SITE = { nodes: [{ http: 'node.test' }], relays: [{ public: 'http://relay.test' }] };
globalThis.location = new URL('http://node.test');
globalThis.window = { setInterval: () => 0 };
globalThis.document = { cookie: '', documentElement: {} };
const { follow, getShared, learn, usesRelay } = await load(['net/delivery.ts', 'net/nodes.ts']);

test("a relay without a lease is left for the page's own node, which is not ready", async (t) => {
  const pass = simulatedTime(t);
  let status = 200;
  globalThis.fetch = async () => ({ status, ok: status === 200, json: () => SITE, text: () => '' });
  await learn();
  t.after(follow('river'));
  await pass(100);
  assert.ok(usesRelay('river'));
  status = 503;
  await getShared('/api/channels/river');
  await pass(1500);
  assert.ok(!usesRelay('river'));
});
