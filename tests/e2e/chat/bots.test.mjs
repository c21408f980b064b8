// What a bot relies on: its rates, repeated requests, and bans that are meant to end.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { nonce } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { openIrc } from '../lib/irc.mjs';
import { Relay } from '../lib/relay.mjs';
import { account, openRoom } from '../lib/room.mjs';

let cluster, relay, ircPort;
before(async () => {
  cluster = await Cluster.start('', undefined, 3, {
    prepare: (node) => {
      if (node.name !== 'n1') return;
      ircPort = node.ports.rtmps; // not in use here
      appendFileSync(node.config, `listen.irc = 127.0.0.1:${ircPort}\n`);
    },
  });
  relay = await Relay.start(cluster);
});
after(() => cluster?.stop());

const atRelay = () => ({ ws: `${relay.inner.replace('http', 'ws')}/chat` });

test('a moderator sends a burst, and a viewer one message in each room', async (t) => {
  const { guest } = await openRoom(t, cluster, 'burst');
  await openRoom(t, cluster, 'beside');
  const [bot, viewer] = [await guest('burst_bot', 'moderator'), await guest('burst_viewer')];
  assert.deepEqual((await bot.must('state')).pace, { interval_ms: 300, burst: 100 });
  assert.deepEqual((await viewer.must('state')).pace, { interval_ms: 1000, burst: 1 });
  const sent = await Promise.all(Array.from({ length: 40 }, (_, i) => bot.send(`reply ${i}`)));
  assert.deepEqual(new Set(sent.map((answer) => answer.code)), new Set([undefined]));

  const first = viewer.send('here');
  viewer.room = 'beside';
  const answers = await Promise.all([first, viewer.send('there'), viewer.send('too soon')]);
  assert.deepEqual(
    answers.map((answer) => answer.code),
    [undefined, undefined, 'rate_limited'],
  );
});

test('each change acts once, also through another node and a relay', async (t) => {
  const { owner, guest, enter } = await openRoom(t, cluster, 'once');
  await openRoom(t, cluster, 'raided');
  const viewer = await guest('once_viewer');
  const others = [await enter(owner, {}, cluster.nodes[2]), await enter(owner, {}, atRelay())];
  const done = [];
  const act = async (type, fields = {}) => {
    const request = { nonce: nonce(), ...fields };
    const { offset } = await owner.must(type, request);
    done.push({ type, request, offset });
    return offset;
  };
  const { offset } = await viewer.must('send', { text: 'hello' });
  const user = viewer.name;
  await act('pin', { target: offset });
  await act('delete', { offset });
  await act('restore', { offset });
  await act('ban', { user, seconds: 60 });
  await act('unban', { user });
  await act('undo', { moderator: 'once', target: await act('slow', { seconds: 5 }) });
  await act('set', { setting: 'hold_links', value: 1 });
  assert.equal((await viewer.ask('send', { text: 'example.org' })).code, 'held');
  const held = await until('the message', async () => (await owner.must('held')).items[0]);
  await act('review', { target: held.offset, allow: true });
  await act('filter', { pattern: 'spam', action: 'block' });
  const contest = { title: 'Which?', options: ['this', 'that'], seconds: 600 };
  await act('poll', contest);
  await act('decide', { id: await act('prediction', contest), status: 'cancelled' });
  await act('purge', { user });
  await act('clear');
  await act('test_alert');
  await act('raid', { channel: 'raided' });
  await act('role', { user, role: 'vip' });
  await act('role', { user, role: 'vip', on: false });

  const { items } = await owner.must('log');
  for (const other of others) {
    for (const { type, request, offset } of done) {
      const answer = await other.must(type, request);
      assert.deepEqual([type, answer.offset, answer.repeated], [type, offset, true]);
    }
  }
  assert.deepEqual((await owner.must('log')).items, items);
  assert.deepEqual((await owner.must('holders', { role: 'vip' })).users, []);
});

test('each response repeats its nonce, at a node and at a relay', async (t) => {
  const { owner, enter } = await openRoom(t, cluster, 'nonces');
  for (const server of [cluster.nodes[1], atRelay()]) {
    const chat = await enter({}, {}, server);
    const types = [(await chat.must('auth', { token: owner.token })).type];
    for (const type of ['leave', 'join', 'history', 'state', 'bans', 'ping']) {
      types.push((await chat.must(type, { sample: true })).type);
    }
    assert.deepEqual(types, ['authed', 'left', 'joined', 'history', 'state', 'bans', 'pong']);
  }
});

test('a misnamed duration makes no ban or suspension permanent', async (t) => {
  const { owner } = await openRoom(t, cluster, 'ends');
  await account(cluster, 'rude');
  const path = '/api/channels/ends/bans/rude';
  for (const fields of [{ duration: 60 }, { seconds: '60' }, { data: { duration: 60 } }]) {
    assert.equal((await owner.api('PUT', path, fields)).status, 400);
    assert.equal((await owner.ask('ban', { user: 'rude', ...fields })).code, 'bad_request');
  }
  assert.equal((await owner.api('PUT', `${path}?seconds=60`, {})).status, 400);
  for (const subject of ['users/rude', 'channels/ends']) {
    const suspension = `/api/admin/${subject}/suspension`;
    await assert.rejects(cluster.admin('PUT', suspension, { days: 7 }), /would be ignored/);
  }
  const irc = openIrc(ircPort, owner.token);
  t.after(() => irc.close());
  irc.say('PRIVMSG #ends :/ban rude 60');
  await irc.sees(/usage_ban.*A ban has no end/);
  assert.deepEqual((await owner.must('bans')).items, []);

  assert.equal((await owner.api('PUT', path, { seconds: 60, duration: 60 })).status, 200);
  assert.equal((await owner.api('PUT', `${path}?client=bot`, { request_id: 7 })).status, 200);
  await owner.must('ban', { user: 'rude', request_id: 7 });
  irc.say('PRIVMSG #ends :/ban rude 3 strikes');
  await irc.sees(/ban_success/);
});
