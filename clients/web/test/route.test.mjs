import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';
import { simulatedTime } from './time.mjs';

const { Route } = await load('net/route.ts');
const { otherOrigins, relayOrigins } = await load('../../js/src/net/origins.ts');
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

function routeWith(dead) {
  const asked = [];
  const probe = async (origin) => {
    asked.push(origin);
    assert.ok(!dead.has(origin));
  };
  return { route: new Route(probe, () => {}), probe, asked };
}

test('a page at a node watches its former relays, also when the nodes list none', async () => {
  const dead = new Set();
  const { route, probe, asked } = routeWith(dead);
  assert.equal(await route.mayReturn(probe), false);
  await route.steer(['r1', 'r2'], ['node']);
  asked.length = 0;
  assert.equal(await route.mayReturn(probe), false);
  assert.deepEqual(asked, []);

  dead.add('r1').add('r2');
  await route.replace((origins) => origins.failed('r1'));
  asked.length = 0;
  assert.equal(await route.mayReturn(probe), false);
  assert.deepEqual(asked, ['r1', 'r2']);
  await route.steer([], ['node']);
  dead.delete('r2');
  assert.equal(await route.mayReturn(probe), true);
});

test('a relay that answers, but is not ready, is no reason to return', async () => {
  const { route } = routeWith(new Set());
  await route.steer(['r1'], ['node']);
  await route.steer([], ['node']);
  assert.equal(await route.mayReturn(() => Promise.reject(new Error('HTTP 503'))), false);
});

test('it gives up on a relay that stays dead, or that the nodes do not list again', async () => {
  for (const [dead, most] of [
    [new Set(), 5],
    [new Set(['r1']), 240],
  ]) {
    const { route, probe, asked } = routeWith(dead);
    await route.steer(['r1'], ['node']);
    await route.steer([], ['node']);
    asked.length = 0;
    for (let i = 0; i < 1000; i++) await route.mayReturn(probe);
    assert.equal(asked.length, most);
  }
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

test('a route returns to a stalled relay only after it has recovered', async (t) => {
  const pass = simulatedTime(t);
  const { route, probe } = routeWith(new Set());
  let hasRecovered = false;
  await route.steer(['r1'], ['node']);
  route.leave('r1', 'node', async () => hasRecovered);
  await pass(60_000);
  assert.equal(await route.mayReturn(probe), false);
  await route.steer(['r1', 'r2'], ['node']);
  assert.equal(route.origins.current, 'r2');
  hasRecovered = true;
  await route.steer(['r1', 'r2'], ['node']);
  assert.equal(route.origins.current, 'r1');
});
