// Moderation and community features of the chat, over three nodes.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { allNodes } from '../lib/homes.mjs';
import { PROXY_ADDRESS } from '../lib/nginx.mjs';
import { account, openRoom, picture } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start(
    'chat.rate_ms = 0\nchat.sample_per_s = 1\nchat.address_s = 8\nmedia.rung_height = 0\nmedia.grace_ms = 3000',
  );
});
after(() => cluster?.stop());

const result = async (chat, text) => (await chat.ask('send', { text })).code ?? 'ack';
const startsLive = async (t, name) => {
  const { stream_key: key } = await cluster.admin('POST', `/api/admin/channels/${name}/key`, {});
  const stream = publish(`${cluster.nodes[0].rtmp}/${key}`);
  t.after(() => stream.stop());
  return stream;
};
/** Afterwards, the node of `other` has folded all that `chat` did. */
const settle = async (chat, other) =>
  other.sees('slow', { offset: (await chat.must('slow', { seconds: 0 })).offset });

test('room modes refuse viewers, but not VIPs', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'modes');
  const [ann, vip] = [await guest('ann'), await guest('vera', 'vip')];
  const rows = [
    ['no_links', 'see Example.ORG', 'no_links', 'fine.really'],
    ['emotes_only', '👍 ok', 'emotes_only', '👍🏽 🎉'],
    ['unique', 'SAME  thing', 'not_unique', 'same thing'],
    ['paused', 'hi', 'paused'],
    ['followers_only', 'hi', 'followers_only'],
  ];
  for (const [setting, text, code, allowed] of rows) {
    await owner.must('set', { setting, value: 1 });
    await ann.sees('setting', { setting });
    if (allowed) assert.equal(await result(ann, allowed), 'ack');
    assert.deepEqual([await result(ann, text), await result(vip, text)], [code, 'ack']);
    await owner.must('set', { setting, value: 0 });
  }
  await ann.sees('message', { user: 'vera', badges: [{ kind: 'vip' }] });
  await owner.must('set', { setting: 'followers_only', value: 600 });
  await ann.api('PUT', '/api/channels/modes/follow');
  await until(
    'a wait for the follow',
    async () => (await ann.ask('send', { text: 'hi' })).seconds > 500,
  );
  await owner.must('set', { setting: 'followers_only', value: 1 });
  await settle(owner, ann);
  const sent = await ann.must('send', { text: 'now', nonce: 'once' });
  await owner.must('set', { setting: 'paused', value: 1 });
  await settle(owner, ann);
  assert.equal(
    (await ann.must('send', { text: 'now', nonce: 'once' })).offset,
    sent.offset,
    'a repeat gets the first answer',
  );
  for (const type of [
    'set',
    'pin',
    'clear',
    'review',
    'filter',
    'try_filter',
    'filters',
    'ban_list',
    'undo',
    'held',
    'log',
    'card',
    'poll',
    'prediction',
    'decide',
    'raid',
    'role',
  ]) {
    assert.equal((await vip.ask(type)).code, 'forbidden', type);
  }
});

test('filters are tried on the log, then hold or refuse; viewers see none of it', async (t) => {
  const { owner, guest, enter } = await openRoom(t, cluster, 'sieve');
  const [bob, viewer] = [await guest('bob'), await enter()];
  for (const text of ['Free BOATS', 'a boathouse', 'hello']) await bob.must('send', { text });
  await owner.sees('message', { text: 'hello' });
  const filter = { pattern: 'boat*', exceptions: ['boathouse'], action: 'hold' };
  const { checked, matched, complete, items } = await owner.must('try_filter', filter);
  assert.deepEqual([checked, matched, complete, items[0].text], [3, 1, true, 'Free BOATS']);
  assert.match(
    (await owner.ask('filter', { pattern: '(a', regex: true, action: 'block' })).message,
    /parenthesis/,
  );
  await owner.must('filter', filter);
  await owner.must('filter', { pattern: '\\d{6}', regex: true, action: 'block' });
  await settle(owner, bob);
  assert.deepEqual(
    [
      await result(bob, 'call 123456'),
      await result(bob, 'secret boats'),
      await result(bob, 'my boat'),
    ],
    ['filtered', 'held', 'held'],
  );
  await settle(owner, owner);
  const held = (await owner.must('held')).items;
  assert.deepEqual(
    held.map((m) => [m.text, m.hold, m.hold_detail]),
    [
      ['my boat', 'filter', 'boat*'],
      ['secret boats', 'filter', 'boat*'],
    ],
  );
  await owner.must('review', { target: held[1].offset, allow: false });
  await owner.must('review', { target: held[0].offset, allow: true });
  await Promise.all([
    bob.sees('reviewed', { allow: false }),
    owner.sees('moderation'),
    viewer.sees('message', { text: 'my boat' }),
  ]);
  viewer.say({ type: 'history', room: 'sieve' });
  await viewer.sees('history');
  assert.doesNotMatch(JSON.stringify(viewer.received), /secret|boat\*|moderation/);
});

