// One stream with all its qualities, which either Weir or the encoder makes.
import { execFileSync } from 'node:child_process';
import { stops, words } from '../../bench/lib/run.mjs';
import { cpuOfNodes, totalCpu } from '../../bench/scale/site.mjs';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { liveReady } from '../../tests/e2e/lib/hls.mjs';
import { makeFilm, sendFilm } from '../../tests/e2e/lib/multitrack/encoder.mjs';
import { segmentsOf, variantsOf } from './playlists.mjs';
import { type Node, type Site, startStreams } from './site.mjs';
import type { Source } from './source.mjs';

const IDLE_SECONDS = 2;
const WARM_UP_MS = 1000;
const SEGMENT_FRAMES_MIN = 59; // 2 s at 30 fps
const COUNT_FRAMES = words(`-v error -select_streams v -count_frames
  -show_entries stream=nb_read_frames -of csv=p=0 -`);

const countQualities = (source: Source) => 1 + source.connectionsKbit.length;

const coresOf = async (site: Site, seconds: number) =>
  totalCpu(await cpuOfNodes(site, seconds)) / 1000;

/** A stream that lacks a quality would look cheap. */
async function expectAllQualities(node: Node, source: Source, channel: string): Promise<void> {
  const get = async (uri: string) =>
    Buffer.from(await (await node.get(`/hls/${channel}/${uri}`)).arrayBuffer());
  const variants = variantsOf(String(await get('master.m3u8')));
  if (variants.length < countQualities(source))
    throw new Error(`${channel} has ${variants.length} qualities`);
  for (const variant of variants) {
    const newest = segmentsOf(String(await get(variant.uri))).at(-2);
    if (!newest?.uri) throw new Error(`${variant.uri} has no segment`);
    const input = Buffer.concat([await get(newest.init), await get(newest.uri)]);
    const frames = parseInt(String(execFileSync('ffprobe', COUNT_FRAMES, { input })));
    if (!(frames >= SEGMENT_FRAMES_MIN)) throw new Error(`${variant.uri} has ${frames} frames`);
  }
}

/** The cores that the node and its worker need for the stream of `start`, less those when idle. */
async function addedCores(
  site: Site,
  source: Source,
  seconds: number,
  start: () => Promise<string>,
) {
  await sleep(WARM_UP_MS);
  const idle = await coresOf(site, IDLE_SECONDS);
  const channel = await start();
  await sleep(WARM_UP_MS);
  const busy = await coresOf(site, seconds);
  await expectAllQualities(site.nodes[0], source, channel);
  return busy - idle;
}

export function ownLadderCores(site: Site, source: Source, seconds: number): Promise<number> {
  return addedCores(
    site,
    source,
    seconds,
    async () => (await startStreams(site, source.film, 1))[0],
  );
}

export async function multitrackCores(
  site: Site,
  source: Source,
  seconds: number,
): Promise<number> {
  const [node] = site.nodes;
  const { name, key } = await site.channel('tracks');
  const { width, height, fps, mbit } = source;
  const limits = `tracks=${countQualities(source)}&bitrate_kbps=${2000 * mbit}`;
  const query = `width=${width}&height=${height}&fps=${fps}&${limits}`;
  const { configuration } = await site.admin('GET', `/api/channels/${name}/multitrack?${query}`);
  const film = await makeFilm(configuration);
  return addedCores(site, source, seconds, async () => {
    const sender = sendFilm(film, node.rtmp, key);
    stops.push(() => sender.stop());
    await until('the stream with tracks', () => liveReady(node, name));
    return name;
  });
}
