// /api/asyncapi.json is valid, and describes each request of the chat and what the server sends.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Parser } from '@asyncapi/parser';
import { Cluster, weir } from '../lib/cluster.mjs';
import { openRoom } from '../lib/room.mjs';
import { ChatDescription } from './chat_description.mjs';

const WARNING = 1; // the parser's severity; 0 is an error
const description = new ChatDescription(weir);
const document = JSON.parse(description.text);
let cluster;

before(async () => {
  cluster = await Cluster.start('chat.rate_ms = 0', undefined, 1);
});
after(() => cluster.stop());

/** Records the requests that succeed, and checks each against its schema. */
function recorder() {
  const types = new Set();
  async function must(chat, type, fields = {}) {
    const hasRoom = !['auth', 'ping', 'color', 'mute'].includes(type);
    const request = { room: hasRoom ? chat.room : undefined, ...fields };
    const text = JSON.stringify({ type, ...request });
    assert.deepEqual(description.mismatches(text, description.ofClient), []);
    const response = await chat.must(type, request);
    const [described] = document.operations[type].reply.messages;
    assert.ok(described.$ref.endsWith(`/${description.ofServer.get(response.type)}`), type);
    types.add(type);
    return response;
  }
  return { types, must };
}

async function moderate(must, owner, viewer) {
  const { offset } = await must(viewer, 'send', { text: 'first' });
  await must(owner, 'send', { text: 'answer', style: 'announcement', reply_to: offset });
  await must(owner, 'pin', { target: offset });
  await must(owner, 'delete', { offset });
  await must(owner, 'card', { user: viewer.name, limit: 5 });
  await must(owner, 'restore', { offset });
  await must(owner, 'filter', { pattern: 'boat*', exceptions: ['boathouse'], action: 'hold' });
  await must(owner, 'try_filter', { pattern: 'fir.t', regex: true });
  assert.equal((await viewer.ask('send', { text: 'boats' })).code, 'held');
  const [held] = (await must(owner, 'held')).items;
  await must(owner, 'review', { target: held.offset, allow: true });
  const ban = await must(owner, 'ban', { user: viewer.name, seconds: 600, reason: 'spam' });
  await must(viewer, 'state');
  await must(owner, 'bans', { limit: 1 });
  await must(owner, 'undo', { moderator: owner.name, target: ban.offset });
  await must(owner, 'ban', { user: 'spammer' });
  await must(owner, 'unban', { user: 'spammer' });
  await must(owner, 'slow', { seconds: 1 });
  await must(owner, 'history', { limit: 100 });
  await must(owner, 'purge', { user: viewer.name });
  await must(owner, 'clear');
}

async function takePart(must, owner, viewer) {
  const contest = { title: 'Which?', options: ['left', 'right'], seconds: 600 };
  const { offset: id } = await must(owner, 'poll', contest);
  await must(viewer, 'vote', { id, option: 1 });
  await must(owner, 'prediction', contest);
  await must(viewer, 'state');
  await must(owner, 'decide', { id, status: 'closed' });
  await must(viewer, 'color', { color: '#1e90ff' });
  await must(viewer, 'mute', { user: owner.name, on: true });
  await must(owner, 'role', { user: viewer.name, role: 'vip' });
  await must(viewer, 'holders', { role: 'vip' });
  await must(owner, 'test_alert');
  await must(viewer, 'ping');
}

test('a node serves what the command prints, and the official parser accepts it', async () => {
  const served = await cluster.nodes[0].json('/api/asyncapi.json');
  assert.deepEqual(served, document);
  const { document: parsed, diagnostics } = await new Parser().parse(served);
  const findings = diagnostics.filter(({ severity }) => severity <= WARNING);
  assert.deepEqual(
    findings.map(({ path, message }) => `${path.join('/')}: ${message}`),
    [],
  );
  assert.equal(parsed.operations().filterByReceive().length, description.ofClient.size);
});

test('the comparison finds each kind of mismatch', () => {
  const good = { type: 'lagged', room: 'river', offset: 1 };
  assert.deepEqual(description.mismatches(JSON.stringify(good)), []);
  for (const change of [{ type: 'new' }, { room: undefined }, { offset: '1' }, { more: 1 }]) {
    const text = JSON.stringify({ ...good, ...change });
    assert.notDeepEqual(description.mismatches(text), [], text);
  }
});

test('each request is answered as described', async (t) => {
  const { types, must } = recorder();
  const { owner, guest } = await openRoom(t, cluster, 'river');
  const { owner: other } = await openRoom(t, cluster, 'lake');
  const viewer = await guest('vera');
  await moderate(must, owner, viewer);
  await takePart(must, owner, viewer);
  await must(other, 'set', { setting: 'share_bans', value: 1 });
  await must(owner, 'ban_list', { channel: 'lake', on: true });
  await must(owner, 'filters');
  await must(owner, 'log');

  const untried = [...description.ofClient.keys()].filter((type) => !types.has(type));
  // Opening a client has sent the first two. The last two need a live stream.
  assert.deepEqual(untried.sort(), ['auth', 'join', 'leave', 'raid', 'watch']);
  for (const { received } of [owner, other, viewer]) {
    const texts = received.map((message) => JSON.stringify({ ...message, receivedAt: undefined }));
    assert.deepEqual(
      texts.flatMap((text) => description.mismatches(text)),
      [],
    );
  }
});

test('a number beyond the limits of its schema is refused', async (t) => {
  const { owner } = await openRoom(t, cluster, 'creek');
  const valid = { user: 'vera', title: 'Which?', options: ['a', 'b'], seconds: 1 };
  for (const type of ['history', 'bans', 'held', 'log', 'card', 'ban', 'slow', 'poll']) {
    const { properties } = document.components.schemas[description.ofClient.get(type)];
    for (const [name, { minimum, maximum }] of Object.entries(properties)) {
      for (const value of [minimum - 1, maximum + 1].filter(Number.isInteger)) {
        const { code } = await owner.ask(type, { ...valid, [name]: value });
        assert.equal(code, 'bad_request', `${type} with ${name} ${value}`);
      }
    }
  }
});

test('null counts as absent, and so does a flag of another type', async (t) => {
  const { owner } = await openRoom(t, cluster, 'brook');
  await owner.must('history', { before: null, limit: null });
  await owner.must('ban', { user: 'nobody', seconds: 60, reason: null, must_exist: 'yes' });
  await owner.must('mute', { user: 'nobody', on: 0 });
  await owner.must('send', { text: 'hello', style: '', reply_to: null });
});
