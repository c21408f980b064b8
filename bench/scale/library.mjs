// One node with a fifth of its videos, and then with all: its memory, lists and searches.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Cluster, until } from '../../tests/e2e/lib/cluster.mjs';
import { print, range } from '../lib/run.mjs';
import { produce } from '../years/records.mjs';
import { recordingRecords } from './recordings.mjs';
import { memoryMib, misspelt, requestMs, wordAt, wordOf } from './search.mjs';

const CHANNEL_VIDEOS = 10_000;
const PAGE = 48;
const DEEP_PAGES = 20;
const WAIT_MS = 3_600_000;
const CONFIG = 'log.topic = lifecycle partitions=1';

// --- The site ---

const titleOf = (i) => ['Lesson', ...range(3).map((k) => wordOf(3 * i + k))].join(' ');

/** `club` is public, and `school` is for its guest. */
function channelsFor(videos) {
  const count = Math.min(CHANNEL_VIDEOS, Math.ceil(videos / 5));
  return range(Math.ceil(videos / count)).map((i) => ({
    name: ['club', 'school'][i] ?? `channel${i}`,
    first: i * count,
    count,
  }));
}

/** Resolves with the headers of the guest. */
async function createAccounts(cluster, channels) {
  for (const name of ['teacher', 'pupil']) await cluster.create('/api/admin/users', { name });
  for (const { name } of channels) {
    await cluster.create('/api/admin/channels', { name, owner: 'teacher' });
  }
  const audience = { audience: 'invited', guests: ['pupil'] };
  await until('the audience', () =>
    cluster.admin('PUT', '/api/channels/school/audience', audience),
  );
  const { token } = await cluster.create('/api/admin/users/pupil/tokens', { scopes: ['session'] });
  return { authorization: `Bearer ${token}` };
}

export async function restart(node) {
  await node.kill('SIGTERM');
  node.start();
  await until('the node', () => node.ended ?? node.get('/readyz'), WAIT_MS);
  if (node.ended) throw new Error(node.logTail());
}

const searches = (node) => until('the search', () => node.get('/api/search?q=club'), WAIT_MS, 200);

/** Resolves with them. */
async function printSeconds(name, work) {
  const began = performance.now();
  await work();
  const seconds = (performance.now() - began) / 1000;
  print(`scale.library.${name}`, seconds, 's', 2);
  return seconds;
}

/** From the start of its process until a search finds a video. */
async function startSeconds(node, name, signal) {
  const finds = async () => (await node.json('/api/search?q=lesson')).broadcasts[0];
  await node.kill(signal);
  const seconds = await printSeconds(name, async () => {
    node.start();
    await until('the search', () => node.ended ?? finds(), WAIT_MS, 20);
  });
  if (node.ended) throw new Error(node.logTail());
  return seconds;
}

/** Only the log runs meanwhile, so that the records have known offsets. */
export async function writeRecordings(cluster, channels) {
  const [node] = cluster.nodes;
  const config = readFileSync(node.config, 'utf8');
  writeFileSync(node.config, `${config}\nnode.roles = log\n`);
  await restart(node);
  await cluster.leaderOf('lifecycle');
  const [log] = JSON.parse(await cluster.cli('log', 'describe', 'lifecycle', '--json'));
  await produce(node, 'lifecycle', recordingRecords(channels, log.end_offset, titleOf));
  await node.kill('SIGTERM');
  writeFileSync(node.config, config);
  rmSync(`${node.dir}/data/views/search.db`); // a new index is filled much faster
}

/** Resolves with the figures of a node that has started with these videos and the earlier ones. */
async function grow(cluster, channels) {
  const [node] = cluster.nodes;
  const videos = channels.at(-1).first + channels.at(-1).count;
  await printSeconds(`write.videos_${videos}`, () => writeRecordings(cluster, channels));
  await printSeconds(`fold.videos_${videos}`, () => restart(node));
  await printSeconds(`index.videos_${videos}`, () => searches(node));
  const startS = Math.max(
    await startSeconds(node, `restart.videos_${videos}`, 'SIGTERM'),
    await startSeconds(node, `restart_after_kill.videos_${videos}`, 'SIGKILL'),
  );
  const mib = memoryMib(node);
  print(`scale.library.memory.videos_${videos}`, mib, 'MiB', 1);
  return { videos, mib, startS };
}

