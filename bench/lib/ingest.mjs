// Streams that are only passed through, to three Weir nodes or to nginx-rtmp with HLS.
import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { Cluster, freePorts, sleep, top, until } from '../../tests/e2e/lib/cluster.mjs';
import { start, stops, sum, words } from './run.mjs';

const FPS = 30;
const SEGMENT_S = 2;
const WARM_SEGMENTS = 5; // before the measurement, so that buffers and caches have their size
const START_GAP_MS_MAX = 500;
const SOUND_KBPS = 128;
const PART_MS = process.env.BENCH_PART_MS ?? 500;
const run = promisify(execFile);

/** 720p30 with sound, encoded once. */
export async function makeClip(videoKbps = 2370) {
  const path = join(top, `build/bench/ingest-720p30-${videoKbps}.flv`);
  if (!fs.existsSync(path)) {
    fs.mkdirSync(dirname(path), { recursive: true });
    const args = words(`-v error -nostdin -y -f lavfi -i testsrc2=size=1280x720:rate=${FPS}
      -f lavfi -i sine=sample_rate=48000 -t 8 -c:v libx264 -preset veryfast -b:v ${videoKbps}k
      -maxrate ${videoKbps}k -bufsize 1200k -g ${FPS} -sc_threshold 0 -pix_fmt yuv420p
      -c:a aac -b:a ${SOUND_KBPS}k -f flv`);
    await run('ffmpeg', [...args, `${path}.new`]);
    fs.renameSync(`${path}.new`, path);
  }
  return { path, bytesPerSecond: ((videoKbps + SOUND_KBPS) * 1000) / 8 };
}

/** Runs `measure(folder)`, then ends all that was started. */
export async function inFolder(measure) {
  const dir = fs.mkdtempSync(join(tmpdir(), 'weir-bench-ingest-'));
  try {
    return await measure(dir);
  } finally {
    for (const stop of stops.splice(0).reverse()) await stop();
    fs.rmSync(dir, { recursive: true, force: true });
  }
}

function threadFiles(pid, name) {
  const read = (thread) => fs.readFileSync(`/proc/${pid}/task/${thread}/${name}`, 'utf8');
  return fs.readdirSync(`/proc/${pid}/task`).map(read);
}

export function descendants(pid) {
  const children = threadFiles(pid, 'children').join(' ').split(' ').filter(Boolean);
  return children.flatMap((child) => [child, ...descendants(child)]);
}

/** From schedstat, because a worker uses only a few of the clock ticks that `stat` counts. */
function usage(pids) {
  const rows = pids.flatMap((pid) => threadFiles(pid, 'schedstat')).map(words);
  return { ms: sum(rows, (r) => Number(r[0])) / 1e6, switches: sum(rows, (r) => Number(r[2])) };
}

/** For each group of processes: its usage per second. */
export async function watch(groups, seconds) {
  const before = groups.map(usage);
  const began = performance.now();
  await sleep(seconds * 1000);
  const took = (performance.now() - began) / 1000;
  return groups.map(usage).map((after, i) => ({
    ms: (after.ms - before[i].ms) / took,
    switches: (after.switches - before[i].switches) / took,
  }));
}

export function megabytes(pid, field) {
  const text = fs.readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  return (text.match(`\n${field}: +(\\d+)`)[1] * 1024) / 1e6;
}

export async function storedBy(cluster, node) {
  const headers = { 'X-Weir-Secret': cluster.secret };
  const page = await (await fetch(`${node.http}/metrics`, { headers })).text();
  return Number(page.match(/^weir_store_put_bytes_total (\d+)/m)[1]);
}

/** `settings` are those of each node, such as `program` and `env`. */
export async function startWeir(dir, settings = {}) {
  const config = `media.rung_height = 0\nmedia.part_ms = ${PART_MS}`;
  const prepare = (node) => Object.assign(node, settings);
  const cluster = await Cluster.startPlain(config, dir, 3, { prepare });
  stops.push(() => cluster.stop());
  async function newStream(i) {
    const { name, key } = await cluster.channel(`bench${i}`);
    const [ingest, edge] = [cluster.nodes[i % 3], cluster.nodes[(i + 1) % 3]];
    const read = async (file) =>
      Buffer.from(await (await edge.get(`/hls/${name}/${file}`)).arrayBuffer());
    return { name: `Weir's ${name}`, url: `${ingest.rtmp}/${key}`, playlist: 'source.m3u8', read };
  }
  const storedBytes = () => Promise.all(cluster.nodes.map((node) => storedBy(cluster, node)));
  const pids = cluster.nodes.map((node) => node.process.pid);
  return { name: 'weir', dir, pids, streams: [], newStream, storedBytes };
}

