// Events through kills, moves of homes, trimming, restores and a recovery.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { until } from '../lib/cluster.mjs';
import * as homes from '../lib/homes.mjs';
import { kafkajs, OPEN_PORT, python, startKafka } from '../lib/kafka.mjs';
import { Backup } from '../lib/restore.mjs';
import { account, knownEverywhere } from '../lib/room.mjs';
import { assertSeen, readEvents, readUntil } from './event_topics.mjs';

const CHATTERS = 30; // each may send one message a second
const EVENTS = 'kafka.events = yes';
const site = (chat = '') => [
  `log.topic = chat partitions=2 ${chat}`,
  ...['accounts', 'lifecycle', 'ledger'].map((topic) => `log.topic = ${topic} partitions=1`),
  'chat.rate_ms = 0',
  'log.free_mib_min = 1',
];

async function start(t, lines, options) {
  const cluster = await startKafka(lines, options);
  t.after(() => cluster.stop());
  const { token } = await account(cluster, 'mara');
  await cluster.admin('POST', '/api/admin/channels', { name: 'mara', owner: 'mara' });
  await knownEverywhere(cluster, 'mara');
  return { cluster, token };
}

async function enter(t, node, token) {
  const chat = await until('the room', () => Chat.open(node.ws, { room: 'mara', token }));
  t.after(() => chat.close());
  return chat;
}

const say = async (chat, text) => (await chat.must('send', { text })).offset;
const summary = (events) => events.map((e) => `${e.type} ${e.text ?? ''}`.trim());

/** The room's events, once it has this one. */
async function roomUntil(cluster, members) {
  const events = await readUntil(() => readEvents(cluster, 'weir.chat'), members);
  return events.filter((event) => event.room === 'mara' || event.type === 'gap');
}

/** Sends messages until `interrupt` has ended. Returns the offset of the last one. */
async function talkDuring(chats, interrupt) {
  let hasEnded = false;
  const talk = async (chat) => {
    while (!hasEnded) await say(chat, 'and so on');
  };
  await Promise.all([...chats.map(talk), interrupt().finally(() => (hasEnded = true))]);
  return say(chats[0], 'the end');
}

test('no event is lost or repeated while homes are killed, replaced and drained', async (t) => {
  const lines = [...site(), EVENTS, 'homes.lost_ms = 10000', 'log.snapshot_ms = 5000'];
  const configOf = (name) => (name.startsWith('n') ? 'node.home = no' : '');
  const { cluster, token } = await start(t, lines, { fronts: 4, configOf });
  const [node] = cluster.nodes;
  const viewer = await enter(t, node);
  const chats = [await enter(t, node, token)];
  while (chats.length < CHATTERS) {
    chats.push(await enter(t, node, (await account(cluster, `guest${chats.length}`)).token));
  }
  const read = () => readEvents(cluster, 'weir.chat');
  const check = async (interrupt) => assertSeen(read, viewer, await talkDuring(chats, interrupt));

  await check(async () => {
    for (const home of await homes.homesOf(cluster, 'mara')) {
      await home.kill();
      home.start();
      await until(`${home.name} ready`, () => home.get('/readyz'));
    }
  });
  await check(async () => {
    const all = await homes.homesOf(cluster, 'mara');
    await Promise.all(all.map((home) => home.kill()));
    for (const home of all) home.start();
    for (const home of all) await until(`${home.name} ready`, () => home.get('/readyz'));
  });
  await check(async () => {
    const [first] = await homes.homesOf(cluster, 'mara');
    await homes.drain(cluster, first);
    await homes.addFront(cluster);
    await homes.homesSettled(cluster);
  });
  const events = await check(async () => {
    const [first] = await homes.homesOf(cluster, 'mara');
    await homes.kill(cluster, first);
    await until(
      'its successor',
      async () => !(await homes.homesOf(cluster, 'mara')).includes(first),
    );
  });
  assert.ok(!events.some((event) => event.type === 'gap'));
  t.diagnostic(`${events.length} events`);
});

