// The same load on clusters of several sizes. Each size runs once, whichever lines ask for it.
import { join } from 'node:path';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { allNodes } from '../../tests/e2e/lib/homes.mjs';
import { film, print, range } from '../lib/run.mjs';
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
export const FILM = ['320x180', 30, '300k'];
const WARM_UP_MS = 2000;

/** The options of `weir plan` for this load. Of the run, it knows only the bit rate. */
export function planOfLoad(nodes, kbit) {
  return {
    nodes,
    partitions: LOAD.streams,
    streams: LOAD.streams,
    viewers: LOAD.streams * LOAD.viewersEach,
    chat: 60 * LOAD.messagesPerS,
    'logged-in': (100 * LOAD.chattersEach) / LOAD.viewersEach,
    mbit: kbit / 1000,
    ladder: 0,
    pages: 0,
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
  const { result, kbit } = await whileServed(audience, () => cpuOfNodes(cluster, seconds));
  return { busy: totalCpu(result), kbit };
}

/** All `nodes` are front nodes, and three of them also have the log. CPU times are in ms/s. */
export function measureSize(nodes, { idleSeconds, loadSeconds, partitions = LOAD.streams }) {
  const site = { fronts: nodes - LOG_NODES, partitions };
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
