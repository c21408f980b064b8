// The search of a channel with 1,000 hours on one node, alone and beside other such channels.
import { statSync } from 'node:fs';
import { percentile, print, range, withCluster } from '../../bench/lib/run.mjs';
import { restart, writeRecordings } from '../../bench/scale/library.mjs';
import { wordAt } from '../../bench/scale/search.mjs';
import { until } from '../../tests/e2e/lib/cluster.mjs';
import { hourOfSpeech, list, type Node, putCaptions, search, type Site } from './transcripts.mjs';

const HOURS = 1000; // of each channel, one in each video
const WAIT_MS = 1_800_000;
const AT_ONCE = 2;
const CONFIG = `log.topic = lifecycle partitions=1
limits.request_ms_per_address = 0`;

const wordsAt = (...places: number[]) => places.map(wordAt).join(' ');

/** A word's frequency falls with its place. The first one is in nearly every row. */
const QUERIES: Record<string, (round: number) => string> = {
  rare_word: (round) => wordsAt(20_000 + round),
  common_word: (round) => wordsAt(100 + 10 * round),
  frequent_word: () => wordsAt(1),
  frequent_phrase: () => wordsAt(1, 2),
  eight_words: () => wordsAt(1, 2, 3, 4, 5, 6, 7, 8),
  mixed_phrase: (round) => wordsAt(1, 300 + round, 2),
  absent_word: (round) => `absent${round}`,
};

async function idsOf(node: Node, channel: string): Promise<string[]> {
  const ids = [];
  for (let after: string | null = ''; after !== null;) {
    const page = await list(node, channel, `order=oldest${after && `&after=${after}`}`);
    ids.push(...page.broadcasts.map(({ broadcast }) => broadcast));
    after = page.next;
  }
  return ids;
}

const indexed = (node: Node, channel: string) =>
  until('the index', async () => !(await search(node, channel, 'absent')).incomplete, WAIT_MS);

async function fill(site: Site, channel: string, firstHour: number): Promise<void> {
  const left = (await idsOf(site.nodes[0], channel)).entries();
  const put = async () => {
    for (const [i, id] of left) await putCaptions(site, channel, id, hourOfSpeech(firstHour + i));
  };
  await Promise.all(range(AT_ONCE).map(put));
  await indexed(site.nodes[0], channel);
}

/** Resolves with the median of the slowest kind of query. */
async function measureQueries(node: Node, line: string, rounds: number): Promise<number> {
  const medians = [];
  for (const [kind, wordsOf] of Object.entries(QUERIES)) {
    const times = [];
    let nIncomplete = 0;
    for (const round of range(rounds)) {
      const began = performance.now();
      const { total, incomplete } = await search(node, 'club', wordsOf(round));
      times.push(performance.now() - began);
      if (!incomplete && total > 0 === (kind === 'absent_word'))
        throw new Error(`${kind} finds ${total}`);
      if (incomplete) nIncomplete++;
    }
    medians.push(percentile(times, 50));
    print(`${line}.${kind}`, percentile(times, 50), `ms, with ${nIncomplete} incomplete`, 1);
  }
  print(line, Math.max(...medians), 'ms', 1);
  return Math.max(...medians);
}

async function measureRestart(node: Node): Promise<void> {
  await node.kill('SIGTERM');
  const bytes = statSync(`${node.dir}/data/views/transcripts.db`).size;
  print('captions.index_size', bytes / 1000 / HOURS, 'kB per hour');
  const began = performance.now();
  node.start();
  await indexed(node, 'club');
  print('captions.restart', (performance.now() - began) / 1000, 's until it is complete', 1);
}

export async function measureSearch({ quick }: { quick: boolean }): Promise<void> {
  const [rounds, nOthers] = quick ? [15, 1] : [51, 4];
  const names = ['club', ...range(nOthers).map((i: number) => `other${i}`)];
  const channels = names.map((name, i) => ({ name, first: i * HOURS, count: HOURS, minutes: 60 }));
  const measure = async (site: Site) => {
    const [node] = site.nodes;
    for (const name of names) await site.channel(name);
    await writeRecordings(site, channels);
    await restart(node);
    await fill(site, 'club', 0);
    await measureRestart(node);
    const alone = await measureQueries(node, 'captions.search_ms', rounds);
    for (const { name, first } of channels.slice(1)) await fill(site, name, first);
    const beside = await measureQueries(node, 'captions.search_beside_ms', rounds);
    print('captions.search_ratio', beside / alone, `x, beside ${nOthers * HOURS} hours`, 2);
  };
  await withCluster(CONFIG, measure, 1);
}
