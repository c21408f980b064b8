// One node with 50,000 channels, and then with 500,000: its restarts, searches and lists.
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Cluster, sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { liveReady } from '../../tests/e2e/lib/hls.mjs';
import { film, percentile, print, range, sendFilm, start, stops, sum } from '../lib/run.mjs';
import { field, fill, frontMs, idle, nameOf } from '../years/records.mjs';

const [FEW, MANY] = [50_000, 500_000];
const PAGE = 60; // as the page asks
const RARE_EACH = 5000; // one of so many channels has the rare language
const CATEGORY_EACH = 100; // few, because the bridge announces each change in a chat room
const WAIT_MS = 900_000;
const SYLLABLES = 'ka lo mir ten sa ri no dal be vu pe gos lan ti er qu'.split(' ');
const WORDS = 30_000;
const VISITORS = 8;
const PROBE_PAUSE_MS = 20;
const CHANGE_PAUSE_MS = 500;

// --- The channels ---

/** Of two to four syllables. */
export function wordAt(place) {
  const digits = (place + SYLLABLES.length).toString(SYLLABLES.length);
  return [...digits].map((digit) => SYLLABLES[parseInt(digit, SYLLABLES.length)]).join('');
}

/** A word's frequency falls with its place, as in a language. */
export function wordOf(seed) {
  const mixed = Math.imul(seed + 1, 0x85ebca6b);
  const share = (Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35) >>> 0) / 2 ** 32;
  return wordAt(Math.floor(WORDS ** share));
}

const channelName = (i) => SYLLABLES[i % SYLLABLES.length] + nameOf('', i);

/** A user, a channel, and its texts. All titles begin with the same word. */
function record(n) {
  const i = Math.floor(n / 3);
  const name = channelName(i);
  if (n % 3 === 0) return [name, field(1, field(1, name), field(2, name))];
  const title = ['Streaming', ...range(3).map((k) => wordOf(3 * i + k))].join(' ');
  if (n % 3 === 1) return [name, field(2, field(1, name), field(2, name), field(3, title))];
  const language = i % RARE_EACH === 0 ? 'fi' : ['en', 'es', 'pt-BR'][i % 3];
  const category = i % CATEGORY_EACH === 0 ? wordAt(i / CATEGORY_EACH) : '';
  return [name, field(5, field(1, name), field(2, title), field(3, category), field(4, language))];
}

export async function grow(cluster, from, to) {
  const [node] = cluster.nodes;
  await fill(cluster, 'accounts', 3 * (to - from), (n) => record(3 * from + n));
  const hasLast = async () => {
    const { channels } = await node.json(`/api/search?q=${channelName(to - 1)}`);
    return channels.length > 0;
  };
  await until('the search index', hasLast, WAIT_MS, 500);
  await idle(node);
}

// --- Measuring ---

const quantile = (times, share) => times.sort((a, b) => a - b)[Math.floor(share * times.length)];

/** From the start of its process until it is ready, and a search finds a channel. */
async function startMs(node, rounds) {
  const times = [];
  const finds = async () => (await node.json(`/api/search?q=${channelName(0)}`)).channels[0];
  for (let i = 0; i < rounds; i++) {
    await node.kill('SIGTERM');
    const began = performance.now();
    node.start();
    await until('the node', () => node.get('/readyz'), WAIT_MS, 10);
    await until('its search', finds, WAIT_MS, 10);
    times.push(performance.now() - began);
  }
  return quantile(times, 0.5);
}

const someName = (i) => channelName((i * 7919) % MANY);
export const misspelt = (word, at) => `${word.slice(0, at)}x${word.slice(at + 1)}`;
const search = (q) => `/api/search?${new URLSearchParams({ q })}`;
const list = (query) => `/api/channels?${new URLSearchParams({ limit: PAGE, ...query })}`;
const hasFound = (answer) => answer.channels.length > 0;
const hasPage = (answer) => answer.channels.length === PAGE;
const isAnswer = (answer) => Array.isArray(answer.channels);

/** Each kind has its i-th request, and what its answer must satisfy. */
const KINDS = {
  name: [(i) => search(someName(i)), hasFound],
  one_letter: [(i) => search(SYLLABLES[i % SYLLABLES.length][0]), hasFound],
  word_of_all: [(i) => search('streaming'.slice(0, 5 + (i % 5))), hasFound],
  word: [(i) => search(wordOf(i)), hasFound],
  frequent_words: [(i) => search(`${wordAt(1 + (i % 8))} ${wordAt(9 + (i % 7))}`), isAnswer],
  beginnings: [
    (i) =>
      search(
        range(8)
          .map((k) => SYLLABLES[(i + k) % 16])
          .join(' '),
      ),
    isAnswer,
  ],
  misspelt: [(i) => search(misspelt(someName(i), i % 7)), (a) => hasFound(a) || a.meant !== null],
  nonsense: [(i) => search(nameOf('ka', MANY + i) + 'zq'), isAnswer],
  page: [(i) => list({ language: '', after: someName(i) }), isAnswer],
  common_language: [() => list({ language: 'pt' }), hasPage],
  rare_language: [() => list({ language: 'fi' }), hasPage],
  absent_language: [() => list({ language: 'is' }), (answer) => answer.next === null],
};