test('an owner undoes what a moderator did', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'coup');
  const [bad, good, cat] = [
    await guest('bad', 'moderator'),
    await guest('good', 'moderator'),
    await guest('cat'),
  ];
  const { offset } = await cat.must('send', { text: 'innocent' });
  const victims = Array.from({ length: 40 }, (_, i) => `victim${i}`);
  await Promise.all(
    ['spammer', ...victims].map((name) => cluster.admin('POST', '/api/admin/users', { name })),
  );
  const banNewUser = (chat, user) =>
    until(`${user} at that node`, () => chat.must('ban', { user }));
  await banNewUser(good, 'spammer');
  await bad.must('unban', { user: 'spammer' });
  await bad.must('purge', { user: 'cat' });
  await bad.must('ban', { user: 'cat', seconds: 600, reason: 'why not' });
  for (const user of victims) await banNewUser(bad, user);
  const card = await bad.must('card', { user: 'cat' });
  assert.deepEqual(
    [card.ban.reason, card.messages[0].deleted_text, card.items.map((a) => a.type)],
    ['why not', 'innocent', ['ban', 'purged']],
  );
  assert.equal((await bad.ask('undo', { moderator: 'good', from: 0 })).code, 'forbidden');
  await owner.must('undo', { moderator: 'bad', from: 0 });
  await good.wait((m) =>
    m.changes?.some((c) => c.type === 'restored' && c.target === offset && c.text === 'innocent'),
  );
  await good.sees('message', {
    offset: (await owner.must('send', { text: 'An undo may have several records' })).offset,
  });
  assert.deepEqual(
    (await good.must('bans')).items.map((b) => [b.user, b.by]),
    [['spammer', 'good']],
  );
  assert.deepEqual(
    [...new Set((await good.must('log')).items.map((a) => `${a.by} ${a.undone_by}`))],
    ['bad coup', 'good '],
  );
  assert.equal(await result(cat, 'back'), 'ack');
});

test('ban evaders are held, and bans can be shared', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'fort');
  // Nodes ignore loopback addresses, so these connections claim others, as a proxy would.
  const from = (address) => ({
    inner: true,
    tls: { localAddress: PROXY_ADDRESS, headers: { 'X-Forwarded-For': address } },
  });
  const [troll, alike] = [
    await guest('troll', '', from('192.0.2.1')),
    await guest('tr0ll_2', '', from('192.0.2.2')),
  ];
  let n = 0;
  const newcomer = async (address) => result(await guest(`someone${n++}`, '', from(address)), 'hi');
  await troll.must('send', { text: 'boo' });
  await owner.must('set', { setting: 'hold_suspects', value: 1 });
  await owner.must('ban', { user: 'troll' });
  await alike.sees('ban');
  await until('the address is known', async () => (await newcomer('192.0.2.1')) === 'held');
  assert.deepEqual([await result(alike, 'hi'), await newcomer('192.0.2.3')], ['held', 'ack']);
  await settle(owner, owner);
  assert.deepEqual(
    (await owner.must('held')).items.map((m) => `${m.hold} ${m.hold_detail}`),
    ['look_alike troll', 'address troll'],
  );

  const ally = await openRoom(t, cluster, 'ally');
  const there = await ally.enter(troll);
  assert.equal((await ally.owner.ask('ban_list', { channel: 'fort', on: true })).code, 'not_found');
  await owner.must('set', { setting: 'share_bans', value: 1 });
  await troll.sees('setting', { setting: 'share_bans' }); // at the node of `there`
  await ally.owner.must('ban_list', { channel: 'fort', on: true });
  await settle(ally.owner, there);
  assert.equal(await result(there, 'boo'), 'banned');
  await until(
    'the address expires',
    async () => (await newcomer('192.0.2.1')) === 'ack',
    60_000,
    1000,
  );
});

