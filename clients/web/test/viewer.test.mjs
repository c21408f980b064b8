import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

test('a name of an earlier day is replaced, kept, and set as a cookie for video', async () => {
  const { viewerName } = await load('net/viewer');
  const old = `_${'0'.repeat(20)}`;
  const stored = new Map([['weir.viewer', `1 ${old}`]]);
  Object.assign(globalThis, {
    window: {},
    location: { protocol: 'http:' },
    document: {},
    localStorage: { getItem: (key) => stored.get(key), setItem: stored.set.bind(stored) },
  });
  const name = viewerName();
  assert.match(name, /^_[0-9a-f]{20}$/);
  assert.notEqual(name, old);
  assert.equal(viewerName(), name);
  assert.equal(stored.get('weir.viewer').split(' ')[1], name);
  assert.equal(globalThis.document.cookie, `weir_viewer=${name}; Path=/hls/; SameSite=Lax`);
});
