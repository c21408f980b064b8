// Snapshots and trimming with real nodes: views that are new, damaged or behind the log's start.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';

const TOPICS = ['chat', 'lifecycle', 'accounts'].map(
  (topic) => `log.topic = ${topic} partitions=1 retain_ms=2s`,
);
const CONFIG = [...TOPICS, 'log.topic = ledger partitions=1', 'chat.rate_ms = 0'].join('\n');

let cluster;
let owner;
let troll;

async function offsets(topic) {
  const args = ['log', 'describe', topic, '--json', '--timeout', '1000'];
  const replicas = await until(`the leader of ${topic}`, async () => {
    const { stdout } = await cluster.run(cluster.nodes[0], ...args).catch((failure) => failure);
    const found = JSON.parse(stdout);
    return found.some((replica) => replica.leading) && found;
  });
  const highest = (name) => Math.max(...replicas.map((replica) => replica[name] ?? 0));
  return { start: highest('start_offset'), end: highest('high_watermark') };
}

/** Resolves when the topics have lost every record that they have now. */
async function trimmed(...topics) {
  const ends = await Promise.all(topics.map(async (topic) => (await offsets(topic)).end));
  for (const [i, topic] of topics.entries()) {
    await until(`${topic} is trimmed`, async () => (await offsets(topic)).start >= ends[i]);
  }
}

async function say(text) {
  const chat = await Chat.open(cluster.nodes[0].ws, { token: owner.token, room: 'mara' });
  const ack = await chat.ask('send', { text });
  assert.equal(ack.type, 'ack');
  await chat.close();
  return ack.offset;
}

async function history(node) {
  const chat = await Chat.open(node.ws, { room: 'mara', history: 50 });
  const { items } = await chat.wait((m) => m.type === 'history');
  await chat.close();
  return items.filter((item) => item.type === 'message').map((item) => item.text);
}

async function ready(node) {
  await until(`${node.name} is ready`, () => node.get('/readyz'));
}

before(async () => {
  cluster = await Cluster.start(CONFIG);
  ({ owner } = await cluster.channel('mara'));
  troll = await cluster.user('troll');
});

after(() => cluster?.stop());

test('logs are trimmed, their files are deleted, and the ledger stays whole', async () => {
  const moderator = await Chat.open(cluster.nodes[0].ws, { token: owner.token, room: 'mara' });
  await moderator.must('ban', { user: 'troll' });
  await moderator.close();
  await say('from the first hour');
  await cluster.cli('sub', 'grant', 'troll', 'mara', '--tier', '1', '--key', 'first');
  await trimmed('chat', 'accounts', 'lifecycle', 'weir.snapshots');
  assert.equal((await offsets('ledger')).start, 0);

  const holdsText = (node) => {
    const folder = join(node.dir, 'data/log/chat-0');
    return readdirSync(folder).some((f) => readFileSync(join(folder, f)).includes('first hour'));
  };
  await until('no segment has the message', () => !cluster.nodes.some(holdsText));
});

test('a node with an empty disk, or without its views, loads snapshots', async () => {
  const node = cluster.nodes[2];
  for (const lost of ['data/views', 'data']) {
    await node.kill();
    rmSync(join(node.dir, lost), { recursive: true });
    node.start();
    await ready(node);
    assert.ok((await node.metric('weir_snapshots_loaded_total')) >= 3);
    assert.deepEqual(await history(node), ['from the first hour']);
    const chat = await Chat.open(node.ws, { token: troll.token, room: 'mara' });
    assert.equal((await chat.send('am I still banned?')).code, 'banned');
    await chat.close();
  }
  await cluster.cli('cluster', 'balance', '--wait'); // the next test needs its votes
});

test('a running node that has missed records corrects its rooms and its search', async () => {
  const node = cluster.nodes[1];
  const reader = await Chat.open(node.ws, { room: 'mara' });
  const seen = await say('before the pause');
  await reader.sees('message', { text: 'before the pause' });
  await until('the search is ready', () => node.json('/api/search?q=mara'));

  node.process.kill('SIGSTOP');
  try {
    await until('the others work', () => cluster.channel(`zebra${Date.now()}`, 'Zebra crossing'));
    await say('during the pause');
    await trimmed('chat', 'accounts');
    await say('after the trim');
  } finally {
    node.process.kill('SIGCONT');
  }
  // Records that were already on their way may let it catch up without a snapshot.
  const hasAll = (chat) => chat.events().some((m) => m.text === 'after the trim');
  await until('the reader is closed', () => reader.code !== undefined || hasAll(reader));
  await ready(node);
  const resumed = await until('a resume', async () => {
    const chat = await Chat.open(node.ws, { room: 'mara', after: seen });
    await chat.sees('message', { text: 'after the trim' });
    return chat;
  });
  const texts = (chat) => chat.events().map((m) => m.text);
  assert.deepEqual(texts(resumed), ['during the pause', 'after the trim']);
  assert.ok(!hasAll(reader) || texts(reader).includes('during the pause'), 'a gap in a room');
  await resumed.close();
  await until('the search knows the channel', async () =>
    JSON.stringify(await node.json('/api/search?q=crossing')).includes('zebra'),
  );
});

test('what reads the log copes with its trimmed start', async () => {
  const scopes = ['channel', 'account'];
  const { token } = await cluster.admin('POST', '/api/admin/users/mara/tokens', { scopes });
  const headers = { authorization: `Bearer ${token}` };
  const activity = await cluster.nodes[0].fetch('/api/channels/mara/activity', { headers });
  assert.equal(activity.status, 200);
  const chat = await Chat.open(cluster.nodes[0].ws, { token: owner.token, room: 'mara' });
  const trial = await chat.must('try_filter', { pattern: 'pause' });
  assert.equal(trial.complete, true);
  await chat.close();
});

test('replay starts at the older snapshot, and compares the newer one and all nodes', async () => {
  const result = JSON.parse(await cluster.cli('replay', '--verify', '--json'));
  assert.equal(result.different, 0);
  const of = (topic) => result.partitions.find((p) => p.topic === topic);
  assert.ok(of('chat').from > 0);
  assert.equal(of('chat').snapshots.length, 1);
  assert.equal(of('chat').nodes.length, 3);
  assert.equal(of('ledger').from, 0);
  assert.equal(of('ledger').snapshots.length, 2);
  for (const node of cluster.nodes) {
    assert.equal(await node.metric('weir_snapshots_different_total'), 0);
  }
});
