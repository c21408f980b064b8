// Two streams of 1080p60 with a ladder on demand. Every quality of the first one has viewers, and
// the second one has none.
import { join } from 'node:path';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { masterPlaylist } from '../../tests/e2e/lib/hls.mjs';
import { offers } from '../../tests/e2e/lib/media.mjs';
import { film, range } from '../lib/run.mjs';
import { startStreams, startWatching, whileServed } from './load.mjs';
import { cpuOfNodes, evenChannels, LOG_NODES, totalCpu, withSite } from './site.mjs';

const QUALITIES = ['720p', '480p', '360p', '160p', 'audio']; // the ladder that the plan assumes
const STREAMS = 2;
const PARTITIONS = 8;
const MBIT = 3;
const SOURCE_VIEWERS = 40;
const LOWER_VIEWERS = 4; // of each quality
const CALM_MS = 5000;
const RESTORE_MS_MAX = 180_000;

async function startLoad(cluster) {
  const { nodes } = cluster;
  const channels = await evenChannels(cluster, STREAMS);
  for (const { name } of channels) {
    await cluster.admin('PUT', `/api/admin/channels/${name}/ladder`, { ladder: QUALITIES.join() });
  }
  const file = film(join(cluster.dir, 'film.mp4'), '1920x1080', 60, `${MBIT}M`);
  await startStreams(channels, file, (channel) => nodes[channels.indexOf(channel)]);
  const [channel] = channels;
  await offers(nodes[0], channel.name, ['source', ...QUALITIES]);
  const watch = (rendition, n) =>
    startWatching(range(n).map((i) => ({ channel, rendition, node: nodes[i % nodes.length] })));
  const viewers = [];
  // Qualities that resume together can overload a small machine.
  for (const quality of QUALITIES) viewers.push(...(await watch(quality, LOWER_VIEWERS)));
  viewers.push(...(await watch('source', SOURCE_VIEWERS)));
  return { channel, viewers };
}

/** A quality that catches up can make the worker drop others for a while. They then answer 404. */
function untilAllAreServed(viewers) {
  const isCalm = async () => {
    for (const viewer of viewers) viewer.failures = 0;
    await sleep(CALM_MS);
    return viewers.every(({ failures }) => failures === 0);
  };
  return until('a worker that keeps up with the whole ladder', isCalm, RESTORE_MS_MAX);
}

/** Resolves with a site for plan_error.mjs. */
export function measureLadder(seconds) {
  const site = { fronts: 0, partitions: PARTITIONS, linesOf: () => 'media.encode = on_demand' };
  return withSite(site, async (cluster) => {
    const { channel, viewers } = await startLoad(cluster);
    await untilAllAreServed(viewers);
    const { result } = await whileServed({ viewers }, () => cpuOfNodes(cluster, seconds));
    const master = await masterPlaylist(cluster.nodes[0], `/hls/${channel.name}/master.m3u8`);
    if (master.length <= QUALITIES.length) {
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
      cpu: { nodes: cpuOf('node'), workers: cpuOf('workers') },
    };
  });
}
