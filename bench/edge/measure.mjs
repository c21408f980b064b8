// Measures the servers' CPU time while 64 connections request one object again and again. Runs
// alternate between Weir and nginx, because a machine's speed changes. The ratio is the median of the pairs.
import { execFile, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Cluster, freePorts, sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { cpuMs, percentile, print, words } from '../lib/run.mjs';

const seconds = Number(process.argv[2] ?? 3);
if (!(seconds >= 1 && seconds <= 600)) {
  console.error(
    'usage: ./dev bench edge [SECONDS [http|https|http2 [playlist|part|segment]]], 1 to 600 for each of 3 rounds (3)',
  );
  process.exit(2);
}
const ROUNDS = 3;
const IDLE_MS = 2000;
const H2LOAD_REQUESTS = 4000;
const run = promisify(execFile);
const cpuUs = (pid) => 1000 * cpuMs(pid);

/** What a process does anyway, in microseconds per millisecond. */
async function idleUs(server) {
  const from = cpuUs(server.pid);
  await sleep(IDLE_MS);
  return (cpuUs(server.pid) - from) / IDLE_MS;
}

/** CPU time per request in one run of the client. */
async function cost(server, url, protocol) {
  const from = cpuUs(server.pid);
  const began = Date.now();
  const requests = await protocol.load(url);
  const took = Date.now() - began;
  return (cpuUs(server.pid) - from - server.idle * took) / requests;
}

/** Both clients are pinned to one core. */
async function wrk(url) {
  const { stdout } = await run('taskset', ['-c', '1', 'wrk', '-t1', '-c64', `-d${seconds}s`, url]);
  if (/Non-2xx/.test(stdout)) throw new Error(`${url}: ${stdout}`);
  return Number(stdout.match(/(\d+) requests in/)[1]);
}

/** HTTP/2. All runs are alike, so both servers have the same number of handshakes per request. */
async function h2load(url) {
  const n = H2LOAD_REQUESTS;
  const { stdout } = await run('taskset', [
    '-c',
    '1',
    'h2load',
    '-n',
    String(n),
    '-c',
    '64',
    '-m',
    '1',
    url,
  ]);
  if (!stdout.includes(` ${n} succeeded`)) throw new Error(`${url}: ${stdout}`);
  return n;
}

/** The servers must agree on the version of TLS, the cipher and the key exchange. */
async function expectSameTls(servers) {
  const chosen = [];
  for (const { base } of servers) {
    const { stdout } = await run('h2load', ['-n', '1', base.https]);
    chosen.push(stdout.match(/^(TLS Protocol|Cipher|Server Temp Key): .*/gm).join(', '));
  }
  if (new Set(chosen).size > 1) throw new Error(`the servers differ: ${chosen.join('; ')}`);
  console.error(chosen[0]);
}

/** With the same certificate. */
async function startNginx(dir, certificate) {
  const [http, https] = await freePorts(2);
  writeFileSync(
    join(dir, 'nginx.conf'),
    `
    ${process.getuid() === 0 ? 'user root;' : ''} daemon off; worker_processes 1; pid ${dir}/pid; error_log ${dir}/error.log error;
    events { worker_connections 1024; }
    http { access_log off; sendfile on; tcp_nopush on; keepalive_requests 100000000; ssl_protocols TLSv1.2 TLSv1.3;
      server { listen 127.0.0.1:${http}; listen 127.0.0.1:${https} ssl http2; root ${dir}/www;
        ssl_certificate ${certificate}.pem; ssl_certificate_key ${certificate}.key; } }`,
  );
  const child = spawn(
    'nginx',
    ['-p', dir, '-c', join(dir, 'nginx.conf'), '-e', join(dir, 'error.log')],
    { stdio: 'inherit' },
  );
  const worker = await until('nginx', async () =>
    readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim(),
  );
  return {
    pid: Number(worker),
    base: { http: `http://127.0.0.1:${http}`, https: `https://127.0.0.1:${https}` },
    stop: () => child.kill('SIGTERM'),
  };
}

const PLAYLIST = '/hls/bench/source.m3u8';
const ENCODER = words(`-hide_banner -loglevel error -nostdin
  -re -f lavfi -i testsrc2=size=640x360:rate=30 -re -f lavfi -i sine=sample_rate=48000
  -c:v libx264 -preset ultrafast -tune zerolatency -b:v 800k -g 30 -pix_fmt yuv420p
  -c:a aac -b:a 64k -f flv`);
const PROTOCOLS = [
  { name: 'http', port: 'http', load: wrk },
  { name: 'https', port: 'https', load: wrk },
  { name: 'http2', port: 'https', load: h2load },
];
const dir = mkdtempSync(join(tmpdir(), 'weir-bench-edge-'));
const started = [];

/** One node with a live stream. */
async function startWeir(name, program) {
  const options = { https: true, prepare: (node) => Object.assign(node, { program }) };
  const config = 'limits.request_ms_per_address = 0';
  const cluster = await Cluster.startPlain(config, mkdtempSync(join(dir, name)), 1, options);
  started.push(cluster);
  const [node] = cluster.nodes;
  const { key } = await cluster.channel('bench');
  const stream = spawn('ffmpeg', [...ENCODER, `${node.rtmp}/${key}`], { stdio: 'inherit' });
  started.push({ stop: () => stream.kill('SIGKILL') });
  const text = await until('parts', async () => {
    const answer = await (await node.get(PLAYLIST)).text();
    return (answer.match(/#EXTINF/g) ?? []).length >= 6 && answer;
  });
  const recent = (kind) =>
    `/hls/bench/${text.match(new RegExp(`[^\\s"]*${kind}-[0-9.]*m4s`, 'g')).at(-2)}`;
  const paths = { playlist: PLAYLIST, part: recent('part'), segment: recent('seg') };
  return { name, node, paths, pid: node.process.pid, base: { http: node.http, https: node.https } };
}

/** nginx with copies of the node's objects. */
async function startMirror({ node, paths }) {
  mkdirSync(join(dir, 'www'));
  for (const [what, path] of Object.entries(paths)) {
    writeFileSync(join(dir, 'www', what), Buffer.from(await (await node.get(path)).arrayBuffer()));
  }
  const nginx = await startNginx(dir, join(node.dir, 'data/https/self-signed'));
  started.push(nginx);
  const files = Object.fromEntries(Object.keys(paths).map((what) => [what, `/${what}`]));
  return { ...nginx, name: 'nginx', paths: files };
}

/** Both streams start together, so that their playlists are equally long. */
async function startServers(other) {
  if (other === undefined) {
    const weir = await startWeir('weir');
    return [weir, await startMirror(weir)];
  }
  const both = [startWeir('weir'), startWeir('other', other)];
  await Promise.allSettled(both); // after a failure, the other one must be stopped too
  return Promise.all(both);
}

async function compare(servers, protocol, what) {
  const costs = servers.map(() => []);
  const end = Date.now() + 2 * ROUNDS * seconds * 1000;
  while (Date.now() < end) {
    for (const [i, server] of servers.entries()) {
      costs[i].push(await cost(server, server.base[protocol.port] + server.paths[what], protocol));
    }
  }
  const line = `edge.${protocol.name}.${what}`;
  servers.forEach(({ name }, i) => print(`${line}.${name}`, percentile(costs[i], 50), 'us', 1));
  const ratios = costs[0].map((us, i) => us / costs[1][i]);
  print(`${line}.ratio`, percentile(ratios, 50), 'x', 2);
}

const isChosen = (name, argument) => argument === undefined || name === argument;
try {
  const servers = await startServers(process.env.WEIR_OTHER);
  await expectSameTls(servers);
  for (const server of servers) {
    // The clients have the other core.
    await run('taskset', ['-a', '-p', '-c', '0', String(server.pid)]);
    server.idle = await idleUs(server);
  }
  for (const protocol of PROTOCOLS.filter(({ name }) => isChosen(name, process.argv[3]))) {
    for (const what of Object.keys(servers[0].paths)) {
      if (isChosen(what, process.argv[4])) await compare(servers, protocol, what);
    }
  }
} finally {
  for (const part of started.reverse()) await part.stop();
  rmSync(dir, { recursive: true, force: true });
}