/** The median time until the whole answer has arrived. */
export async function requestMs(node, [pathOf, isRight, headers], rounds) {
  const times = [];
  for (let i = 0; i < rounds; i++) {
    const began = performance.now();
    const answer = await node.fetch(pathOf(i), { headers });
    const text = await answer.text();
    times.push(performance.now() - began);
    if (!answer.ok || !isRight(JSON.parse(text))) {
      throw new Error(`${pathOf(i)}: ${text.slice(0, 200)}`);
    }
  }
  return quantile(times, 0.5);
}

// --- The list without a limit ---

/** Without the mapped files of the views, which the kernel can drop. */
export function memoryMib(node) {
  const status = readFileSync(`/proc/${node.process.pid}/status`, 'utf8');
  return Number(/RssAnon:\s*(\d+)/.exec(status)[1]) / 1024;
}

/** Each has its own address, and asks again at once. Every second one takes gzip. */
function startVisitor(node, path, i) {
  const coding = i % 2 === 0 ? 'identity' : 'gzip';
  const curl = ['curl', '-s', '-o', '/dev/null', '--interface', `127.0.0.${10 + i}`];
  const request = ['-H', `Accept-Encoding: ${coding}`, `${node.http}${path}&n=[1-1000000]`];
  const stdio = ['ignore', 'ignore', 'pipe'];
  const report = ['-w', '%{stderr}%{http_code} %{exitcode}\n', '--rate', '50/s'];
  const visitor = start('nice', ['-n', '19', ...curl, ...report, ...request], { stdio });
  visitor.lists = visitor.broken = 0;
  createInterface({ input: visitor.stderr }).on('line', (line) => {
    if (line === '200 0') visitor.lists++;
    else if (line.startsWith('200 ')) visitor.broken++;
  });
  return visitor;
}

function retitle(cluster, i) {
  return cluster.admin('POST', `/api/channels/${someName(1)}`, { title: `${i}` });
}

/** Resolves with the times of a step that is repeated until `isOver`. */
async function repeat(isOver, pauseMs, step) {
  const times = [];
  for (let i = 0; !isOver(); i++) {
    const began = performance.now();
    await step(i);
    times.push(performance.now() - began);
    await sleep(pauseMs);
  }
  return times;
}

/** As a player does, it loads the playlist and then its newest segment. */
async function loadVideo(node, channel) {
  const playlist = `/hls/${channel}/source.m3u8`;
  const lines = (await (await node.get(playlist)).text()).split('\n');
  const segment = lines.filter((line) => line !== '' && !line.startsWith('#')).at(-1);
  const { pathname, search } = new URL(segment, node.http + playlist);
  await (await node.get(pathname + search)).arrayBuffer();
}

/** Resolves with the 99th percentiles of video and searches, while visitors repeat `path`. */
async function delaysBeside(cluster, name, { path, changes, isMade }, seconds) {
  const [node] = cluster.nodes;
  if (isMade) await (await node.fetch(path)).arrayBuffer();
  const visitors = path ? range(VISITORS).map((i) => startVisitor(node, path, i)) : [];
  const [began, cpuBefore] = [performance.now(), frontMs(node)];
  const passedMs = () => performance.now() - began;
  const nLists = () => sum(visitors, ({ lists }) => lists);
  // Finishing and sending a list are its most expensive steps, so they must be included.
  const isOver = () => {
    if (passedMs() > WAIT_MS) throw new Error(`no visitor has got ${path}`);
    return passedMs() >= seconds * 1000 && (!path || nLists() > 0);
  };
  let mib = 0;
  const [video, searches] = await Promise.all([
    repeat(isOver, PROBE_PAUSE_MS, () => loadVideo(node, channelName(0))),
    repeat(isOver, PROBE_PAUSE_MS, (i) => node.json(search(someName(i)))),
    repeat(isOver, CHANGE_PAUSE_MS, (i) => changes && retitle(cluster, i)),
    repeat(isOver, PROBE_PAUSE_MS, () => (mib = Math.max(mib, memoryMib(node)))),
  ]);
  const line = `scale.channel_list.${name}`;
  const tookMs = passedMs();
  print(`${line}.loop`, (100 * (frontMs(node) - cpuBefore)) / tookMs, '%');
  for (const visitor of visitors) visitor.kill();
  await Promise.all(visitors.map(({ exited }) => exited));
  for (const [probe, times] of Object.entries({ video, search: searches })) {
    print(`${line}.${probe}_median`, percentile(times, 50), 'ms', 1);
    print(`${line}.${probe}_p99`, percentile(times, 99), 'ms', 1);
    print(`${line}.${probe}_max`, percentile(times, 100), 'ms', 1);
  }
  print(`${line}.memory`, mib, 'MiB');
  print(`${line}.lists`, nLists(), 'complete');
  print(
    `${line}.broken`,
    sum(visitors, ({ broken }) => broken),
    'lists',
  );
  print(`${line}.duration`, tookMs / 1000, 's');
  return [percentile(video, 99), percentile(searches, 99)];
}

