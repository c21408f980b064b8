// One stream with a ladder, viewers who watch and rewind, and a chat whose people come and go. The
// caches are small, and the logs are trimmed. Prints memory and descriptors each minute, and at the
// end their growth from the third quarter of the run to the last.
import { randomInt } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Chat, nonce } from '../../tests/e2e/lib/chat.mjs';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { liveReady, mediaPlaylist } from '../../tests/e2e/lib/hls.mjs';
import { workerOf } from '../../tests/e2e/lib/media.mjs';
import { cpuSeconds, film, print, sendFilm, stops, withCluster } from '../lib/run.mjs';

const minutes = Number(process.argv[2] ?? 60);
const CHATTERS = 40;
const CHAT_EVERY_MS = 1100; // a room takes one message a second from each person
const RENDITIONS = ['source', '144p', '96p'];
const FAILURES_SHOWN = 20;
const MEMORY_GROWTH_MAX = 1.05;
const DESCRIPTOR_GROWTH_MAX = 10;
const CONFIG = `
media.ladder = 144p30 96p30
media.cache_mib = 4
node.cache_mib = 1
log.segment_mib = 1
log.topic = chat partitions=1 retain_ms=3m
log.topic = lifecycle partitions=1 retain_ms=3m
log.topic = accounts partitions=1
log.topic = ledger partitions=1
chat.rate_ms = 0
limits.request_ms_per_address = 0`;

const counts = { messages: 0, segments: 0, failures: 0 };
let running = true;

function fail(error) {
  if (++counts.failures <= FAILURES_SHOWN) console.error(error.message);
}

/** Repeats the step until the run ends. */
function every(ms, step) {
  const loop = async () => {
    while (running) {
      const pause = sleep(ms);
      await step().catch(fail);
      await pause;
    }
  };
  const ended = loop();
  stops.push(() => {
    running = false;
    return ended;
  });
}

async function download(node, path) {
  await (await node.get(path)).arrayBuffer();
  counts.segments++;
}

function watch(node, rendition) {
  every(2000, async () => {
    const { uris } = await mediaPlaylist(node, `/hls/river/${rendition}.m3u8`);
    await download(node, `/hls/river/${uris.at(-1)}`);
  });
}

/** Jumps to any earlier moment: its video and its chat. */
function rewind(node, broadcast) {
  const api = `/api/channels/river/broadcasts/${broadcast}`;
  every(3000, async () => {
    const { duration_ms: duration } = await node.json(`${api}/timeline`);
    const ms = randomInt(Math.max(1, duration - 6000));
    await (await node.get(`/hls/river/vod/${broadcast}/source.m3u8`)).arrayBuffer();
    await download(node, `/hls/river/${broadcast}/source/seg-${Math.floor(ms / 2000)}.m4s`);
    await node.json(`${api}/chat?from_ms=${ms}&to_ms=${ms + 2000}`);
  });
}

async function chat(cluster) {
  const people = [];
  const connect = (person) =>
    Chat.open(cluster.nodes[randomInt(3)].ws, { token: person.token, room: 'river', history: 20 });
  for (let i = 0; i < CHATTERS; i++) {
    const person = await cluster.user(`chatter${i}`);
    people.push({ ...person, chat: await until('the room', () => connect(person)) });
  }
  stops.push(() => Promise.all(people.map((person) => person.chat.close())));
  let turn = 0;
  every(CHAT_EVERY_MS, async () => {
    for (const person of people) {
      const answers = person.chat.received.splice(0);
      counts.messages += answers.filter((m) => m.type === 'ack').length;
      for (const error of answers.filter((m) => m.type === 'error')) fail(error);
    }
    if (++turn % 2 === 0) {
      const person = people[randomInt(CHATTERS)];
      await person.chat.close();
      person.chat = await connect(person);
    }
    for (const person of people) {
      person.chat.say({ type: 'send', room: 'river', text: `Look: ${nonce()}`, nonce: nonce() });
    }
  });
}

/** Memory without the pages of programs and libraries, which the kernel drops as it likes. */
function sample(pid) {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const kb = (name) => Number(new RegExp(`${name}:\\s*(\\d+)`).exec(status)[1]);
  return {
    mb: ((kb('RssAnon') + kb('RssShmem')) * 1024) / 1e6,
    descriptors: readdirSync(`/proc/${pid}/fd`).length,
    cpu: cpuSeconds(pid),
  };
}

function levelsOff(name, samples) {
  const mean = (what, quarter) => {
    const [from, to] = [quarter, quarter + 1].map((q) => Math.floor((samples.length * q) / 4));
    const some = samples.slice(from, Math.max(to, from + 1));
    return some.reduce((sum, one) => sum + one[what], 0) / some.length;
  };
  const memory = mean('mb', 3) / mean('mb', 2);
  const descriptors = mean('descriptors', 3) - mean('descriptors', 2);
  print(`steady.${name}.memory_growth`, memory, 'times', 3);
  print(`steady.${name}.descriptor_growth`, descriptors, 'descriptors', 1);
  return memory <= MEMORY_GROWTH_MAX && descriptors <= DESCRIPTOR_GROWTH_MAX;
}

await withCluster(CONFIG, async (cluster) => {
  const [origin] = cluster.nodes;
  const { key } = await cluster.channel('river');
  sendFilm(film(join(cluster.dir, 'film.mp4'), '320x180', 15, '400k'), `${origin.rtmp}/${key}`);
  for (const node of cluster.nodes) await until('the stream', () => liveReady(node, 'river'));
  const [{ broadcast }] = (await origin.json('/api/channels/river/broadcasts')).broadcasts;
  await chat(cluster);
  cluster.nodes.forEach((node, i) => {
    watch(node, RENDITIONS[i]);
    rewind(node, broadcast);
  });
  const series = {};
  for (let minute = 1; minute <= minutes; minute++) {
    await sleep(60_000);
    const pids = cluster.nodes.map((node) => [node.name, node.process.pid]);
    const figures = [...pids, ['worker', workerOf(cluster, 'river').pid]].map(([name, pid]) => {
      const now = sample(pid);
      (series[name] ??= []).push(now);
      return `${name} ${now.mb.toFixed(1)} MB ${now.descriptors} fds ${now.cpu.toFixed(0)} s`;
    });
    console.log(`minute ${minute}: ${figures.join(', ')}; ${JSON.stringify(counts)}`);
  }
  const level = Object.entries(series).map(([name, samples]) => levelsOff(name, samples));
  for (const [name, n] of Object.entries(counts)) print(`steady.${name}`, n, name);
  const worked = counts.failures < (counts.messages + counts.segments) / 100;
  console.log(level.every(Boolean) && worked ? 'level' : 'NOT LEVEL, or too many failures');
  if (!level.every(Boolean) || !worked) process.exitCode = 1;
});
