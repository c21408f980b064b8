// kcat shows what viewers saw, once and in order, also when the writing node dies.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Child } from '../lib/child.mjs';
import { until, weir } from '../lib/cluster.mjs';
import { restartAll } from '../lib/homes.mjs';
import { kcat, OPEN_PORT, startKafka } from '../lib/kafka.mjs';
import { Member, OPEN_SITE } from '../lib/members.mjs';
import { publish } from '../lib/stream.mjs';
import { assertSeen, has, readEvents, readUntil, writerDuring } from './event_topics.mjs';

const SITE = [
  OPEN_SITE,
  'log.topic = chat partitions=2',
  ...['accounts', 'lifecycle', 'ledger'].map((topic) => `log.topic = ${topic} partitions=1`),
];

let cluster, mara, bob;
const chats = [];

const events = (topic) => () => readEvents(cluster, topic);

async function enter(member, node = cluster.nodes[0], options = {}) {
  const open = () => Chat.open(node.ws, { room: 'mara', token: member?.token, ...options });
  const chat = await until('the room', open);
  chats.push(chat);
  return chat;
}

const say = async (chat, text) => (await chat.must('send', { text })).offset;

async function produce(topic, value) {
  const words = ['log', 'produce', topic, '--key', 'mara', '--config', cluster.nodes[0].config];
  const child = new Child(weir, words, { stdio: 'pipe' });
  child.stdin.end(value);
  return { ...(await child.ended), err: child.err };
}

before(async () => {
  cluster = await startKafka([...SITE, 'kafka.events = no'], { https: true });
  mara = await Member.streamer(cluster, 'mara');
  bob = await Member.join(cluster, 'bob');
});
after(async () => {
  await Promise.all(chats.map((chat) => chat.close()));
  await cluster?.stop();
});

test('the topics exist once they are switched on, and have the earlier events', async () => {
  const owner = await enter(mara);
  const viewers = await Promise.all(cluster.nodes.map((node) => enter(undefined, node)));
  const early = await say(owner, 'before the topics');
  const regretted = await say(owner, 'deleted before the topics');
  const { offset } = await owner.must('delete', { offset: regretted });
  // A node that folds the message only after its restart would not know of the deletion yet.
  await Promise.all(viewers.map((viewer) => viewer.sees('deleted', { offset })));
  assert.doesNotMatch(await kcat(cluster, ['-L']), /weir\.chat/);

  await restartAll(cluster, { config: [...SITE, ...OPEN_PORT].join('\n') });
  const all = await readUntil(events('weir.chat'), { offset });
  assert.deepEqual(
    all.map((event) => [event.type, event.offset, event.text]),
    [
      ['message', early, 'before the topics'],
      ['message', regretted, ''],
      ['deleted', offset, undefined],
    ],
  );
});

test('chat, a broadcast and a payment appear as viewers saw them, without secrets', async () => {
  const viewer = await enter(undefined, cluster.nodes[1]);
  const [owner, guest] = [await enter(mara), await enter(bob, cluster.nodes[2])];
  const { stream_key: key } = await cluster.admin('POST', '/api/admin/channels/mara/key', {});
  const encoder = publish(`${cluster.nodes[0].rtmp}/${key}`, 0, 'color=s=64x36:r=30');
  const { broadcast } = await viewer.sees('stream_start').finally(() => encoder.stop());
  await viewer.sees('stream_end');

  const hello = await say(guest, '"grüß" \\ 👋');
  await owner.must('delete', { offset: hello });
  await (await bob.order('mara', 'subscribe', { tier: 1 })).pay();
  await viewer.sees('notice', { kind: 'sub' });
  await (await bob.order('mara', 'tip', { minor: 500, anonymous: true })).pay();
  await viewer.sees('notice', { kind: 'tip' });
  await owner.must('set', { setting: 'hold_links', value: 1 });
  assert.equal((await guest.ask('send', { text: 'https://secret.example' })).code, 'held');
  await owner.must('ban', { user: 'bob', reason: 'a secret reason' });
  // A gateway would refuse it early. This record reaches the log, and the fold rejects it.
  const banned = '\x0a\x04mara\x12\x0d\x0a\x03bob\x1a\x06secret';
  assert.equal((await produce('chat', banned)).code, 0);
  const last = await say(owner, 'the end');

  const chat = await assertSeen(events('weir.chat'), viewer, last);
  const lifecycle = await readUntil(events('weir.lifecycle'), { type: 'stream_end', broadcast });
  assert.ok(has(lifecycle[0], { type: 'stream_start', channel: 'mara', broadcast }));
  const ledger = await readUntil(events('weir.ledger'), { type: 'tip' });
  assert.ok(ledger.some((e) => has(e, { type: 'payment', user: 'bob', paid_minor: 499 })));
  assert.ok(has(ledger.at(-1), { type: 'tip', user: '', currency: 'eur', paid_minor: 500 }));
  const published = JSON.stringify([chat, lifecycle, ledger]);
  for (const secret of ['secret', key, 'test:', '127.0.0.1']) {
    assert.ok(!published.includes(secret), secret);
  }
});

test('neither kcat nor a producer with the cluster secret can write an event', async () => {
  await assert.rejects(kcat(cluster, ['-P', '-t', 'weir.chat'], '{}\n'), /authorization failed/);
  const { code, err } = await produce('weir.chat', '{}');
  assert.notEqual(code, 0);
  assert.match(err, /Weir only|invalid/i);
});

test('events continue once and in order when their writer hangs or is killed', async () => {
  const first = await enter(mara);
  const writer = await writerDuring(cluster.nodes, () => say(first, 'who writes?'));
  const other = cluster.nodes.find((node) => node !== writer);
  const [viewer, owner] = [await enter(undefined, other), await enter(mara, other)];
  const read = () => readEvents({ nodes: [other] }, 'weir.chat');
  async function talk(word, interrupt) {
    let last;
    for (let i = 0; i < 3; i++) {
      const sent = say(owner, `${word} ${i}`);
      if (i === 1) await interrupt();
      last = await sent;
    }
    return last;
  }
  try {
    await assertSeen(read, viewer, await talk('hang', () => writer.process.kill('SIGSTOP')));
  } finally {
    writer.process.kill('SIGCONT');
  }
  await assertSeen(read, viewer, await talk('back', () => {}));
  await assertSeen(read, viewer, await talk('kill', () => writer.kill()));
});
