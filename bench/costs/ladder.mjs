// The costs of lower qualities, at the homes and in the worker.
import { join } from 'node:path';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { liveReady, masterPlaylist } from '../../tests/e2e/lib/hls.mjs';
import { offers, workerOf } from '../../tests/e2e/lib/media.mjs';
import { cpuSeconds, plannedSource, sendFilm, stops, withCluster } from '../lib/run.mjs';
import { followPreset } from '../scale/ladder.mjs';
import { startStreams, startWatching } from '../scale/load.mjs';
import { evenChannels } from '../scale/site.mjs';
import { growth, homesOf, meter, PARTITIONS, printCost } from './meter.mjs';

const TINY = ['72p', '36p'];
const WHOLE = ['720p', '480p', '360p', '160p'];
const SHARED = ['360p', '160p']; // of a small audience
const MBIT = 3; // the plan's default
const PACES = [1, 1 / 2, 1 / 4];
const WARM_UP_MS = 2000;
const FILM_MS = 8000;

/** The figures with `count` streams that have these qualities. The streams then end. */
async function withLadder(cluster, { prefix, count, send }, names) {
  const [home] = homesOf(cluster);
  const channels = await evenChannels(cluster, count, prefix);
  const ladder = names.join();
  for (const { name } of channels) {
    await cluster.admin('PUT', `/api/admin/channels/${name}/ladder`, { ladder }, home);
  }
  const earlier = stops.length;
  await send(channels, home);
  await offers(home, channels[0].name, ['source', ...names]);
  const figures = await meter(cluster);
  const master = await masterPlaylist(home, `/hls/${channels[0].name}/master.m3u8`);
  if (master.length <= names.length) throw new Error('the machine is too slow for the ladder');
  await Promise.all(stops.splice(earlier).map((stop) => stop()));
  return figures;
}

export async function measureLadder(cluster, idle, films) {
  const small = {
    count: PARTITIONS,
    send: (channels, home) => startStreams(channels, films.small, () => home),
  };
  const bare = await withLadder(cluster, { ...small, prefix: 'bare' }, []);
  const more = await withLadder(cluster, { ...small, prefix: 'more' }, TINY);
  const share = growth(bare, more, TINY.length).homes / growth(idle, bare, 1).homes;
  printCost('lower_quality', share, 'x', 2);
}

/** Of a worker with these qualities, per second of video. Undefined: it does not keep up. */
async function workerCores(cluster, { file, pace }, qualities, { hasViewers = false } = {}) {
  const [node] = cluster.nodes;
  const channel = await cluster.channel(`river${qualities.length}_${1 / pace}`);
  const { name, key } = channel;
  await cluster.admin('PUT', `/api/admin/channels/${name}/ladder`, { ladder: qualities.join() });
  const earlier = stops.length;
  sendFilm(file, `${node.rtmp}/${key}`, pace);
  await until('the stream', () => liveReady(node, name));
  if (hasViewers) await startWatching(qualities.map((rendition) => ({ channel, node, rendition })));
  await sleep(WARM_UP_MS);
  const isCheap = followPreset(node, name, qualities.at(-1));
  await isCheap();

  const { pid } = workerOf(cluster, name);
  const before = cpuSeconds(pid); // it includes threads that end, as after a quality's start
  await sleep(FILM_MS / pace);
  const cores = (1000 * (cpuSeconds(pid) - before)) / FILM_MS;

  const master = await masterPlaylist(node, `/hls/${name}/master.m3u8`);
  const keepsUp = master.length > qualities.length && (hasViewers || !(await isCheap()));
  await Promise.all(stops.splice(earlier).map((stop) => stop()));
  return keepsUp ? cores : undefined;
}

/** Pauses between frames cost CPU time, so only a machine that is too slow gets a slower source. */
async function fastestSource(cluster) {
  const file = plannedSource(join(cluster.dir, 'source.mp4'), MBIT);
  for (const pace of PACES) {
    const whole = await workerCores(cluster, { file, pace }, WHOLE);
    if (whole !== undefined) return { file, pace, whole };
  }
  throw new Error('the machine is too slow for the ladder');
}

export function measureWorker() {
  const measureAll = async (always, onDemand) => {
    const source = await fastestSource(always);
    const least = await workerCores(always, source, WHOLE.slice(-1));
    const shared = await workerCores(onDemand, source, SHARED, { hasViewers: true });
    if (!least || !shared) throw new Error('the machine is too busy for a worker');
    printCost('ladder_cores', source.whole, 'cores', 3);
    printCost('ladder_decoding', Math.min(1, least / source.whole), 'x', 2);
    printCost('ladder_shared', (shared - least) / source.whole, 'x', 2);
  };
  const withNode = (config, run) => withCluster(config, run, 1);
  return withNode('media.encode = always', (always) =>
    withNode('media.encode = on_demand\nmedia.encode_budget = auto', (onDemand) =>
      measureAll(always, onDemand),
    ),
  );
}