test('a deleted message leaves replies and the pin; only its author could restore it', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'talk');
  const [dan, eve] = [await guest('dan'), await guest('eve')];
  await dan.must('color', { color: '#112233' });
  const { offset } = await dan.must('send', { text: 'regret' });
  await eve.sees('message', { color: '#112233', first: true });
  await eve.must('send', { text: 'oh', reply_to: offset });
  await dan.sees('message', { reply: { target: offset, user: 'dan', text: 'regret' } });
  await owner.must('pin', { target: offset });
  await eve.sees('pin', { text: 'regret' });
  for (const [type, members] of [
    ['delete', { offset }],
    ['purge', { user: 'dan' }],
    ['send', { text: 'x', style: 'announcement' }],
  ]) {
    assert.equal((await eve.ask(type, members)).code, 'forbidden');
  }
  await dan.must('delete', { offset });
  await owner.sees('deleted');
  assert.equal((await owner.ask('restore', { offset })).code, 'forbidden');
  owner.say({ type: 'history', room: 'talk' });
  assert.doesNotMatch(
    JSON.stringify([
      await owner.sees('history'),
      await owner.must('state'),
      await owner.must('card', { user: 'dan' }),
    ]),
    /regret/,
  );
});

test('emotes keep their animation and need their tier', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'art');
  const fay = await guest('fay');
  const put = async (name, body, who = owner) =>
    (await who.api('PUT', `/api/channels/art/emotes/${name}`, body)).status;
  assert.deepEqual(
    [
      await put('Wave', picture(5)),
      await put('gold?tier=2', picture(1)),
      await put('big', picture(150)),
    ],
    [200, 200, 200],
  );
  assert.deepEqual(
    [
      await put('bad', Buffer.from('GIF89a and nothing else')),
      await put('long', picture(201, '16x16')),
      await put('mine', picture(1), fay),
    ],
    [400, 400, 403],
  );
  const webp = Buffer.from(
    await (await cluster.nodes[2].get('/api/channels/art/emotes/wave')).arrayBuffer(),
  );
  assert.equal(webp.toString('latin1').split('ANMF').length - 1, 5);
  assert.equal(webp.readUInt16LE(webp.indexOf('ANIM') + 12), 0, 'it repeats endlessly');
  await fay.must('send', { text: ':wave::gold: :wave:' });
  await owner.sees('message', { emotes: ['wave'] });
  await cluster.cli('sub', 'grant', 'fay', 'art', '--tier', '2', '--key', 'fay-1');
  await fay.sees('notice');
  await fay.must('send', { text: ':gold:' });
  await owner.sees('message', { emotes: ['gold'] });
  await owner.api('DELETE', '/api/channels/art/emotes/gold');
  assert.deepEqual(
    (await owner.must('state')).items.map((e) => e.name),
    ['wave', 'big'],
  );
  await cluster.admin('DELETE', `/api/admin/users/${owner.name}`, { channels: true });
  await assert.rejects(cluster.nodes[0].get('/api/channels/art/emotes/wave'), /404/);
});

