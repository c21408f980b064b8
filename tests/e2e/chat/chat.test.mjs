// Chat and subscriptions over three nodes.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { knownEverywhere } from '../lib/room.mjs';

const PER_NODE = 100;
const ROOM = 'harbour';

let cluster, owner;
before(async () => {
  cluster = await Cluster.start();
  ({ owner } = await cluster.channel(ROOM));
  await knownEverywhere(cluster, ROOM);
});
after(() => cluster?.stop());

const join = (i, options) => Chat.open(cluster.nodes[i].ws, { room: ROOM, ...options });
const closeAll = (chats) => Promise.all(chats.map((c) => c.close()));
const heardAll = (chat, n) =>
  chat.wait(() => chat.events().filter((m) => m.type === 'message').length >= n);
const order = (chat) => chat.events().map((m) => `${m.offset} ${m.user} ${m.text}`);

test('a hundred messages from each of three nodes at once appear in the same order everywhere', async () => {
  const readers = await Promise.all([0, 1, 2].map((i) => join(i)));
  const names = Array.from({ length: 3 * PER_NODE }, (_, i) => `guest${i}`);
  const users = [];
  for (let i = 0; i < names.length; i += 50) {
    users.push(...(await Promise.all(names.slice(i, i + 50).map((name) => cluster.user(name)))));
  }
  const writers = await Promise.all(users.map((u, i) => join(i % 3, { token: u.token })));
  const answers = await Promise.all(writers.map((w, i) => w.send(`message ${i}`)));
  assert.deepEqual(
    answers.filter((a) => a.type !== 'ack'),
    [],
  );
  await Promise.all(readers.map((r) => heardAll(r, names.length)));
  const orders = readers.map(order);
  assert.equal(orders[0].length, names.length);
  assert.deepEqual(orders[1], orders[0]);
  assert.deepEqual(orders[2], orders[0]);
  assert.deepEqual(
    new Set(readers[0].events().map((m) => m.text)),
    new Set(names.map((_, i) => `message ${i}`)),
  );
  await closeAll([...readers, ...writers]);
});

test('a reader that resumes at another node misses and repeats nothing', async () => {
  const users = await Promise.all(Array.from({ length: 20 }, (_, i) => cluster.user(`talker${i}`)));
  const writers = await Promise.all(users.map((u, i) => join(i % 3, { token: u.token })));
  const witness = await join(0);
  const first = await join(0);
  const begin = first.joined.offset;
  const talk = Promise.all(writers.map((w, i) => w.send(`before and after ${i}`)));
  await heardAll(first, 3);
  await first.close();
  const seen = first.events();
  const second = await join(1, { after: Math.max(begin, ...seen.map((m) => m.offset)) });
  assert.equal(second.joined.resumed, true);
  await talk;
  await heardAll(witness, writers.length);
  await heardAll(second, writers.length - seen.length);
  const joinedUp = [...seen, ...second.events()].map((m) => m.offset);
  assert.deepEqual(
    joinedUp,
    witness.events().map((m) => m.offset),
  );
  await closeAll([...writers, witness, second]);
});

