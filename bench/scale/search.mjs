// One node with 50,000 channels, and then with 500,000: its restarts, searches and lists.
import { Cluster, until } from '../../tests/e2e/lib/cluster.mjs';
import { print, range } from '../lib/run.mjs';
import { field, fill, idle, nameOf } from '../years/records.mjs';

const [FEW, MANY] = [50_000, 500_000];
const PAGE = 60; // as the page asks
const RARE_EACH = 5000; // one of so many channels has the rare language
const CATEGORY_EACH = 100; // few, because the bridge announces each change in a chat room
const WAIT_MS = 900_000;
const SYLLABLES = 'ka lo mir ten sa ri no dal be vu pe gos lan ti er qu'.split(' ');
const WORDS = 30_000;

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

async function grow(cluster, from, to) {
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
  no_limit: [() => '/api/channels', hasFound],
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

export async function measureSearch({ quick }) {
  const [starts, requests] = quick ? [3, 15] : [7, 101];
  const cluster = await Cluster.startPlain('', undefined, 1);
  try {
    const [node] = cluster.nodes;
    await grow(cluster, 0, FEW);
    const fewMs = await startMs(node, starts);
    print(`scale.start.channels_${FEW}`, fewMs, 'ms');
    await grow(cluster, FEW, MANY);
    const manyMs = await startMs(node, starts);
    print(`scale.start.channels_${MANY}`, manyMs, 'ms');
    await idle(node);
    const times = [];
    for (const [name, kind] of Object.entries(KINDS)) {
      times.push(await requestMs(node, kind, requests));
      print(`scale.search.${name}`, times.at(-1), 'ms', 1);
    }
    return { slowestMs: Math.max(...times), startRatio: manyMs / fewMs };
  } finally {
    await cluster.stop();
  }
}