test('votes, points and payouts count once when they are sent to all nodes', async (t) => {
  const { owner, guest, enter } = await openRoom(t, cluster, 'games');
  const gil = await guest('gil');
  const [gils, hal] = [[gil, await enter(gil), await enter(gil)], await guest('hal')];
  const everywhere = (type, members) => Promise.all(gils.map((c) => c.ask(type, members)));
  const contest = { title: 'Rain?', options: ['yes', 'no'] };
  await everywhere('vote', {
    id: (await owner.must('poll', { ...contest, seconds: 3 })).offset,
    option: 1,
  });
  assert.equal((await hal.ask('watch')).code, 'not_found');
  await startsLive(t, 'games');
  await hal.sees('poll', { status: 'closed', votes: [0, 1] });
  await until('points', () => hal.must('watch'));
  await everywhere('watch');
  const { offset: id } = await owner.must('prediction', { ...contest, seconds: 600 });
  await everywhere('vote', { id, option: 0, points: 3 });
  await hal.must('vote', { id, option: 1, points: 7 });
  await owner.sees('prediction', { points: [3, 7] });
  await Promise.all(
    [owner, await enter(owner)].map((c) => c.must('decide', { id, status: 'resolved', winner: 0 })),
  );
  await Promise.all([...gils, hal].map((c) => c.sees('prediction', { status: 'resolved' })));
  assert.deepEqual(
    [...(await everywhere('state')), await hal.must('state')].map((s) => s.points),
    [17, 17, 17, 3],
  );
});

test('viewers of a busy room get a sample; moderators and bots get everything', async (t) => {
  const { owner, guest, enter } = await openRoom(t, cluster, 'rush');
  const crowd = await Promise.all(Array.from({ length: 30 }, (_, i) => guest(`rusher${i}`)));
  const readers = [
    await guest('ida', '', { sample: true }),
    await enter(owner, { sample: true }),
    await enter(),
  ];
  await Promise.all(crowd.map((c) => c.must('send', { text: 'go' })));
  await owner.must('send', { text: 'calm' });
  await Promise.all(readers.map((c) => c.sees('message', { text: 'calm' })));
  assert.deepEqual(
    readers.map((c) => [c.events().length === 31, c.received.some((m) => m.type === 'sampled')]),
    [
      [false, true],
      [true, false],
      [true, false],
    ],
  );
  await owner.must('role', { user: 'ida', role: 'moderator' });
  await until(
    'the new moderator must join again',
    async () =>
      (await owner.must('slow', { seconds: 0 })) &&
      readers[0].received.some((m) => m.type === 'lagged'),
  );
});

test('a bot gets each event of other partitions once, also when its node dies', async (t) => {
  const { owner, enter } = await openRoom(t, cluster, 'news');
  const raider = await openRoom(t, cluster, 'pirate');
  const fans = await Promise.all(Array.from({ length: 20 }, (_, i) => account(cluster, `fan${i}`)));
  const first = await enter({}, {}, cluster.nodes[2]);
  const stream = await startsLive(t, 'news');
  await first.sees('stream_start');
  const following = Promise.all(
    fans.map((fan) =>
      until('a follow', async () => (await fan.api('PUT', '/api/channels/news/follow')).ok),
    ),
  );
  await first.sees('follow');
  await cluster.nodes[2].kill();
  await Promise.all([following, first.closed, stream.stop()]);
  await until(
    'the title',
    async () => (await owner.api('POST', '/api/channels/news', { title: 'Late' })).ok,
  );
  await raider.owner.must('raid', { channel: 'news' });
  const events = (chat) => chat.received.filter((m) => m.time);
  const second = await enter({}, { after: events(first).at(-1).offset }, cluster.nodes[1]);
  const all = () =>
    [...events(first), ...events(second)]
      .map((m) => `${m.type} ${m.user ?? m.title ?? m.channel ?? ''}`)
      .sort();
  cluster.nodes[2].start();
  await cluster.ready();
  await second.wait(() => all().length >= 24);
  assert.deepEqual(
    all(),
    [
      ...fans.map((f) => `follow ${f.name}`),
      'raided pirate',
      'stream_end ',
      'stream_start ',
      'title Late',
    ].sort(),
  );
});

test('the expired hash of an address is erased', async () => {
  const marks = async () =>
    (await cluster.cli('log', 'consume', '--format=json', 'private'))
      .split('\n')
      .filter((line) => line.includes('address/fort.'));
  const namesUser = (line) => line.includes(Buffer.from('troll').toString('hex'));
  assert.ok(namesUser((await marks())[0]));
  await until('the erasure', async () => !namesUser((await marks()).at(-1)), 120_000, 1000);
});

test('a replay of the log agrees with the views', async () => {
  const verdict = new RegExp(`${allNodes(cluster).length} nodes compared, 0 different`);
  assert.match(await cluster.cli('replay', '--verify'), verdict);
});
