// The same load on clusters of several sizes. Each size runs once, whichever lines ask for it.
import { join } from 'node:path';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { allNodes } from '../../tests/e2e/lib/homes.mjs';
import { samplesOf } from '../../tests/e2e/lib/metrics.mjs';
import { film, print, range, sum } from '../lib/run.mjs';
import {
  Chatters,
  randomNumbers,
  startReading,
  startStreams,
  startWatching,
  whileServed,
} from './load.mjs';
import { cpuOfNodes, evenChannels, LOG_NODES, movesEnded, totalCpu, withSite } from './site.mjs';

/** One stream in each partition. Every viewer reads the chat, and some of them write. */
export const LOAD = { streams: 8, viewersEach: 100, chattersEach: 10, messagesPerS: 16 };
const FILM = ['320x180', 30, '300k'];
const WARM_UP_MS = 2000;
const CHANNEL_TOPIC = /topic="(chat|lifecycle|ledger)"/;

/** Records of the channels' topics: how many the log has, and how many each node has folded. */
async function countRecords(cluster) {
  const pages = await Promise.all(allNodes(cluster).map(samplesOf));
  const named = (samples, name) =>
    samples.filter(({ series }) => series.startsWith(name) && CHANNEL_TOPIC.test(series));
  const ends = new Map();
  for (const { series, value } of named(pages.flat(), 'weir_broker_high_watermark')) {
    ends.set(series, Math.max(value, ends.get(series) ?? 0));
  }
  return {
    logged: sum([...ends.values()], (end) => end),
    folded: pages.map((page) => sum(named(page, 'weir_views_records_total'), (s) => s.value)),
  };
}

/** Everybody enters at a random node, as behind a load balancer. */
async function startLoad(cluster, channels) {
  const [nodes, random] = [allNodes(cluster), randomNumbers()];
  const anyNode = () => nodes[Math.floor(random() * nodes.length)];
  const seatsOf = (n) =>
    range(n).flatMap(() => channels.map((channel) => ({ channel, node: anyNode() })));
  const writing = seatsOf(LOAD.chattersEach);
  const silent = seatsOf(LOAD.viewersEach - LOAD.chattersEach);
  const [chatters, readers] = await Promise.all([
    Chatters.join(cluster, writing),
    startReading(silent),
    startStreams(channels, film(join(cluster.dir, 'film.mp4'), ...FILM), anyNode),
  ]);
  void chatters.write(LOAD.messagesPerS);
  return { chatters, readers, viewers: await startWatching([...writing, ...silent]) };
}

async function underLoad(cluster, channels, seconds) {
  const audience = await startLoad(cluster, channels);
  await sleep(WARM_UP_MS);
  const before = await countRecords(cluster);
  const { result, kbit } = await whileServed(audience, () => cpuOfNodes(cluster, seconds));
  const after = await countRecords(cluster);
  const folded = after.folded.map((count, i) => count - before.folded[i]);
  return {
    busy: totalCpu(result),
    kbit,
    foldShare: Math.max(...folded) / (after.logged - before.logged),
  };
}

/** All `nodes` are front nodes, and three of them also have the log. CPU times are in ms/s. */
export function measureSize(nodes, { idleSeconds, loadSeconds }) {
  const site = { fronts: nodes - LOG_NODES, partitions: LOAD.streams };
  return withSite(site, async (cluster) => {
    const channels = loadSeconds > 0 && (await evenChannels(cluster, site.partitions));
    await movesEnded(cluster, site.partitions);
    const usage = await cpuOfNodes(cluster, idleSeconds);
    const idle = totalCpu(usage);
    const idleFront = totalCpu(usage, cluster.fronts) / cluster.fronts.length;
    print(`scale.nodes_${nodes}.idle`, idle, 'ms/s', 1);
    if (cluster.divided) print(`scale.nodes_${nodes}.idle_front`, idleFront, 'ms/s', 2);
    if (!channels) return { idle, idleFront };
    const loaded = await underLoad(cluster, channels, loadSeconds);
    print(`scale.nodes_${nodes}.busy`, loaded.busy, 'ms/s');
    return { idle, idleFront, ...loaded };
  });
}
