// Sends the same streams to three Weir nodes, then to nginx-rtmp, and measures the CPU time of the
// servers and their child processes. Weir's figure includes what the idle cluster uses.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { Cluster, freePorts, sleep, top, until } from '../../tests/e2e/lib/cluster.mjs';

const FPS = 30;
const SEGMENT_S = 2;
const WARM_SEGMENTS = 5; // before the measurement, so that buffers and caches have their size
const BYTES_PER_S = 2_500_000 / 8;
const run = promisify(execFile);
const sum = (all) => all.reduce((a, b) => a + b, 0);
const print = (name, value, unit, digits = 2) => console.log(`ingest.${name} ${value.toFixed(digits)} ${unit}`);

function readOptions() {
  try {
    const { values } = parseArgs({ options: { quick: { type: 'boolean' }, streams: { type: 'string' }, seconds: { type: 'string' } } });
    const streams = Number(values.streams ?? 20);
    const seconds = Number(values.seconds ?? (values.quick ? 10 : 30)); // whole intervals of thumbnails
    if (Number.isInteger(streams) && streams >= 1 && streams <= 200 && seconds >= 4 && seconds <= 600) return { streams, seconds };
  } catch (e) {
    console.error(e.message);
  }
  console.error('usage: ./dev bench ingest [--quick] [--streams 1..200 (20)] [--seconds 4..600 (30)]');
  process.exit(2);
}
const { streams, seconds } = readOptions();

/** 720p30 with sound, encoded once. */
async function makeClip() {
  const path = join(top, 'build/bench/ingest-720p30.flv');
  if (existsSync(path)) return path;
  mkdirSync(dirname(path), { recursive: true });
  await run('ffmpeg', ['-v', 'error', '-nostdin', '-y', '-f', 'lavfi', '-i', `testsrc2=size=1280x720:rate=${FPS}`,
    '-f', 'lavfi', '-i', 'sine=sample_rate=48000', '-t', '8', '-c:v', 'libx264', '-preset', 'veryfast', '-b:v', '2370k', '-maxrate', '2370k',
    '-bufsize', '1200k', '-g', String(FPS), '-sc_threshold', '0', '-pix_fmt', 'yuv420p', '-c:a', 'aac', '-b:a', '128k', '-f', 'flv', `${path}.new`]);
  renameSync(`${path}.new`, path);
  return path;
}

function start(program, args) {
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'inherit'] });
  const exited = once(child, 'exit');
  return { pid: child.pid, stop: (signal) => child.kill(signal) && exited };
}

const threadFiles = (pid, name) => readdirSync(`/proc/${pid}/task`).map((id) => readFileSync(`/proc/${pid}/task/${id}/${name}`, 'utf8'));
const children = (pid) => threadFiles(pid, 'children').join(' ').split(' ').filter(Boolean);
const descendants = (pid) => children(pid).flatMap((child) => [child, ...descendants(child)]);
const megabytes = (pid, field) => readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8').match(`\n${field}: +(\\d+)`)[1] * 1024 / 1e6;

/** From schedstat, because a worker uses only a few of the clock ticks that `stat` counts. */
function usage(pids) {
  const rows = pids.flatMap((pid) => threadFiles(pid, 'schedstat')).map((line) => line.split(' ').map(Number));
  return { ms: sum(rows.map((r) => r[0])) / 1e6, switches: sum(rows.map((r) => r[2])) };
}

/** For each group of processes: its usage per second. */
async function watch(groups, forSeconds) {
  const before = groups.map(usage);
  const began = performance.now();
  await sleep(forSeconds * 1000);
  const took = (performance.now() - began) / 1000;
  return groups.map(usage).map((u, i) => ({ ms: (u.ms - before[i].ms) / took, switches: (u.switches - before[i].switches) / took }));
}

