// Measures the servers' CPU time while 64 connections request one object again and again. Runs
// alternate between Weir and nginx, because a machine's speed changes. The ratio is the median of the pairs.
import { execFile, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Cluster, freePorts, sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { cpuMs, percentile } from '../lib/run.mjs';

const seconds = Number(process.argv[2] ?? 3);
if (!(seconds >= 1 && seconds <= 600)) {
  console.error('usage: ./dev bench edge [SECONDS [http|https|http2 [playlist|part|segment]]], 1 to 600 for each of 3 rounds (3)');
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
  const { stdout } = await run('taskset', ['-c', '1', 'h2load', '-n', String(n), '-c', '64', '-m', '1', url]);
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
  writeFileSync(join(dir, 'nginx.conf'), `
    ${process.getuid() === 0 ? 'user root;' : ''} daemon off; worker_processes 1; pid ${dir}/pid; error_log ${dir}/error.log error;
    events { worker_connections 1024; }
    http { access_log off; sendfile on; tcp_nopush on; keepalive_requests 100000000; ssl_protocols TLSv1.2 TLSv1.3;
      server { listen 127.0.0.1:${http}; listen 127.0.0.1:${https} ssl http2; root ${dir}/www;
        ssl_certificate ${certificate}.pem; ssl_certificate_key ${certificate}.key; } }`);
  const child = spawn('nginx', ['-p', dir, '-c', join(dir, 'nginx.conf'), '-e', join(dir, 'error.log')], { stdio: 'inherit' });
  const worker = await until('nginx', async () =>
    readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim());
  return { pid: Number(worker), base: { http: `http://127.0.0.1:${http}`, https: `https://127.0.0.1:${https}` }, stop: () => child.kill('SIGTERM') };
}

const protocols = [{ name: 'http', port: 'http', load: wrk }, { name: 'https', port: 'https', load: wrk }, { name: 'http2', port: 'https', load: h2load }];
const dir = mkdtempSync(join(tmpdir(), 'weir-bench-edge-'));
const cluster = await Cluster.startPlain('limits.request_ms_per_address = 0', dir, 1, { https: true });
const [node] = cluster.nodes;
const { key } = await cluster.channel('bench');
const stream = spawn('ffmpeg', ['-hide_banner', '-loglevel', 'error', '-nostdin', '-re', '-f', 'lavfi', '-i', 'testsrc2=size=640x360:rate=30',
  '-re', '-f', 'lavfi', '-i', 'sine=sample_rate=48000', '-c:v', 'libx264', '-preset', 'ultrafast', '-tune', 'zerolatency', '-b:v', '800k',
  '-g', '30', '-pix_fmt', 'yuv420p', '-c:a', 'aac', '-b:a', '64k', '-f', 'flv', `${node.rtmp}/${key}`], { stdio: 'inherit' });
let nginx;
try {
  const playlist = '/hls/bench/source.m3u8';
  const text = await until('parts', async () => {
    const answer = await (await node.get(playlist)).text();
    return (answer.match(/#EXTINF/g) ?? []).length >= 6 && answer;
  });
  const name = (kind) => `/hls/bench/${text.match(new RegExp(`[^\\s"]*${kind}-[0-9.]*m4s`, 'g')).at(-2)}`;
  const objects = { playlist, part: name('part'), segment: name('seg') };
  mkdirSync(join(dir, 'www'));
  for (const [what, path] of Object.entries(objects)) {
    writeFileSync(join(dir, 'www', what), Buffer.from(await (await node.get(path)).arrayBuffer()));
  }
  nginx = await startNginx(dir, join(node.dir, 'data/https/self-signed'));
  const weir = { pid: node.process.pid, base: { http: node.http, https: node.https } };
  await expectSameTls([weir, nginx]);
  for (const server of [weir, nginx]) {
    await run('taskset', ['-a', '-p', '-c', '0', String(server.pid)]); // the clients have the other core
    server.idle = await idleUs(server);
  }
  for (const protocol of protocols.filter((p) => !process.argv[3] || p.name === process.argv[3])) {
    for (const [what, path] of Object.entries(objects).filter(([name]) => !process.argv[4] || name === process.argv[4])) {
      const own = [];
      const peer = [];
      const end = Date.now() + 2 * ROUNDS * seconds * 1000;
      while (Date.now() < end) {
        own.push(await cost(weir, weir.base[protocol.port] + path, protocol));
        peer.push(await cost(nginx, `${nginx.base[protocol.port]}/${what}`, protocol));
      }
      const [a, b] = [percentile(own, 50), percentile(peer, 50)];
      const ratio = percentile(own.map((us, i) => us / peer[i]), 50);
      console.log(`edge.${protocol.name}.${what}.weir ${a.toFixed(1)} us\n` +
        `edge.${protocol.name}.${what}.nginx ${b.toFixed(1)} us\n` +
        `edge.${protocol.name}.${what}.ratio ${ratio.toFixed(2)} x`);
    }
  }
} finally {
  nginx?.stop();
  stream.kill('SIGTERM');
  await cluster.stop();
  rmSync(dir, { recursive: true, force: true });
}
