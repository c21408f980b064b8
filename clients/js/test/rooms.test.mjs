import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { inRoom, Site, world } from './cluster.mjs';
import { bundle } from './load.mjs';

/** Runs a program with `cluster`, `Site` and `site` in a process of its own, in real time. */
function runBot(code, options = '{}') {
  const program = `
    import { world } from '${new URL('cluster.mjs', import.meta.url)}';
    const restores = [];
    const { cluster, site } = world({ after: (restore) => restores.push(restore) }, ${options});
    restores.forEach((restore) => restore());
    ${code}`;
  const args = ['--input-type=module', '--eval', program];
  return spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 25_000 });
}

test('20 rooms share a connection, and each gets its own events, unsampled', async (t) => {
  const { cluster, pass, site } = world(t);
  const seen = [];
  for (let i = 0; i < 21; i++)
    site.room(`Room${i}`).on('message', ({ text }) => seen.push(`${i} ${text}`));
  await pass(50);
  assert.deepEqual(
    cluster.open().map(({ rooms }) => rooms.size),
    [20, 1],
  );
  cluster.append({ room: 'room7', text: 'a' });
  cluster.append({ room: 'room20', text: 'b' });
  assert.deepEqual(seen, ['7 a', '20 b']);
  assert.ok(cluster.sent('join').every(({ sample }) => sample === false));
});

test('a room that is opened later knows its user, and asks for its pace', async (t) => {
  const { cluster, pass, site } = await inRoom(t);
  const lake = site.room('lake');
  await pass(50);
  assert.deepEqual([lake.user, cluster.sent('state').at(-1).room], ['bot', 'lake']);
});

test('a room can be open twice, and closing one leaves the other', async (t) => {
  const { cluster, pass, site, room, seen } = await inRoom(t);
  const again = site.room('river').on('message', ({ text }) => seen.push(`again ${text}`));
  await again.ready;
  await room.close();
  cluster.append({ text: 'a' });
  await pass(50);
  assert.deepEqual([seen, cluster.open().length], [['again a'], 1]);
});

test('an unknown room fails at once, and the others of its connection stay', async (t) => {
  const { cluster, pass, site, seen } = await inRoom(t);
  const missing = site.room('nowhere');
  await assert.rejects(missing.send('a'), { code: 'room_not_found', message: /nowhere/ });
  await assert.rejects(missing.ready, { code: 'room_not_found' });
  await pass(60_000);
  cluster.append({ text: 'b' });
  assert.deepEqual([seen, cluster.sockets.length], [['b'], 1]);
});

test('of two rooms, only the one that the server has removed ends', async (t) => {
  const { cluster, pass, site, seen } = await inRoom(t);
  const errors = [];
  await site.room('lake').on('error', ({ code }) => errors.push(code)).ready;
  cluster.intercept = ({ room }) => room === 'lake' && { code: 'room_not_found' };
  cluster.sockets[0].answer({ type: 'error', code: 'room_not_found', message: '' });
  cluster.append({ text: 'a' });
  await pass(200);
  assert.deepEqual([errors, seen], [['room_not_found'], ['a']]);
});

test('a room whose homes are down waits without disturbing the others', async (t) => {
  const { cluster, pass, site } = await inRoom(t);
  cluster.intercept = ({ room }) => room === 'lake' && { code: 'unavailable' };
  const lake = site.room('lake');
  await pass(10_000);
  cluster.intercept = () => undefined;
  await pass(5000);
  await lake.ready;
  assert.equal(cluster.sockets[0].readyState, 1);
});

test('a room that the server could not read is joined again', async (t) => {
  const { cluster, pass, seen } = await inRoom(t);
  cluster.sockets[0].rooms.clear();
  cluster.sockets[0].answer({ type: 'error', code: 'unavailable', message: 'join again' });
  cluster.append({ text: 'a' });
  await pass(200);
  assert.deepEqual(seen, ['a']);
});

test('a revoked token ends all rooms', async (t) => {
  const { cluster, pass, site, room } = await inRoom(t);
  const errors = [];
  for (const one of [room, site.room('lake')]) one.on('error', ({ code }) => errors.push(code));
  await pass(50);
  cluster.sockets[0].answer({ type: 'error', code: 'bad_token', message: 'revoked' });
  await pass(60_000);
  assert.deepEqual([errors, cluster.open()], [['bad_token', 'bad_token'], []]);
  await assert.rejects(room.send('a'), { code: 'bad_token' });
});

test('a token without the scope for chat reads, and a message says why it fails', async (t) => {
  const { cluster, site } = world(t);
  const refusals = { auth: { code: 'forbidden' }, send: { code: 'unauthorized' } };
  cluster.intercept = ({ type }) => refusals[type];
  const room = site.room('river');
  await room.ready;
  await assert.rejects(room.send('a'), { code: 'forbidden' });
  await assert.rejects(site.room('lake').send('a'), { code: 'forbidden' });
});

