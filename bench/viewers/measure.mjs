// Users on three nodes watch five live channels. In each, they claim channel points and vote, at
// 2,000 requests a second in all. Sums are scaled to 10,000 requests. CPU time is that of the three
// nodes, and includes the five small streams.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Chat } from '../../tests/e2e/lib/chat.mjs';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { cpuMs, film, percentile, print, range, sendFilm, sum, withCluster } from '../lib/run.mjs';

const USERS = Number(process.argv[2] ?? 2000);
const ROOMS = range(5).map((i) => `room${i}`);
const PER_MS = 2;
const AT_ONCE = 100;
const CONFIG = 'chat.rate_ms = 0\nmedia.ladder = none\nlimits.request_ms_per_address = 0';

async function connect(cluster, i) {
  const { token } = await cluster.user(`user${i}`);
  return until('the log-in', () => Chat.open(cluster.nodes[i % 3].ws, { token }));
}

async function joinRooms(chat) {
  for (const room of ROOMS) chat.say({ type: 'join', room });
  await chat.answer((m) => m.type === 'joined' && m.room === ROOMS.at(-1));
}

async function records(cluster) {
  const { views } = await cluster.admin('GET', '/internal/views');
  return sum(views, ({ topic, offset }) => (topic === 'chat' ? offset : 0));
}

/** Resolves with the time until the answer. */
async function request(chat, members) {
  const [began, nonce] = [performance.now(), members.type + members.room];
  chat.say({ ...members, nonce });
  const answer = await chat.wait((m) => m.nonce === nonce);
  assert.equal(answer.type, 'ack', answer.message);
  return performance.now() - began;
}

async function measure(cluster, chats, type, membersOf) {
  const cpu = () => sum(cluster.nodes, (node) => cpuMs(node.process.pid));
  const before = { records: await records(cluster), cpu: cpu(), ms: performance.now() };
  const answers = [];
  for (const chat of chats) {
    for (const room of ROOMS) {
      while (answers.length > (performance.now() - before.ms) * PER_MS) await sleep(1);
      answers.push(request(chat, { type, room, ...membersOf(room) }));
    }
  }
  const times = await Promise.all(answers);
  const usedMs = cpu() - before.cpu;
  const tookMs = performance.now() - before.ms;
  const scale = 10_000 / answers.length;
  print(`viewers.${type}_records`, ((await records(cluster)) - before.records) * scale, 'records');
  print(`viewers.${type}_cpu_ms`, usedMs * scale, 'ms');
  print(`viewers.${type}_duration_ms`, tookMs * scale, 'ms');
  print(`viewers.${type}_p50_ms`, percentile(times, 50), 'ms', 1);
}

await withCluster(CONFIG, async (cluster) => {
  const video = film(join(cluster.dir, 'film.mp4'), '64x36', 5, '20k');
  const [chats, polls] = [[], {}];
  for (const room of ROOMS) {
    const { key, owner } = await cluster.channel(room);
    sendFilm(video, `${cluster.nodes[0].rtmp}/${key}`);
    for (const node of cluster.nodes) await until(room, () => node.get(`/hls/${room}/master.m3u8`));
    const chat = await Chat.open(cluster.nodes[0].ws, { token: owner.token, room });
    const poll = { title: 'Again?', options: ['yes', 'no'], seconds: 1800 };
    polls[room] = (await chat.must('poll', poll)).offset;
    await chat.close();
  }
  while (chats.length < USERS) {
    const next = range(Math.min(AT_ONCE, USERS - chats.length));
    chats.push(...(await Promise.all(next.map((i) => connect(cluster, chats.length + i)))));
  }
  // Votes come first, so that their figure does not include sending the tallies to all members.
  await measure(cluster, chats, 'vote', (room) => ({ id: polls[room], option: 0 }));
  await Promise.all(chats.map(joinRooms));
  await measure(cluster, chats, 'watch', () => ({}));
  await Promise.all(chats.map((chat) => chat.close()));
});
