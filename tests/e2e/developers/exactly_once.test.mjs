// The tutorial's bot, installed from the npm archive, replies once to each of 1,000 messages while
// its nodes are killed and frozen. Plain WebSocket clients send the messages and count the replies.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Chat, nonce } from '../lib/chat.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, sleep, top, until } from '../lib/cluster.mjs';
import { account, knownEverywhere } from '../lib/room.mjs';
import { install } from './installed.mjs';

const ROOMS = 20; // the bot has a viewer's rate in each, so its replies queue up
const MESSAGES_PER_ROUND = 10; // in each room
const REPLIES_BEFORE_FAULT = 50;
const PAUSE_MS = 300;
const LIMIT_MS = 180_000;
// Each round but the last has a fault. The last one gives a thawed node the time to repeat a reply.
const ROUNDS = [
  { signal: 'SIGKILL', of: 'url' },
  { signal: 'SIGSTOP', of: 'bot' },
  { signal: 'SIGKILL', of: 'bot' },
  { signal: 'SIGSTOP', of: 'url' },
  {},
];

const page = readFileSync(join(top, 'docs/tutorials/chat-bot.md'), 'utf8');
const [, BOT] = /^```js\n([^]*?)^```/m.exec(page);

const messagesOf = (chat, user) => chat.events().filter((e) => e.user === user && e.text);

/** `commands` will have the offsets of the owner's messages. */
async function createRoom(cluster, name) {
  const { token } = await account(cluster, name);
  await cluster.create('/api/admin/channels', { name, owner: name });
  await knownEverywhere(cluster, name);
  const chat = await until('the room', () => Chat.open(cluster.nodes[0].ws, { room: name, token }));
  await chat.close();
  return { name, token, start: chat.joined.offset, commands: [] };
}

async function startBot(t, cluster, token, rooms) {
  const file = join(await install(t, { lent: globalThis.WebSocket ? [] : ['ws'] }), 'bot.mjs');
  writeFileSync(file, BOT);
  const env = { ...process.env, BOT_SITE: cluster.nodes[0].http, BOT_TOKEN: token };
  const bot = new Child(process.execPath, [file, ...rooms.map(({ name }) => name)], { env });
  t.after(() => bot.kill());
  await until('the bot', () => bot.out.match(/^joined/gm)?.length >= rooms.length);
  return bot;
}

function nodeOf(cluster, bot) {
  const [, name] = /(\w+)\n$/.exec(bot.out);
  return cluster.nodes.find((node) => node.name === name);
}

/** The client gets all events since the room's start. */
function enter(node, { name, token, start }) {
  return until('the room', () => Chat.open(node.ws, { room: name, token, after: start }));
}

async function sendCommands(chat, room) {
  for (let i = 0; i < MESSAGES_PER_ROUND; i++) {
    const command = { text: '!dice', nonce: nonce() };
    const { offset } = await until('an ack', () => chat.must('send', command), LIMIT_MS);
    room.commands.push(offset);
    await sleep(PAUSE_MS);
  }
}

/** The victim stays away until the bot has replied to everything. */
async function playRound(cluster, rooms, victim, signal) {
  const witness = cluster.nodes.findLast((node) => node !== victim);
  const chats = await Promise.all(rooms.map((room) => enter(witness, room)));
  const earlier = rooms.flatMap((room) => room.commands).length;
  const replies = () => chats.flatMap((chat) => messagesOf(chat, 'dicebot')).length;
  const untilReplies = (n) => until(`${n} replies`, () => replies() >= earlier + n, LIMIT_MS, 5);
  const breakVictim = () => victim?.process.kill(signal);
  await Promise.all([
    ...rooms.map((room, i) => sendCommands(chats[i], room)),
    untilReplies(REPLIES_BEFORE_FAULT).then(breakVictim),
  ]);
  await untilReplies(ROOMS * MESSAGES_PER_ROUND);
  await Promise.all(chats.map((chat) => chat.close()));

  if (signal === 'SIGKILL') await victim.exited.then(() => victim.start());
  else victim?.process.kill('SIGCONT');
  await cluster.settled();
}

async function assertOneReplyEach(node, room) {
  const chat = await enter(node, room);
  const { offset } = await chat.must('send', { text: 'The end' });
  await chat.sees('message', { offset });
  await chat.close();
  const targets = messagesOf(chat, 'dicebot').map(({ reply }) => reply.target);
  assert.deepEqual(targets, room.commands, room.name);
}

test("the tutorial's bot has at most 15 lines", () => {
  assert.ok(BOT.trimEnd().split('\n').length <= 15);
});

test('it replies once to each of 1,000 messages, while nodes are killed and frozen', async (t) => {
  const cluster = await Cluster.start('', undefined, 3, {
    direct: "the bot's process can't resolve the public names",
    defaultDeadlines: 'requests must not wait long for a frozen node',
  });
  t.after(() => cluster.stop());
  const { token } = await cluster.user('dicebot');
  const names = Array.from({ length: ROOMS }, (_, i) => `table${i}`);
  const rooms = await Promise.all(names.map((name) => createRoom(cluster, name)));
  const bot = await startBot(t, cluster, token, rooms);

  for (const { signal, of } of ROUNDS) {
    const victims = { url: cluster.nodes[0], bot: nodeOf(cluster, bot) };
    await playRound(cluster, rooms, victims[of], signal);
    t.diagnostic(
      `bot at ${victims.bot.name}, fault: ${signal ?? 'none'} ${victims[of]?.name ?? ''}`,
    );
  }

  assert.equal(rooms.flatMap((room) => room.commands).length, 1000);
  for (const room of rooms) await assertOneReplyEach(cluster.nodes[0], room);
  assert.equal(bot.err, '');
});
