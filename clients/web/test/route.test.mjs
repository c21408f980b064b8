import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { Route } = await load('net/route.ts');
const { otherOrigins, relayOrigins } = await load('net/origins.ts');
const relay = (url) => ({ name: 'r', region: 'eu', public: url });

test('a route uses its first relay that answers, then nodes, and returns later', async () => {
  const dead = new Set(['r1']);
  const moves = [];
  const probe = async (origin) => assert.ok(!dead.has(origin));
  const route = new Route(probe, () => moves.push(route.origins?.current));
  await route.steer(['r1', 'r2'], ['node']);
  await route.steer(['r1', 'r2'], ['node']);
  dead.add('r2');
  assert.equal(await route.replace((origins) => origins.failed('r2')), true);
  dead.clear();
  await route.steer(['r1', 'r2'], ['node']);
  await route.steer([], ['node']);
  assert.deepEqual(moves, ['r2', 'node', 'r1', undefined]);
});

test('which relays a page may use', () => {
  const relays = ['https://a.test', 'http://b.test', 'javascript:0', 'https://c.test'].map(relay);
  const nodes = [{ name: 'n1', http: '10.0.0.1:8080', public: 'https://n1.test' }];
  assert.deepEqual(relayOrigins('https://n1.test', relays), ['https://a.test', 'https://c.test']);
  assert.deepEqual(otherOrigins('https://n1.test', nodes, relays), []);
  assert.deepEqual(otherOrigins('https://a.test', nodes, relays), [
    'https://c.test',
    'https://n1.test',
  ]);
});
