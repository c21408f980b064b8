import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';
import { simulatedTime } from './time.mjs';

const SERVERS = ['http://a.test', 'http://b.test', 'http://c.test'];
const START = Date.parse('2030-01-01T00:00:00Z');
globalThis.location = new URL(SERVERS[0]);
globalThis.window = {};
globalThis.document = { cookie: '', documentElement: {} };
const { Failover, noteAudience, positionOf, learn, leave, origin } = await load([
  'player/failover.ts',
  'player/position.ts',
  'net/nodes.ts',
  'net/crowd.ts',
]);
const [A, B, C] = SERVERS;

const playlist = (seconds) =>
  `#EXT-X-PROGRAM-DATE-TIME:${new Date(START).toISOString()}\n#EXTINF:${seconds},\nseg-0.m4s\n`;

/** Players that have 2 s of video from A, and get no more. */
async function stalled(t, { servers = SERVERS, players = 1, viewers = 1, ...state } = {}) {
  const { ahead = [], unready = [], mayBeCongested = false } = state;
  const world = { pass: simulatedTime(t), asked: [], reconnects: [] };
  globalThis.fetch = async (url) => {
    const { origin: at, pathname } = new URL(url);
    const nodes = servers.map((server) => ({ http: new URL(server).host }));
    if (pathname === '/api/nodes') return { ok: true, status: 200, json: () => ({ nodes }) };
    world.asked.push(at);
    const isRefused = pathname === '/readyz/viewers' && unready.includes(at);
    const text = () => playlist(ahead.includes(at) ? 4 : 2);
    return { status: isRefused ? 503 : 200, text };
  };
  leave(origin(), A);
  await learn();
  noteAudience('river', viewers);
  const video = { playlist: '/hls/river/source.m3u8', position: START + 2000, mayBeCongested };
  for (let i = 0; i < players; i++) {
    world.failover = new Failover({
      reception: () => ({ ...video, origin: origin() }),
      reconnect: () => world.reconnects.push(origin()),
    });
    world.failover.begin();
  }
  return world;
}

test('a position counts the parts of a complete segment once', () => {
  const part = '#EXT-X-PART:DURATION=0.5,URI="p"\n';
  assert.equal(positionOf(`${playlist(2)}${part}${part}#EXTINF:1,\ns\n${part}`), START + 3500);
  assert.equal(positionOf('river is not live'), undefined);
});

for (const ahead of [B, C]) {
  test(`a player moves once, to ${ahead}, which is ahead`, async (t) => {
    const world = await stalled(t, { ahead: [ahead] });
    await world.pass(1700);
    assert.deepEqual(world.reconnects, [ahead]);
    await world.pass(60_000);
    assert.deepEqual(world.reconnects, [ahead]);
  });
}

test('while the encoder pauses, a player stays, and asks less and less', async (t) => {
  const world = await stalled(t);
  await world.pass(60_000);
  assert.ok(world.asked.splice(0).length <= 26);
  await world.pass(60_000);
  assert.ok(world.asked.splice(0).length <= 12);
  world.failover.end();
  await world.pass(60_000);
  assert.deepEqual([world.asked, world.reconnects], [[], []]);
});

test('of a million viewers, few ask another server at first', async (t) => {
  const world = await stalled(t, { players: 1000, viewers: 1_000_000 });
  await world.pass(2000);
  assert.ok(world.asked.filter((at) => at !== A).length < 100);
});

test('a player leaves an unready server, however large the audience is', async (t) => {
  const world = await stalled(t, { unready: [A, B], viewers: Infinity });
  await world.pass(1500);
  assert.deepEqual(world.reconnects, [C]);
});

test('it stays if no server is ready', async (t) => {
  const world = await stalled(t, { unready: SERVERS });
  await world.pass(60_000);
  assert.deepEqual(world.reconnects, []);
});

test('a slow connection gets more time', async (t) => {
  const world = await stalled(t, { ahead: [B, C], mayBeCongested: true });
  await world.pass(1200);
  assert.equal(world.reconnects.length, 0);
  await world.pass(2000);
  assert.equal(world.reconnects.length, 1);
});

test('behind one name, a player connects again when that name has newer video', async (t) => {
  const world = await stalled(t, { servers: [A], ahead: [A] });
  await world.pass(60_000);
  assert.deepEqual(world.reconnects, [A]);
});

test('while no relay is ready, a large audience stays away from the nodes', async (t) => {
  const app = await load(['player/failover.ts', 'net/crowd.ts', 'net/delivery.ts', 'net/nodes.ts']);
  const pass = simulatedTime(t);
  const site = { nodes: [{ http: 'a.test' }], relays: [{ public: B }, { public: C }] };
  globalThis.window.setInterval = () => 0;
  globalThis.fetch = async () => ({ ok: true, status: 200, json: () => site, text: () => '' });
  await app.learn();
  t.after(app.follow('river'));
  await app.steering('river');
  app.noteAudience('river', Infinity);

  const asked = new Set();
  globalThis.fetch = async (url) => {
    asked.add(new URL(url).origin);
    return { status: 503, text: () => '' };
  };
  const reception = () => ({ playlist: '/hls/river/source.m3u8', origin: B, position: START });
  new app.Failover({ reception, reconnect: assert.fail }).begin();
  await pass(30_000);
  assert.deepEqual([...asked].sort(), [B, C]);
});
