// The homes of a running site get more partitions than the log has, and spread over more nodes.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import * as homes from '../lib/homes.mjs';
import { probe, recording } from '../lib/media.mjs';
import { erased, filesIn, FPS, kept, samples, SMALL, stream, studio } from '../lib/recording.mjs';
import { account } from '../lib/room.mjs';
import { Receiver } from '../site/receiver.mjs';

const NAMES = ['mara', 'noor', 'sora', 'lea'];
const PARTITIONS = 3;
const channels = {};
let cluster, away, receiver, site, fan;

async function followAll(user) {
  for (const name of NAMES) {
    await until('a follow', async () => (await user.api('PUT', `/api/channels/${name}/follow`)).ok);
  }
}

before(async () => {
  receiver = await Receiver.open();
  const config = `${SMALL}media.rung_height = 0\nwebhooks.hosts = ${receiver.host}`;
  cluster = await Cluster.start(config, undefined, 1, {
    fronts: 3,
    configOf: (name) => (name === 'n1' ? 'node.home = no' : ''),
    direct: 'n1 forwards everything',
  });
  [away] = cluster.nodes;
  site = await receiver.register(
    (...post) => cluster.admin('POST', ...post),
    '/api/admin/webhooks',
    {
      events: ['follow.created'],
    },
  );
  for (const name of NAMES) {
    const channel = (channels[name] = await studio(cluster, name));
    channel.recorded = await channel.record(4);
    channel.samples = await until('its video', () => samples(away, channel.recorded));
  }
  fan = await account(cluster, 'fan');
  await followAll(fan);
  await site.waitForMessages(NAMES.length);
});
after(async () => {
  await cluster?.stop();
  receiver?.close();
});

/** Keeps several messages under way. The result ends that, and checks what the room has. */
async function keepChatting(name) {
  const chat = await until('chat', () =>
    Chat.open(away.ws, { token: channels[name].owner.token, room: name }),
  );
  const answers = [];
  let isRunning = true;
  const sending = (async () => {
    while (isRunning) {
      for (let i = 0; i < 3; i++) answers.push(chat.send(`line ${answers.length}`));
      await Promise.all([answers.at(-3), sleep(150)]);
    }
  })();
  return async () => {
    isRunning = false;
    await sending;
    const isAcknowledged = (await Promise.all(answers)).map(({ type }) => type === 'ack');
    await chat.must('send', { text: 'the end' });
    await chat.sees('message', { text: 'the end' });
    const lines = chat.events().filter(({ text }) => /^line /.test(text));
    const numbers = lines.map(({ text }) => Number(text.split(' ')[1]));
    assert.deepEqual(
      numbers.filter((number) => isAcknowledged[number]),
      [...isAcknowledged.keys()].filter((number) => isAcknowledged[number]),
    );
    assert.ok(numbers.length > 0);
    await chat.close();
  };
}

test('chat and a broadcast go on while partitions are added and spread', async (t) => {
  for (let i = 0; i < 3; i++) await homes.addFront(cluster);
  await homes.homesSettled(cluster);
  const encoder = stream(away, channels.noor.key, 240, { rate: 1, size: '96x54' });
  t.after(() => encoder.kill());
  const { broadcast } = await channels.noor.live(2);
  const checks = await Promise.all(NAMES.map(keepChatting));

  await cluster.cli('cluster', 'partitions', String(PARTITIONS), '--wait');
  const all = await homes.homesSettled(cluster);
  assert.equal(all.partitions.length, PARTITIONS);
  assert.equal(new Set(all.partitions.flatMap(({ serving }) => serving)).size, 6);
  for (const check of checks) await check();

  await channels.noor.live((await channels.noor.timeline(broadcast)).duration_ms / 1000 + 2);
  await encoder.stop();
  const recorded = await recording(away, 'noor');
  assert.equal(recorded.broadcast, broadcast);
  const { times } = (await probe(away.http + recorded.of('source'))).video;
  const steps = times.slice(1).map((time, i) => Math.round((time - times[i]) * FPS));
  assert.deepEqual(new Set(steps.slice(0, -1)), new Set([1]));
});

test('each recording is only at its new homes, and plays', async () => {
  const used = new Set();
  for (const name of NAMES) {
    const { recorded, samples: some } = channels[name];
    const own = await homes.homesOf(cluster, name);
    const hasIt = ({ dir }) =>
      filesIn(join(dir, 'data', 'store')).some((file) => file.includes(recorded.broadcast));
    const others = cluster.fronts.filter((front) => !own.includes(front));
    await until(`the handover of ${name}`, () => !others.some(hasIt), 60_000, 300);
    await kept({ nodes: cluster.fronts }, some);
    used.add((await homes.homes(cluster, name)).partition);
  }
  assert.ok(used.size > 1);
});

test('events reach rooms and webhooks', async () => {
  const chats = await Promise.all(NAMES.map((room) => Chat.open(away.ws, { room })));
  await followAll(await account(cluster, 'late'));
  for (const [i, name] of NAMES.entries()) {
    await cluster.cli('sub', 'grant', 'fan', name, '--tier', '1', '--key', name);
    await chats[i].sees('notice');
    await chats[i].close();
  }
  const events = await site.waitForMessages(2 * NAMES.length);
  assert.deepEqual(events.map(({ data }) => data.channel).sort(), [...NAMES, ...NAMES].sort());
  const { subscriptions } = await (await fan.api('GET', '/api/me/subscriptions')).json();
  assert.deepEqual(subscriptions.map(({ channel }) => channel).sort(), [...NAMES].sort());
});

test('a deletion reaches the caches of homes that share the partition of the log', async () => {
  for (const name of NAMES) {
    const { must, recorded } = channels[name];
    await must('DELETE', `/broadcasts/${recorded.broadcast}`);
  }
  const gone = NAMES.flatMap((name) => channels[name].samples);
  await erased({ dir: cluster.dir, nodes: homes.allNodes(cluster) }, gone);
});

test('the number outlasts a restart, and can only grow to a multiple', async () => {
  await homes.restartAll(cluster, {});
  assert.equal((await homes.homes(cluster)).partitions.length, PARTITIONS);
  await cluster.cli('cluster', 'partitions', String(PARTITIONS));
  await assert.rejects(
    cluster.cli('cluster', 'partitions', '4'),
    /have 3 partitions: choose a multiple/,
  );
  await cluster.cli('replay', '--verify');
});
