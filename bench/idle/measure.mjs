// Opens chat connections over TLS that do nothing, to Weir and to nchan, with the same certificate and the
// key exchange of browsers.
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import WebSocket from '../../tests/e2e/node_modules/ws/wrapper.mjs';
import { Cluster, freePorts, sleep, until } from '../../tests/e2e/lib/cluster.mjs';

const count = Number(process.argv[2] ?? 3000);
if (!(count >= 100 && count <= 15000)) {
  console.error('usage: ./dev bench idle [CONNECTIONS], 100 to 15000 (3000)');
  process.exit(2);
}

/** Memory that only this process uses, in bytes. */
function memory(pid) {
  const text = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  return (
    [...text.matchAll(/^(?:Private_Clean|Private_Dirty|Swap): +(\d+) kB/gm)].reduce(
      (sum, m) => sum + Number(m[1]),
      0,
    ) * 1024
  );
}

async function cost(pid, url, greeting) {
  const clients = [];
  const open = async (n) => {
    for (let i = 0; i < n; i += 50) {
      await Promise.all(
        Array.from(
          { length: 50 },
          () =>
            new Promise((done, fail) => {
              const ws = new WebSocket(url, {
                rejectUnauthorized: false,
                perMessageDeflate: false,
                ecdhCurve: 'X25519:P-256:P-384',
              });
              ws.on('open', () => {
                if (greeting) ws.send(greeting);
                done();
              });
              ws.on('error', fail);
              clients.push(ws);
            }),
        ),
      );
    }
    await sleep(2000);
  };
  await open(100); // what is allocated only once
  const before = memory(pid);
  await open(count);
  const each = (memory(pid) - before) / count;
  for (const ws of clients) ws.terminate();
  return each;
}

async function startNchan(dir, certificate) {
  const [port] = await freePorts(1);
  const modules = execFileSync('sh', ['-c', 'nginx -V 2>&1'], { encoding: 'utf8' }).match(
    /--modules-path=(\S+)/,
  )[1];
  writeFileSync(
    join(dir, 'nginx.conf'),
    `load_module ${modules}/ngx_nchan_module.so;
    ${process.getuid() === 0 ? 'user root;' : ''} daemon off; worker_processes 1; worker_rlimit_nofile 20000; pid ${dir}/pid; error_log ${dir}/error.log error;
    events { worker_connections 18000; }
    http { access_log off; server { listen 127.0.0.1:${port} ssl; ssl_ecdh_curve X25519:prime256v1; ssl_certificate ${certificate}.pem; ssl_certificate_key ${certificate}.key;
      location = /sub { nchan_subscriber websocket; nchan_channel_id room; } } }`,
  );
  const child = spawn(
    'nginx',
    ['-p', dir, '-c', join(dir, 'nginx.conf'), '-e', join(dir, 'error.log')],
    { stdio: 'inherit' },
  );
  const worker = await until(
    'nginx',
    async () =>
      readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim().split(' ')[0],
  );
  return {
    pid: Number(worker),
    url: `wss://127.0.0.1:${port}/sub`,
    stop: () => child.kill('SIGTERM'),
  };
}

const dir = mkdtempSync(join(tmpdir(), 'weir-bench-idle-'));
const cluster = await Cluster.startPlain('', dir, 1, { https: true });
const [node] = cluster.nodes;
let nchan;
try {
  await cluster.channel('bench');
  nchan = await startNchan(dir, join(node.dir, 'data/https/self-signed'));
  const weir = await cost(
    node.process.pid,
    node.wss,
    JSON.stringify({ type: 'join', room: 'bench' }),
  );
  const peer = await cost(nchan.pid, nchan.url);
  console.log(
    `idle.weir ${(weir / 1024).toFixed(1)} KiB\nidle.nchan ${(peer / 1024).toFixed(1)} KiB\nidle.ratio ${(weir / peer).toFixed(2)} x`,
  );
} finally {
  nchan?.stop();
  await cluster.stop();
  rmSync(dir, { recursive: true, force: true });
}
