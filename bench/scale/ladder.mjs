// Two streams of 1080p60 with a ladder on demand. Every offered quality of the first one has
// viewers, and the second one has none.
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { masterPlaylist, mediaPlaylist } from '../../tests/e2e/lib/hls.mjs';
import { offers } from '../../tests/e2e/lib/media.mjs';
import { ladderCoresOfMachine, plannedSource, range } from '../lib/run.mjs';
import { startStreams, startWatching, whileServed } from './load.mjs';
import { cpuOfNodes, evenChannels, LOG_NODES, totalCpu, withSite } from './site.mjs';

const QUALITIES = ['720p', '480p', '360p', '160p', 'audio']; // the ladder that the plan assumes
// What the same viewers take if the budget gives them the ladder of a small audience.
const SHARED_QUALITIES = ['360p', '360p', '360p', '160p', 'audio'];
const STREAMS = 2;
const PARTITIONS = 8;
const MBIT = 3;
const SOURCE_VIEWERS = 40;
const LOWER_VIEWERS = 4; // of each quality
const CALM_MS = 5000;
// The share of the cores that a ladder may need. A worker that has stepped down while its qualities
// resumed returns to its preset only if it is idle for almost half of the time.
const USABLE = 0.4;
const RESTORE_MS_MAX = 180_000;

/** Returns a function that tells whether the worker has stepped down to its cheap preset. It must
 * see all segments of the quality, because x264 writes its options only when it starts. */
export function followPreset(node, channel, quality) {
  const seen = new Set();
  let isCheap = false;
  return async () => {
    const { uris } = await mediaPlaylist(node, `/hls/${channel}/${quality}.m3u8`);
    for (const uri of uris.filter((each) => !seen.has(each))) {
      seen.add(uri);
      const segment = await (await node.get(`/hls/${channel}/${uri}`)).arrayBuffer();
      const starts = Buffer.from(segment)
        .toString('latin1')
        .match(/ subme=\d+ /g);
      if (starts) isCheap = starts.at(-1) === ' subme=1 ';
    }
    return isCheap;
  };
}

/** A machine that is too slow for the whole ladder gets its streams at half the pace. */
function paceOfWholeLadder() {
  return ladderCoresOfMachine() <= USABLE * availableParallelism() ? 1 : 1 / 2;
}

async function startLoad(cluster, qualities, pace) {
  const { nodes } = cluster;
  const channels = await evenChannels(cluster, STREAMS);
  for (const { name } of channels) {
    await cluster.admin('PUT', `/api/admin/channels/${name}/ladder`, { ladder: QUALITIES.join() });
  }
  const file = plannedSource(join(cluster.dir, 'film.mp4'), MBIT);
  await startStreams(channels, file, (channel) => nodes[channels.indexOf(channel)], pace);
  const [channel] = channels;
  await offers(nodes[0], channel.name, ['source', ...new Set(qualities)]);
  const watch = (rendition, n) =>
    startWatching(range(n).map((i) => ({ channel, rendition, node: nodes[i % nodes.length] })));
  const viewers = [];
  // Qualities that resume together can overload a small machine.
  for (const quality of qualities) viewers.push(...(await watch(quality, LOWER_VIEWERS)));
  viewers.push(...(await watch('source', SOURCE_VIEWERS)));
  return { channel, viewers };
}

/** A quality that catches up can make the worker drop others for a while. They then answer 404.
 * It also leaves the worker with the cheap preset, which the plan does not describe. */
function untilAllAreServed(viewers, isCheapened) {
  const isCalm = async () => {
    for (const viewer of viewers) viewer.failures = 0;
    await sleep(CALM_MS);
    return !(await isCheapened()) && viewers.every(({ failures }) => failures === 0);
  };
  return until('a worker that keeps up with the whole ladder', isCalm, RESTORE_MS_MAX);
}

/** Resolves with a site for plan_error.mjs. */
export function measureLadder(seconds, { hasBudget }) {
  const lines = `media.encode = on_demand\nmedia.encode_budget = ${hasBudget ? 'auto' : 'no'}`;
  const qualities = hasBudget ? SHARED_QUALITIES : QUALITIES;
  const pace = hasBudget ? 1 : paceOfWholeLadder();
  return withSite({ fronts: 0, partitions: PARTITIONS, linesOf: () => lines }, async (cluster) => {
    const [node] = cluster.nodes;
    const { channel, viewers } = await startLoad(cluster, qualities, pace);
    const isCheapened = hasBudget ? () => false : followPreset(node, channel.name, '160p');
    await untilAllAreServed(viewers, isCheapened);
    const { result } = await whileServed({ viewers, pace }, () =>
      cpuOfNodes(cluster, seconds / pace),
    );
    const master = await masterPlaylist(node, `/hls/${channel.name}/master.m3u8`);
    if (master.length <= new Set(qualities).size || (await isCheapened())) {
      throw new Error('the machine is too slow for the ladder');
    }
    const cpuOf = (part) => totalCpu(result, cluster.nodes, part);
    return {
      options: {
        nodes: LOG_NODES,
        partitions: PARTITIONS,
        streams: STREAMS,
        unwatched: 100 - 100 / STREAMS,
        viewers: viewers.length,
        lower: 100 - (100 * SOURCE_VIEWERS) / viewers.length,
        mbit: MBIT,
        chat: 0,
        'logged-in': 0,
        pages: 0,
      },
      flags: hasBudget ? [] : ['--no-budget'],
      // Only the workers' CPU time follows the pace.
      cpu: { ...(pace === 1 && { nodes: cpuOf('node') }), workers: cpuOf('workers') / pace },
    };
  });
}