/** The newest complete segment of a stream, and the files that a player needs for it. */
async function newestSegment(stream) {
  const text = String(await stream.read(stream.playlist));
  const names = text.match(/^[^#\s].*/gm);
  const init = text.match(/#EXT-X-MAP:URI="(.*?)"/)?.slice(1) ?? [];
  return { number: Number(text.match(/MEDIA-SEQUENCE:(\d+)/)[1]) + names.length, files: [...init, names.at(-1)] };
}

/** A server that drops media would look cheap. */
async function checkMedia(stream, first, last, dir) {
  const made = last.number - first.number;
  if (made < Math.floor(seconds / SEGMENT_S * 0.9)) throw new Error(`${stream.name}: only ${made} segments in ${seconds} s`);
  const file = join(dir, 'segment');
  writeFileSync(file, Buffer.concat(await Promise.all(last.files.map(stream.read))));
  const { stdout } = await run('ffprobe', ['-v', 'error', '-count_packets', '-show_entries', 'stream=codec_name,nb_read_packets', '-of', 'json', file]);
  for (const codec of ['h264', 'aac']) {
    const frames = JSON.parse(stdout).streams.find((s) => s.codec_name === codec)?.nb_read_packets ?? 0;
    if (frames < FPS * SEGMENT_S * 0.9) throw new Error(`${stream.name}: a segment has only ${frames} frames of ${codec}`);
  }
}

/** Runs `measure` while all streams are live. */
async function whileLive(all, clip, dir, measure) {
  const encoders = [];
  try {
    for (const { url } of all) {
      encoders.push(start('ffmpeg', ['-v', 'error', '-nostdin', '-re', '-stream_loop', '-1', '-i', clip, '-c', 'copy', '-f', 'flv', url]));
      await sleep(SEGMENT_S * 1000 / streams); // real streams do not finish their parts together
    }
    for (const stream of all) await until(`segments of ${stream.name}`, async () => (await newestSegment(stream)).number >= WARM_SEGMENTS);
    const first = await Promise.all(all.map(newestSegment));
    const result = await measure();
    const last = await Promise.all(all.map(newestSegment));
    for (const [i, stream] of all.entries()) await checkMedia(stream, first[i], last[i], dir);
    return result;
  } finally {
    await Promise.all(encoders.map((e) => e.stop('SIGKILL')));
  }
}

async function storedBytes(cluster) {
  const pages = await Promise.all(cluster.nodes.map(async (node) =>
    (await fetch(`${node.http}/metrics`, { headers: { 'X-Weir-Secret': cluster.secret } })).text()));
  return sum(pages.map((page) => Number(page.match(/^weir_store_put_bytes_total (\d+)/m)[1])));
}

async function measureNodes(cluster) {
  const nodes = cluster.nodes.map((node) => node.process.pid);
  const workers = nodes.flatMap(descendants);
  const before = await storedBytes(cluster);
  const [inNodes, inWorkers] = await watch([nodes, workers], seconds);
  const replicas = (await storedBytes(cluster) - before) / (streams * seconds * BYTES_PER_S);
  if (replicas < 1.7) throw new Error(`Weir stored each byte ${replicas.toFixed(1)} times instead of twice`);
  print('weir.nodes', inNodes.ms / streams, 'ms/s');
  print('weir.workers', inWorkers.ms / streams, 'ms/s');
  print('weir.context_switches', (inNodes.switches + inWorkers.switches) / streams, '1/s', 0);
  print('weir.worker_rss', Math.max(...workers.map((pid) => megabytes(pid, 'Rss'))), 'MB', 1);
  print('weir.worker_pss', Math.max(...workers.map((pid) => megabytes(pid, 'Pss'))), 'MB', 1);
  return (inNodes.ms + inWorkers.ms) / streams;
}

async function measureWeir(clip, dir) {
  const cluster = await Cluster.startPlain('media.rung_height = 0', dir);
  try {
    const all = [];
    for (let i = 0; i < streams; i++) {
      const { name, key } = await cluster.channel(`bench${i}`);
      const [ingest, edge] = [cluster.nodes[i % 3], cluster.nodes[(i + 1) % 3]];
      const read = async (file) => Buffer.from(await (await edge.get(`/hls/${name}/${file}`)).arrayBuffer());
      all.push({ name: `Weir's ${name}`, url: `${ingest.rtmp}/${key}`, playlist: 'source.m3u8', read });
    }
    const [idle] = await watch([cluster.nodes.map((node) => node.process.pid)], 2);
    print('weir.idle_cluster', idle.ms, 'ms/s');
    return await whileLive(all, clip, dir, () => measureNodes(cluster));
  } finally {
    await cluster.stop();
  }
}

async function measureNginx(clip, dir) {
  const [port] = await freePorts(1);
  const modules = (await run('nginx', ['-V'])).stderr.match(/--modules-path=(\S+)/)[1];
  writeFileSync(join(dir, 'nginx.conf'), `load_module ${modules}/ngx_rtmp_module.so;
    ${process.getuid() === 0 ? 'user root;' : ''} daemon off; worker_processes 1; pid ${dir}/pid; error_log ${dir}/error.log error;
    events { worker_connections 1024; }
    rtmp { server { listen 127.0.0.1:${port}; access_log off; application live {
      live on; hls on; hls_path ${dir}/hls; hls_fragment ${SEGMENT_S}s; hls_playlist_length 12s; } } }`);
  const nginx = start('nginx', ['-p', dir, '-c', join(dir, 'nginx.conf'), '-e', join(dir, 'error.log')]);
  try {
    await until('nginx', () => children(nginx.pid).length > 0);
    const read = (file) => readFileSync(join(dir, 'hls', file));
    const all = Array.from({ length: streams }, (_, i) =>
      ({ name: `nginx's bench${i}`, url: `rtmp://127.0.0.1:${port}/live/bench${i}`, playlist: `bench${i}.m3u8`, read }));
    const [used] = await whileLive(all, clip, dir, () => watch([[nginx.pid, ...descendants(nginx.pid)]], seconds));
    print('nginx.context_switches', used.switches / streams, '1/s', 0);
    return used.ms / streams;
  } finally {
    await nginx.stop('SIGTERM');
  }
}

const clip = await makeClip();
const dir = mkdtempSync(join(tmpdir(), 'weir-bench-ingest-'));
try {
  const weir = await measureWeir(clip, dir);
  const nginx = await measureNginx(clip, dir);
  print('weir.cpu_per_stream', weir, 'ms/s');
  print('nginx.cpu_per_stream', nginx, 'ms/s');
  print('ratio', weir / nginx, 'x');
} finally {
  rmSync(dir, { recursive: true, force: true });
}
