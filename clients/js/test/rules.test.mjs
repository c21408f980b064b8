// The nine rules that a chat client needs to survive failures.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inRoom, world } from './cluster.mjs';

const nodesInUse = (cluster) => cluster.open().map(({ node }) => node);

test('resume: after its node has died, a room gets each missed message once', async (t) => {
  const { cluster, pass, seen } = await inRoom(t);
  cluster.append({ text: 'a' });
  cluster.set('n1', 'dead');
  cluster.append({ text: 'b' });
  await pass(200);
  cluster.open()[0].answer(cluster.events[1]);
  cluster.append({ text: 'c' });
  assert.deepEqual(seen, ['a', 'b', 'c']);
  assert.deepEqual(nodesInUse(cluster), ['n2']);
});

test('resume: a room without any event yet misses none', async (t) => {
  const { cluster, pass, seen } = await inRoom(t);
  cluster.set('n1', 'dead');
  cluster.append({ text: 'a' });
  await pass(200);
  assert.deepEqual(seen, ['a']);
});

test('backoff: while all nodes are down, attempts become rare but never stop', async (t) => {
  const { cluster, pass } = await inRoom(t);
  for (const node of ['n3', 'n2', 'n1']) cluster.set(node, 'dead');
  await pass(60_000);
  assert.ok(cluster.sockets.length > 10 && cluster.sockets.length < 30);
  cluster.set('n3', 'up');
  await pass(11_000);
  assert.deepEqual(nodesInUse(cluster), ['n3']);
});

test('heartbeat: a quiet node is kept, and a frozen one is left', async (t) => {
  const { cluster, pass, seen } = await inRoom(t);
  await pass(60_000);
  assert.equal(cluster.sockets.length, 1);
  cluster.set('n1', 'frozen');
  cluster.append({ text: 'a' });
  await pass(24_000);
  assert.deepEqual(seen, ['a']);
});

test('stalls: a room leaves a node that is cut off, but only for a better one', async (t) => {
  const { cluster, pass, seen } = await inRoom(t);
  for (const node of ['n1', 'n2', 'n3']) cluster.set(node, 'stalled');
  cluster.append({ text: 'a' });
  await pass(5000);
  assert.deepEqual(cluster.open(), [cluster.sockets[0]]);
  cluster.set('n3', 'up');
  await pass(30_000);
  assert.deepEqual([seen, nodesInUse(cluster)], [['a'], ['n3']]);
});

test('lagged: the room joins again where the server has stopped', async (t) => {
  const { cluster, pass, seen } = await inRoom(t);
  const [socket] = cluster.sockets;
  cluster.append({ text: 'a' });
  socket.rooms.clear();
  cluster.append({ text: 'b' });
  socket.answer({ type: 'lagged', room: 'river', offset: 0 });
  await pass(50);
  assert.deepEqual([seen, cluster.sockets.length], [['a', 'b'], 1]);
});

test('gaps: events that are gone are reported before the later ones', async (t) => {
  const { cluster, pass, site } = world(t);
  for (const text of 'abcd') cluster.append({ text });
  cluster.keptFrom = 3;
  const seen = [];
  const room = site.room('river', { after: 0 });
  room.on('gap', (gap) => seen.push(gap)).on('message', ({ text }) => seen.push(text));
  await pass(50);
  assert.deepEqual(seen, [{ after: 0, until: 2 }, 'd']);
  assert.equal(room.offset, 3);
});

test('outbox: messages keep their order and appear once, though an ack is lost', async (t) => {
  const { cluster, pass, room, seen } = await inRoom(t);
  cluster.intercept = (request, { node }) => {
    if (request.text !== 'b' || node !== 'n1') return undefined;
    cluster.set('n1', 'dead');
    cluster.change(request);
    return 'drop';
  };
  const acks = Promise.all([...'abc'].map((text) => room.send(text)));
  await pass(500);
  assert.deepEqual(await acks, [{ offset: 0 }, { offset: 1 }, { offset: 2 }]);
  assert.deepEqual([cluster.texts(), seen], [[...'abc'], [...'abc']]);
});

test('outbox: a message does not wait for the heartbeat of a frozen node', async (t) => {
  const { cluster, pass, room } = await inRoom(t);
  cluster.set('n1', 'frozen');
  room.send('a');
  await pass(3000);
  assert.deepEqual(cluster.texts(), ['a']);
});

for (const code of ['rate_limited', 'slow_mode']) {
  test(`pacing: ${code} holds up neither moderation nor another room`, async (t) => {
    const { cluster, pass, site, room } = await inRoom(t);
    const until = Date.now() + 5000;
    cluster.intercept = ({ text, at }) =>
      text === 'a' && at < until && { code, retry_ms: until - at };
    room.send('a');
    room.send('b');
    await pass(100);
    await room.ban('spammer', { seconds: 60 });
    await site.room('lake').send('c');
    await pass(5000);
    assert.deepEqual(cluster.texts(), ['ban', 'c', 'a', 'b']);
    assert.equal(cluster.sent('send').length, 4);
  });
}

test('pacing: messages follow the pace that the room names', async (t) => {
  const { cluster, pass, site } = world(t);
  cluster.pace = { burst: 3, interval_ms: 500 };
  const room = site.room('river');
  await pass(50);
  const start = Date.now();
  for (const text of 'abcde') room.send(text);
  await new Promise(setImmediate);
  await pass(2000);
  assert.deepEqual(
    cluster.sent('send').map(({ at }) => at - start),
    [0, 0, 0, 500, 1000],
  );
});

test('pacing: a connection sends fewer than 50 requests in a second', async (t) => {
  const { cluster, pass, room } = await inRoom(t);
  for (let i = 0; i < 120; i++) room.send(`${i}`);
  await pass(3500);
  const times = cluster.requests.map(({ at }) => at);
  assert.equal(cluster.events.length, 120);
  assert.ok(times.slice(49).every((at, i) => at - times[i] >= 1000));
});

test('retries: passing errors repeat a request under its nonce, and others end it', async (t) => {
  const { cluster, pass, room } = await inRoom(t);
  const codes = ['unavailable', 'unknown_outcome', 'busy', 'too_fast', undefined, 'banned'];
  cluster.intercept = ({ type }) => {
    const code = type === 'send' && codes.shift();
    return code && { code };
  };
  room.send('a');
  const refused = assert.rejects(room.send('b'), { name: 'WeirError', code: 'banned' });
  await pass(10_000);
  await refused;
  assert.deepEqual(cluster.texts(), ['a']);
  assert.equal(new Set(cluster.sent('send').map(({ nonce }) => nonce)).size, 2);
});

for (const hasKeys of [true, false]) {
  test(`retries: a lost poll ${hasKeys ? 'is repeated' : 'fails before 0.6'}`, async (t) => {
    const { cluster, pass, room } = await inRoom(t);
    cluster.hasKeys = hasKeys;
    cluster.intercept = ({ type }, { node }) => type === 'poll' && node === 'n1' && 'drop';
    const outcome = room.ask('poll', { title: 'Why?' }).catch((error) => error);
    await pass(100);
    cluster.set('n1', 'dead');
    await pass(2000);
    assert.equal((await outcome).code, hasKeys ? undefined : 'no_connection');
    assert.equal(new Set(cluster.sent('poll').map(({ nonce }) => nonce)).size, 1);
    assert.deepEqual(cluster.texts(), hasKeys ? ['poll'] : []);
  });
}