test('after a ban no node shows new messages of the banned user', async () => {
  const loud = await cluster.user('loud');
  const readers = await Promise.all([0, 1, 2].map((i) => join(i)));
  const moderator = await join(1, { token: owner.token });
  const writers = await Promise.all([0, 1, 2].map((i) => join(i, { token: loud.token })));
  assert.equal((await writers[0].send('still here')).type, 'ack');
  moderator.say({
    type: 'ban',
    room: ROOM,
    user: 'loud',
    seconds: 0,
    reason: 'noise',
    nonce: 'b1',
  });
  await moderator.answer((m) => m.type === 'ack' && m.nonce === 'b1');
  // The first node may still answer that the user is too fast: it checks that first.
  const refused = await Promise.all(writers.slice(1).map((w) => w.send('and now?')));
  assert.deepEqual(
    refused.map((r) => r.code),
    ['banned', 'banned'],
  );
  const last = await join(2, { token: owner.token });
  assert.equal((await last.send('quiet')).type, 'ack');
  for (const r of readers) {
    await r.wait((m) => m.text === 'quiet');
    const events = r.events();
    const at = events.findIndex((m) => m.type === 'ban' && m.user === 'loud');
    assert.ok(at >= 0);
    assert.deepEqual(
      events.slice(at + 1).filter((m) => m.user === 'loud'),
      [],
    );
  }
  // The same from a terminal, at each node in turn.
  const weir = async (i, ...args) =>
    (await cluster.run(cluster.nodes[i], 'chat', ROOM, '--token', owner.token, ...args)).stdout;
  assert.match(await weir(2, '--bans'), /^loud .* permanently .*: noise$/m);
  await assert.rejects(weir(0, '--ban', 'loud', '--for', '1m'), /banned permanently/);
  await weir(0, '--unban', 'Loud');
  for (const r of readers) await r.wait((m) => m.type === 'unban' && m.user === 'loud');
  await weir(1, '--ban', 'loud', '--for', '10m', '--reason', 'one\ttwo');
  for (const r of readers) await r.wait((m) => m.type === 'ban' && m.seconds === 600);
  const [row] = (await weir(2, '--bans', '--json'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.deepEqual(
    [row.user, row.by, row.reason, row.until - row.time],
    ['loud', owner.name, 'one two', 600_000],
  );
  for (const [setting, seconds] of [
    ['slow=5s', 5],
    ['Slow=off', 0],
  ]) {
    await weir(0, '--set', setting);
    for (const r of readers) await r.wait((m) => m.type === 'slow' && m.seconds === seconds);
  }
  await assert.rejects(weir(0, '--set', 'slow=2h'), /slow is 0 to 3600s/);
  await assert.rejects(weir(0, '--set', 'sloow=1'), /settings are slow, subscribers_only/);
  await closeAll([...readers, ...writers, moderator, last]);
});

test('slow mode delays users on every node, not the owner, and survives restarts', async () => {
  const hasty = await cluster.user('hasty');
  const readers = await Promise.all([0, 1, 2].map((i) => join(i)));
  const moderator = await join(1, { token: owner.token });
  const writers = await Promise.all([0, 1, 2].map((i) => join(i, { token: hasty.token })));
  const slow = async (chat, seconds, id) => {
    chat.say({ type: 'slow', room: ROOM, seconds, nonce: id });
    return chat.wait((m) => m.nonce === id && (m.type === 'ack' || m.type === 'error'));
  };
  assert.equal((await slow(writers[0], 5, 's0')).code, 'forbidden');
  assert.equal((await slow(moderator, 3601, 's1')).code, 'bad_request');
  const slowed = await slow(moderator, 3600, 's2');
  assert.equal(slowed.type, 'ack');
  // Through all three gateways at once: the log orders them.
  const answers = await Promise.all(writers.map((w, i) => w.send(`me ${i}`)));
  assert.equal(answers.filter((a) => a.type === 'ack').length, 1);
  for (const a of answers.filter((x) => x.type !== 'ack')) {
    assert.equal(a.code, 'slow_mode');
    assert.ok(a.seconds > 3500 && a.seconds <= 3600, `${a.seconds} s`);
  }
  assert.equal((await moderator.send('one')).type, 'ack');
  await until(
    'a second message of the owner',
    async () => (await moderator.send('two')).type === 'ack',
  );
  for (const r of readers) {
    await r.wait((m) => m.text === 'two');
    assert.deepEqual(
      r.events().map((m) => [m.type, m.user ?? m.seconds]),
      [
        ['slow', 3600],
        ['message', 'hasty'],
        ['message', owner.name],
        ['message', owner.name],
      ],
    );
    assert.equal(r.events()[0].offset, slowed.offset);
  }
  await closeAll([...readers, ...writers, moderator]);
  await cluster.nodes[2].kill();
  cluster.nodes[2].start();
  await until('a restarted node', () => cluster.nodes[2].healthy());
  const again = await join(2, { token: hasty.token });
  assert.equal(again.joined.slow, 3600);
  assert.equal((await again.send('after a restart')).code, 'slow_mode');
  const off = await join(0, { token: owner.token });
  assert.equal((await slow(off, 0, 's3')).type, 'ack');
  await again.wait((m) => m.type === 'slow' && m.seconds === 0);
  assert.equal((await again.send('at last')).type, 'ack');
  await closeAll([again, off]);
});

test('a new user is accepted at once on every node', async () => {
  const sockets = await Promise.all(cluster.nodes.map((_, n) => join(n)));
  for (let i = 0; i < 20; i++) {
    const { token } = await cluster.user(`new_${i}`);
    sockets.forEach((c) => c.say({ type: 'auth', token }));
    await Promise.all(
      sockets.map((c) => c.answer((m) => m.type === 'authed' && m.user === `new_${i}`)),
    );
  }
  await closeAll(sockets);
});

test('when only subscribers may write, every node accepts the same users', async () => {
  const fan = await cluster.user('fan');
  const guest = await cluster.user('guest');
  const moderator = await join(0, { token: owner.token });
  const writer = await join(1, { token: fan.token });
  const other = await join(2, { token: guest.token });
  const set = (value, nonce) => {
    moderator.say({ type: 'set', room: ROOM, setting: 'subscribers_only', value, nonce });
    return moderator.wait((m) => m.nonce === nonce && (m.type === 'ack' || m.type === 'error'));
  };
  assert.equal((await set(2, 'm0')).code, 'bad_request');
  let tries = 0;
  await until(
    'all nodes support the setting',
    async () => (await set(1, `m1-${tries++}`)).type === 'ack',
  );
  await other.wait(
    (m) => m.type === 'setting' && m.setting === 'subscribers_only' && m.value === 1,
  );
  assert.equal((await other.send('let me in')).code, 'subscribers_only');
  await cluster.cli('sub', 'grant', 'fan', ROOM, '--tier', '1', '--key', 'fan-1');
  await until(
    'the subscriber may write',
    async () => (await writer.send('thank you')).type === 'ack',
  );
  assert.equal((await moderator.send('welcome')).type, 'ack');
  assert.equal((await set(0, 'm2')).type, 'ack');
  await until('everyone may write', async () => (await other.send('at last')).type === 'ack');
  await closeAll([moderator, writer, other]);
});

test('forbidden messages are refused with a reason, and the connection stays', async () => {
  const polite = await cluster.user('polite');
  const c = await join(0, { token: polite.token });
  assert.equal((await c.send('x'.repeat(501))).code, 'bad_text');
  assert.equal((await c.send('bell \u0007')).code, 'bad_text');
  c.say('{"type":');
  await c.wait((m) => m.code === 'bad_json');
  c.say({ type: 'ban', room: ROOM, user: 'guest1', nonce: 'n' });
  assert.equal((await c.wait((m) => m.type === 'error' && m.nonce === 'n')).code, 'forbidden');
  const [one, two] = await Promise.all([c.send('x'.repeat(500)), c.send('too soon')]);
  assert.equal(one.type, 'ack');
  assert.equal(two.code, 'rate_limited');
  const anonymous = await join(0);
  anonymous.say({ type: 'send', room: ROOM, text: 'hi', nonce: 'n' });
  assert.equal((await anonymous.wait((m) => m.type === 'error')).code, 'unauthorized');
  await closeAll([c, anonymous]);
});

test('a subscription granted twice under one key is booked once, and chat shows its badge and its notice', async () => {
  const patron = await cluster.user('patron');
  const readers = await Promise.all([0, 1, 2].map((i) => join(i)));
  const grant = () =>
    cluster.cli('sub', 'grant', 'patron', ROOM, '--tier', '2', '--key', 'order-1', '--json');
  await grant();
  await grant();
  const list = JSON.parse(await cluster.cli('sub', 'list', '--channel', ROOM, '--json'));
  const subs = (Array.isArray(list) ? list : list.subs).filter((s) => s.user === 'patron');
  assert.equal(subs.length, 1);
  assert.equal(subs[0].months_total, 1);
  const writer = await join(2, { token: patron.token });
  for (const r of readers)
    await r.wait((m) => m.type === 'notice' && m.user === 'patron' && m.tier === 2);
  assert.equal((await writer.send('thank you')).type, 'ack');
  for (const r of readers) {
    const m = await r.wait((x) => x.type === 'message' && x.user === 'patron');
    assert.deepEqual(m.badges, [{ kind: 'sub', tier: 2, months: 1 }]);
    assert.equal(r.events().filter((x) => x.type === 'notice').length, 1);
  }
  await closeAll([...readers, writer]);
});