test('events of trimmed records are announced as a gap', async (t) => {
  const { cluster, token } = await start(t, site('retain_ms=3s'), { nodes: 1 });
  await say(await enter(t, cluster.nodes[0], token), 'trimmed');
  const records = () => cluster.cli('log', 'consume', 'chat');
  await until('trimming', async () => !(await records()).includes('trimmed'), 120_000, 500);

  await homes.restartAll(cluster, { config: [...site(), ...OPEN_PORT].join('\n') });
  const offset = await say(await enter(t, cluster.nodes[0], token), 'later');
  const events = await roomUntil(cluster, { offset, text: 'later' });
  assert.deepEqual([...new Set(summary(events))].sort(), ['gap', 'message later']);
});

async function textsOfOtherClients(cluster, count) {
  const printed = await python(
    cluster,
    `import json
from kafka import KafkaConsumer
consumer = KafkaConsumer('weir.chat', bootstrap_servers=BOOTSTRAP, auto_offset_reset='earliest')
events = (json.loads(record.value) for record in consumer)
texts = (event['text'] for event in events if event['type'] == 'message')
print(json.dumps([next(texts) for _ in range(${count})]))`,
  );
  const texts = [];
  const consumer = kafkajs(cluster).consumer({ groupId: 'reader', maxWaitTimeInMs: 100 });
  await consumer.subscribe({ topic: 'weir.chat', fromBeginning: true });
  await consumer.run({ eachMessage: ({ message }) => texts.push(JSON.parse(message.value).text) });
  const found = () => texts.filter((text) => text !== undefined);
  await until('KafkaJS', () => found().length >= count).finally(() => consumer.disconnect());
  return [JSON.parse(printed), found()];
}

test('a restored site has the events of its records, and continues', async (t) => {
  const folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-events-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const { cluster, token } = await start(t, [...site(), EVENTS], { nodes: 1 });
  const owner = await enter(t, cluster.nodes[0], token);
  const early = await say(owner, 'early');
  const { time } = await owner.sees('message', { offset: early });
  await until('a later time', () => Date.now() > time + 1, 60_000, 1);
  await say(owner, 'late');
  await owner.must('delete', { offset: early });
  await cluster.admin('POST', '/api/admin/subs', { user: 'mara', channel: 'mara', key: 'one' });
  const original = await roomUntil(cluster, { type: 'notice' });
  const backup = await Backup.make(cluster, folder);
  await backup.pass();

  async function restored(args, check) {
    const options = { nodes: 1, args, kafka: true, direct: 'Kafka clients use no proxy' };
    const site = await backup.restore(options);
    try {
      const offset = await say(await enter(t, site.nodes[0], token), 'restored');
      const ledger = await readUntil(() => readEvents(site, 'weir.ledger'), { type: 'checkpoint' });
      assert.deepEqual(summary(ledger), ['sub', 'checkpoint']);
      await check(await roomUntil(site, { offset }), site);
    } finally {
      await site.stop();
    }
  }
  await restored([], async (events, site) => {
    assert.deepEqual(events.slice(0, -1), original);
    const texts = summary(events).flatMap((line) => /^message (.*)/.exec(line)?.[1] ?? []);
    assert.deepEqual(texts, ['early', 'late', 'restored']);
    const all = events.map((event) => event.text).filter((text) => text !== undefined);
    assert.deepEqual(await textsOfOtherClients(site, texts.length), [texts, all]);
  });
  await restored(['--time', String(time)], (events) => {
    const chat = events.filter((event) => event.type !== 'notice');
    assert.deepEqual(summary(chat), ['message early', 'deleted', 'message restored']);
  });
});

test('events continue after the recovery from one disk', async (t) => {
  const { cluster, token } = await start(t, [...site(), EVENTS]);
  const [n1, n2, n3] = cluster.nodes;
  const before = await say(await enter(t, n1, token), 'before');
  await roomUntil(cluster, { offset: before, text: 'before' });
  await cluster.cli('log', 'verify');
  for (const node of cluster.nodes) await node.kill('SIGTERM');
  for (const node of [n2, n3]) rmSync(join(node.dir, 'data'), { recursive: true });
  await cluster.cli('cluster', 'recover', '--yes');
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  const offset = await say(await enter(t, n1, token), 'after');
  assert.deepEqual(summary(await roomUntil(cluster, { offset, text: 'after' })), [
    'message before',
    'message after',
  ]);
});
