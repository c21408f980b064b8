// Qualities on demand: what they cost without viewers, and how long their first viewer waits.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { masterPlaylist, mediaPlaylist } from '../../tests/e2e/lib/hls.mjs';
import { offers, workerOf } from '../../tests/e2e/lib/media.mjs';
import { total } from '../../tests/e2e/lib/metrics.mjs';
import { film, percentile, print, range, sendFilm, sum, withCluster } from '../lib/run.mjs';
import { cpuOfNodes, totalCpu } from '../scale/site.mjs';

const SEGMENT_MS = 2000;
const WARM_UP_MS = 4 * SEGMENT_MS; // a young stream has less to encode at a quality's start
const LOW = ['480p', '360p', '160p'];
const USUAL = { suffix: '', film: ['1280x720', 30, '3000k'], qualities: LOW, streams: 9 };
const LARGE = {
  suffix: '.1080p60',
  film: ['1920x1080', 60, '6000k'],
  qualities: ['720p60', '720p', ...LOW],
  streams: 10,
  mayOverload: true, // a quality that the machine drops then shows as Infinity
};

const playlistOf = (node, name, quality) => mediaPlaylist(node, `/hls/${name}/${quality}.m3u8`);
const cpuOf = async (cluster, seconds) => totalCpu(await cpuOfNodes(cluster, seconds));
const rests = async (cluster) => (await total(cluster, 'weir_transcode_encoded_qualities')) === 0;

async function startStreams(cluster, file, count) {
  const streams = [];
  for (const i of range(count)) {
    const { name, key } = await cluster.channel(`river${i}`);
    const node = cluster.nodes[i % cluster.nodes.length];
    streams.push({ name, node, encoder: sendFilm(file, `${node.rtmp}/${key}`) });
    await sleep(SEGMENT_MS / count);
  }
  await sleep(WARM_UP_MS);
  return streams;
}

/** In ms per second, of the nodes and their workers. */
async function cpuWithStreams(cluster, streams, seconds) {
  const sources = () => Promise.all(streams.map((s) => playlistOf(s.node, s.name, 'source')));
  const segments = async () => sum(await sources(), (list) => list.last) / streams.length;
  const before = await segments();
  const cpu = await cpuOf(cluster, seconds);
  const madeMs = ((await segments()) - before) * SEGMENT_MS;
  assert.ok(madeMs > 1000 * seconds - SEGMENT_MS, 'the streams fell behind');
  return cpu;
}

/** Until a viewer has the playlist, the init segment and the newest part: `first`. And until the
 * playlist has reached the segment that the source had open at the request: `live`. */
async function coldStart(node, name, quality) {
  const { last: wanted } = await playlistOf(node, name, 'source');
  const started = performance.now();
  const { text, last } = await playlistOf(node, name, quality);
  for (const tag of [/#EXT-X-MAP:URI="(.*?)"/g, /#EXT-X-PART:.*URI="(.*?)"/g]) {
    const [, uri] = [...text.matchAll(tag)].at(-1);
    assert.ok(uri.includes(`${quality}/`), `${uri} is not of ${quality}`);
    await (await node.get(`/hls/${name}/${uri}`)).arrayBuffer();
  }
  const first = performance.now() - started;
  const isLive = async () =>
    last >= wanted || (await playlistOf(node, name, quality)).last >= wanted;
  await until(`${quality} at the live edge`, isLive, 30_000, 20);
  const live = performance.now() - started;
  // A dropped quality is fast, but has only key frames.
  const listed = await masterPlaylist(node, `/hls/${name}/master.m3u8`);
  assert.ok(listed.includes(`${quality}.m3u8`), `${quality} was dropped; choose another one`);
  return { quality, first, live };
}

/** Each stream serves one request and then ends, so that one quality is encoded at a time. */
async function measureCold(cluster, streams, { qualities, suffix, mayOverload }) {
  const starts = [];
  for (const [i, { name, encoder }] of streams.entries()) {
    const worker = workerOf(cluster, name).node;
    const other = cluster.nodes.find((node) => node !== worker);
    await until('no encoded quality', () => rests(cluster));
    await sleep(Math.random() * SEGMENT_MS);
    const quality = qualities[i % qualities.length];
    const dropped = (error) => {
      if (!mayOverload || !error.message.includes('choose another one')) throw error;
      return { quality, first: Infinity, live: Infinity };
    };
    starts.push(await coldStart(other, name, quality).catch(dropped));
    encoder.kill();
  }
  const printTimes = (line, times) => {
    print(line, percentile(times, 50), 'ms');
    print(`${line}.worst`, Math.max(...times), 'ms');
  };
  const line = `gains.cold_quality_ms${suffix}`;
  const timesOf = (some, what) => some.map((start) => start[what]);
  printTimes(line, timesOf(starts, 'first'));
  printTimes(`${line}.live_edge`, timesOf(starts, 'live'));
  for (const quality of qualities) {
    const own = starts.filter((start) => start.quality === quality);
    printTimes(`${line}.${quality}`, timesOf(own, 'first'));
  }
}

/** Both clusters run at once, so that they meet the same noise. Their idle time is subtracted. */
async function compare(clusters, source, seconds) {
  const each = (run) => Promise.all(clusters.map(run));
  const [, withLadder] = clusters;
  const file = film(join(withLadder.dir, 'film.mp4'), ...source.film);
  const idle = await each((cluster) => cpuOf(cluster, seconds / 4));
  const streams = await each((cluster) => startStreams(cluster, file, source.streams));
  const variants = ['source', ...source.qualities, 'audio'];
  for (const { node, name } of streams[1]) await offers(node, name, variants);
  const busy = await each((cluster, i) => cpuWithStreams(cluster, streams[i], seconds));
  const [bare, ladder] = busy.map((cpu, i) => (cpu - idle[i]) / source.streams);
  print(`gains.unwatched${source.suffix}.without_ladder`, bare, 'ms/s', 2);
  print(`gains.unwatched${source.suffix}.with_ladder`, ladder, 'ms/s', 2);
  print(`gains.unwatched_ratio${source.suffix}`, ladder / bare, 'x', 2);
  for (const { encoder } of streams[0]) encoder.kill();
  await measureCold(withLadder, streams[1], source);
}

export async function measure({ quick, programs }) {
  const prepare = (node) => Object.assign(node, { program: programs.current });
  const withSide = (ladder, run) =>
    withCluster(`media.ladder = ${ladder}\nmedia.encode = on_demand`, run, 3, { prepare });
  for (const source of quick ? [USUAL] : [USUAL, LARGE]) {
    await withSide('none', (bare) =>
      withSide('all', (ladder) => compare([bare, ladder], source, quick ? 12 : 60)),
    );
  }
}