test('a request that could block the outbox or ban permanently is not sent', async (t) => {
  const { cluster, room } = await inRoom(t);
  const requests = [
    room.send('ä'.repeat(9000)),
    room.send('a\0'),
    room.ban('ann', 60),
    room.ban('ann', { seconds: NaN }),
    room.ask('ban', { user: 'ann', seconds: Infinity }),
  ];
  await Promise.all(requests.map((request) => assert.rejects(request, { code: 'bad_request' })));
  await room.send('a');
  assert.deepEqual(cluster.texts(), ['a']);
});

test('a ban takes a name with capitals, as people type it', async (t) => {
  const { cluster, room } = await inRoom(t);
  await Promise.all([room.ban('Ann'), room.unban('Ann')]);
  assert.deepEqual([cluster.sent('ban')[0].user, cluster.sent('unban')[0].user], ['ann', 'ann']);
});

test('a site that does not answer at first causes one warning, and is waited for', async (t) => {
  const warn = t.mock.method(console, 'warn', () => undefined);
  const { cluster, pass, site } = world(t);
  cluster.set('n1', 'dead');
  const room = site.room('river');
  await pass(20_000);
  cluster.set('n1', 'up');
  await pass(6000);
  await room.ready;
  assert.equal(warn.mock.callCount(), 1);
});

test('so does an address that answers requests, but has no chat', async (t) => {
  const warn = t.mock.method(console, 'warn', () => undefined);
  const { cluster, pass, site } = world(t, { fetch: async () => ({ ok: false, status: 404 }) });
  cluster.set('n1', 'dead');
  site.room('river');
  await pass(20_000);
  assert.equal(warn.mock.callCount(), 1);
});

test('a wrong token ends a program that does not listen for errors', () => {
  const { status, stderr } = runBot("site.room('river')", "{ token: 'wrong' }");
  assert.equal(status, 1);
  assert.match(stderr, /room river: bad_token/);
});

test('a listener that fails disturbs neither the others nor later events', async (t) => {
  const errors = [];
  const { cluster, pass, room, seen } = await inRoom(t, {
    onListenerError: ({ message }) => errors.push(message),
  });
  room.on('message', ({ text }) => assert.fail(text));
  room.on('message', ({ text }) => Promise.reject(new Error(text)));
  room.on('event', ({ offset }) => seen.push(offset));
  for (const text of 'ab') cluster.append({ text });
  await pass(50);
  assert.deepEqual([seen, errors.sort()], [['a', 0, 'b', 1], [...'aabb']]);
});

test('close sends what waits, and then lets the program exit', () => {
  const { status, stdout } = runBot(`
    const room = site.room('river');
    room.send('a');
    room.send('b');
    site.room('lake');
    await site.close();
    console.log(cluster.texts().join(), process.getActiveResourcesInfo().includes('Timeout'));`);
  assert.deepEqual([status, stdout], [0, 'a,b false\n']);
});

test('close also waits for a change that was made with ask', async (t) => {
  const { cluster, pass, site, room } = await inRoom(t);
  await Promise.all([room.ask('clear'), site.close(), pass(50)]);
  assert.deepEqual([cluster.texts(), cluster.open()], [['clear'], []]);
});

test('close gives up after 30 s, and says what was not sent', async (t) => {
  const { cluster, pass, site, room } = await inRoom(t);
  for (const node of ['n3', 'n2', 'n1']) cluster.set(node, 'dead');
  const refused = assert.rejects(room.send('a'), { code: 'client_closed' });
  const closed = site.close();
  await pass(30_100);
  await Promise.all([refused, closed]);
  assert.throws(() => site.room('lake'), { code: 'client_closed' });
});

test('without a WebSocket, the error names the package that has one', (t) => {
  const own = Object.getOwnPropertyDescriptor(globalThis, 'WebSocket');
  delete globalThis.WebSocket;
  t.after(() => own && Object.defineProperty(globalThis, 'WebSocket', own));
  assert.throws(() => new Site({ url: 'http://n1' }).room('river'), /npm install ws/);
});

test('the chat, with the site and its failover, takes at most 10 KB with gzip', async (t) => {
  const code = await bundle('index.ts', { minify: true, external: ['./api/*', './upload/*'] });
  const bytes = gzipSync(code).length;
  t.diagnostic(`${bytes} bytes`);
  assert.ok(bytes <= 10_000, `${bytes} bytes`);
  assert.doesNotMatch(code, /\b(location|document|window)\./);
});