export async function startNginx(dir) {
  const [port] = await freePorts(1);
  const modules = (await run('nginx', ['-V'])).stderr.match(/--modules-path=(\S+)/)[1];
  const config = `load_module ${modules}/ngx_rtmp_module.so;
    ${process.getuid() === 0 ? 'user root;' : ''}
    daemon off; worker_processes 1; pid ${dir}/pid; error_log ${dir}/error.log error;
    events { worker_connections 1024; }
    rtmp { server { listen 127.0.0.1:${port}; access_log off; application live {
      live on; hls on; hls_path ${dir}/hls; hls_fragment ${SEGMENT_S}s; hls_playlist_length 12s;
    } } }`;
  fs.writeFileSync(join(dir, 'nginx.conf'), config);
  const { pid } = start('nginx', ['-p', dir, '-c', `${dir}/nginx.conf`, '-e', `${dir}/error.log`]);
  await until('nginx', () => descendants(pid).length > 0);
  const newStream = (i) => ({
    name: `nginx's bench${i}`,
    url: `rtmp://127.0.0.1:${port}/live/bench${i}`,
    playlist: `bench${i}.m3u8`,
    read: (file) => fs.readFileSync(join(dir, 'hls', file)),
  });
  return { name: 'nginx', dir, pids: [pid], streams: [], newStream };
}

/** The newest complete segment of a stream, and the files that a player needs for it. */
async function newestSegment(stream) {
  const text = String(await stream.read(stream.playlist));
  const names = text.match(/^[^#\s].*/gm);
  const init = text.match(/#EXT-X-MAP:URI="(.*?)"/)?.slice(1) ?? [];
  const number = Number(text.match(/MEDIA-SEQUENCE:(\d+)/)[1]) + names.length;
  return { number, files: [...init, names.at(-1)] };
}

/** Starts encoders until the server has `total` streams, and waits until they are warm. */
export async function addStreams(server, total, clip) {
  const added = [];
  for (let i = server.streams.length; i < total; i++) added.push(await server.newStream(i));
  for (const stream of added) {
    const input = [...words('-v error -nostdin -re -stream_loop -1 -i'), clip.path];
    start('ffmpeg', [...input, ...words('-c copy -f flv'), stream.url], { killSignal: 'SIGKILL' });
    server.streams.push({ ...stream, clip });
    // Real streams do not send their frames or finish their parts together.
    await sleep(Math.random() * START_GAP_MS_MAX);
  }
  for (const stream of added) {
    const isWarm = async () => (await newestSegment(stream)).number >= WARM_SEGMENTS;
    await until(`segments of ${stream.name}`, isWarm);
  }
}

async function checkFrames(stream, file) {
  const { files } = await newestSegment(stream);
  fs.writeFileSync(file, Buffer.concat(await Promise.all(files.map(stream.read))));
  const args = '-v error -count_packets -show_entries stream=codec_name,nb_read_packets -of json';
  const { streams } = JSON.parse((await run('ffprobe', [...words(args), file])).stdout);
  for (const codec of ['h264', 'aac']) {
    const frames = streams.find((s) => s.codec_name === codec)?.nb_read_packets ?? 0;
    if (frames < FPS * SEGMENT_S * 0.9) {
      throw new Error(`${stream.name}: a segment has only ${frames} frames of ${codec}`);
    }
  }
}

/** Fails unless the newest segment of each stream has its frames. */
export async function checkMedia({ name, dir, streams }) {
  for (const stream of streams) await checkFrames(stream, join(dir, `${name}.segment`));
}

async function progressOf(server) {
  const segments = await Promise.all(server.streams.map(newestSegment));
  return { segments, stored: sum((await server.storedBytes?.()) ?? [], Number) };
}

/** A server that drops media would look cheap. */
async function checkProgress(server, first, seconds) {
  const last = await progressOf(server);
  const sent = seconds * sum(server.streams, (stream) => stream.clip.bytesPerSecond);
  const replicas = (last.stored - first.stored) / sent;
  if (server.storedBytes && replicas < 1.7) {
    throw new Error(`Weir stored each byte ${replicas.toFixed(1)} times instead of twice`);
  }
  for (const [i, stream] of server.streams.entries()) {
    const made = last.segments[i].number - first.segments[i].number;
    if (made < Math.floor((seconds / SEGMENT_S) * 0.9)) {
      throw new Error(`${stream.name}: only ${made} segments in ${seconds} s`);
    }
  }
}

/** For each server: the usage per second of its `own` processes and their `children`; both `ms`. */
export async function measureServers(servers, seconds) {
  const first = await Promise.all(servers.map(progressOf));
  const used = await Promise.all(
    servers.map(({ pids }) => watch([pids, pids.flatMap(descendants)], seconds)),
  );
  await Promise.all(servers.map((server, i) => checkProgress(server, first[i], seconds)));
  return used.map(([own, children]) => ({ own, children, ms: own.ms + children.ms }));
}