// --- Measuring ---

const pathOf = (path) => (query) => `${path}?${new URLSearchParams({ limit: PAGE, ...query })}`;
const search = pathOf('/api/search');
const ownSearch = pathOf('/api/me/search');
const newest = pathOf('/api/videos');
const club = pathOf('/api/channels/club/broadcasts');
const school = pathOf('/api/channels/school/broadcasts');

const isAnswer = (answer) => Array.isArray(answer.broadcasts);
const hasPage = (answer) => answer.broadcasts.length === PAGE;
const isOfSchool = (answer) => hasPage(answer) && answer.broadcasts[0].channel === 'school';

async function deepPage(node, path) {
  let page = path;
  for (let i = 0; i < DEEP_PAGES; i++) {
    const { next } = await node.json(page);
    page = `${path}&${new URLSearchParams({ after: next.broadcasts ?? next })}`;
  }
  return [() => page, hasPage];
}

/** Each kind has its i-th request, what its answer must satisfy, and perhaps a log-in. */
async function kindsOf(node, guest) {
  return {
    newest: [() => newest(), hasPage],
    newest_deep: await deepPage(node, newest()),
    own_newest: [() => pathOf('/api/me/videos')(), hasPage, guest],
    one_letter: [(i) => search({ q: wordOf(i)[0] }), hasPage],
    word_of_all: [(i) => search({ q: 'lesson'.slice(0, 3 + (i % 4)) }), hasPage],
    word: [(i) => search({ q: wordOf(i) }), (answer) => answer.broadcasts.length > 0],
    frequent_words: [(i) => search({ q: `${wordAt(1 + (i % 8))} ${wordAt(9)}` }), isAnswer],
    misspelt: [(i) => search({ q: misspelt(wordOf(i), 2) }), isAnswer],
    search_deep: await deepPage(node, search({ q: 'lesson' })),
    own_word_of_all: [() => ownSearch({ q: 'lesson' }), isOfSchool, guest],
    own_word: [(i) => ownSearch({ q: wordOf(i) }), isAnswer, guest],
    channel_newest: [() => club({ order: 'newest' }), hasPage],
    channel_deep: await deepPage(node, club({ order: 'oldest' })),
    channel_views: [() => club({ order: 'views' }), hasPage],
    channel_title: [() => club({ order: 'title' }), hasPage],
    channel_word: [(i) => club({ q: wordOf(i) }), isAnswer],
    channel_protected: [() => school({ order: 'newest', personal: 1 }), hasPage, guest],
  };
}

/** Resolves with the times of its start and its slowest request. It needs 10,000 videos. */
export async function measureLibrary({ videos, rounds }) {
  const channels = channelsFor(videos);
  const cluster = await Cluster.startPlain(CONFIG, undefined, 1);
  try {
    const [node] = cluster.nodes;
    const guest = await createAccounts(cluster, channels);
    await searches(node);
    const fifth = Math.ceil(channels.length / 5);
    const few = await grow(cluster, channels.slice(0, fifth));
    const many = await grow(cluster, channels.slice(fifth));
    const bytes = ((many.mib - few.mib) * 2 ** 20) / (many.videos - few.videos);
    print('scale.library.memory_per_video', bytes, 'bytes', 1);
    const firstList = [() => club({ order: 'newest' }), hasPage];
    print('scale.library.channel_first_list', await requestMs(node, firstList, 1), 'ms', 1);
    const times = [];
    for (const [name, kind] of Object.entries(await kindsOf(node, guest))) {
      times.push(await requestMs(node, kind, rounds));
      print(`scale.library.${name}`, times.at(-1), 'ms', 1);
    }
    return { slowestMs: Math.max(...times), startS: many.startS };
  } finally {
    await cluster.stop();
  }
}