/** While channels change, each list is a new one. One with `language` is never shared. */
const LIST_LOADS = {
  unchanged: { path: '/api/channels?', isMade: true },
  changing: { path: '/api/channels?', changes: true },
  language: { path: '/api/channels?language=' },
};

/** Resolves with the most that the visitors add to the 99th percentile of video or searches. */
export async function listDelayMs(cluster, seconds) {
  const [node] = cluster.nodes;
  const channel = channelName(0);
  const { stream_key: key } = await cluster.create(`/api/admin/channels/${channel}/key`, {});
  sendFilm(film(`${cluster.dir}/film.mp4`, '320x180', 15, '300k'), `${node.rtmp}/${key}`);
  await until('the stream', () => liveReady(node, channel));
  await until('a segment', () => loadVideo(node, channel).then(() => true));
  const alone = await delaysBeside(cluster, 'alone', { changes: true }, seconds);
  const added = [];
  for (const [name, load] of Object.entries(LIST_LOADS)) {
    const beside = await delaysBeside(cluster, name, load, seconds);
    added.push(...beside.map((ms, i) => ms - alone[i]));
  }
  return Math.max(...added);
}

/** Resolves with the time of a list that the node has ready. */
export async function wholeListMs(cluster, nChannels, rounds) {
  const [node] = cluster.nodes;
  const whole = [() => '/api/channels', (answer) => answer.channels.length === nChannels];
  print('scale.channel_list.first', await requestMs(node, whole, 1), 'ms');
  await until('the budget of this address', () => node.get(list({})), WAIT_MS, 500);
  const readyMs = await requestMs(node, whole, rounds);
  await retitle(cluster, 'Another title');
  print('scale.channel_list.after_change', await requestMs(node, whole, 1), 'ms');
  return readyMs;
}

// --- The lines ---

async function slowestSearchMs(node, rounds) {
  const times = [];
  for (const [name, kind] of Object.entries(KINDS)) {
    times.push(await requestMs(node, kind, rounds));
    print(`scale.search.${name}`, times.at(-1), 'ms', 1);
  }
  return Math.max(...times);
}

async function growWithRestarts(cluster, rounds) {
  const [node] = cluster.nodes;
  await grow(cluster, 0, FEW);
  const fewMs = await startMs(node, rounds);
  print(`scale.start.channels_${FEW}`, fewMs, 'ms');
  await grow(cluster, FEW, MANY);
  const manyMs = await startMs(node, rounds);
  print(`scale.start.channels_${MANY}`, manyMs, 'ms');
  print('scale.start_ratio', manyMs / fewMs, 'x', 2);
  await idle(node);
}

export const SEARCH_LINES = [
  'start_ratio',
  'search_ms',
  'channel_list_ms',
  'channel_list_delay_ms',
];

/** Prints each of `lines` as soon as it is measured. They share one node. */
export async function measureSearch({ quick, lines }) {
  const [rounds, requests] = quick ? [3, 15] : [7, 101];
  const cluster = await Cluster.startPlain('media.ladder = none', undefined, 1);
  try {
    if (lines.includes('start_ratio')) await growWithRestarts(cluster, rounds);
    else await grow(cluster, 0, MANY);
    if (lines.includes('search_ms')) {
      print('scale.search_ms', await slowestSearchMs(cluster.nodes[0], requests), 'ms', 1);
    }
    if (lines.includes('channel_list_ms')) {
      print('scale.channel_list_ms', await wholeListMs(cluster, MANY, rounds), 'ms');
    }
    if (lines.includes('channel_list_delay_ms')) {
      print('scale.channel_list_delay_ms', await listDelayMs(cluster, quick ? 15 : 60), 'ms', 1);
    }
  } finally {
    for (const stop of stops.splice(0)) await stop();
    await cluster.stop();
  }
}
