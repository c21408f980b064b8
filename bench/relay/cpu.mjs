// CPU time of a relay, and of its processes.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts, sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { publicCertificate, publicName } from '../../tests/e2e/lib/names.mjs';
import { Relay } from '../../tests/e2e/lib/relay.mjs';
import { percentile, print, start, sum } from '../lib/run.mjs';
import { broadcast, childrenOf, cpuDuring, LARGE, SMALL, WARM_UP_MS } from './site.mjs';
import { expectNoFailures, HlsViewer, watch } from './viewers.mjs';

/** A cache in front of the node, with one worker, and the relay's certificate and protocols. */
async function startNginx(dir, node) {
  const [port] = await freePorts(1);
  const [config, pem] = [join(dir, 'nginx.conf'), join(dir, 'nginx.pem')];
  writeFileSync(pem, publicCertificate());
  writeFileSync(
    config,
    `user root; daemon off; worker_processes 1; pid ${dir}/nginx.pid;
    events { worker_connections 4096; }
    http {
      access_log off; sendfile on; tcp_nopush on; keepalive_requests 100000000;
      open_file_cache max=1000;
      proxy_temp_path ${dir}/nginx-temp;
      proxy_cache_path ${dir}/nginx-cache keys_zone=hls:10m use_temp_path=off;
      upstream weir { server 127.0.0.1:${node.ports.http}; keepalive 32; }
      server {
        listen 127.0.0.1:${port} ssl http2;
        ssl_protocols TLSv1.3; ssl_certificate ${pem}; ssl_certificate_key ${pem};
        location / {
          proxy_pass http://weir; proxy_http_version 1.1; proxy_set_header Connection "";
          proxy_cache hls; proxy_cache_lock on;
        }
      }
    }`,
  );
  const { pid } = start('nginx', ['-p', dir, '-c', config, '-e', 'stderr']);
  const http = `https://${publicName('nginx')}:${port}`;
  await until('nginx', async () => (await fetch(`${http}/healthz`)).ok);
  return { http, pid };
}

/** Both servers run at the same time, so both meet the same machine. */
export async function cpuVersusNginx(cluster, { seconds, rounds }) {
  const VIEWERS = 150;
  await broadcast(cluster, LARGE);
  const relay = await Relay.start(cluster, { https: true });
  const nginx = await startNginx(cluster.dir, cluster.nodes[0]);
  const audiences = await Promise.all([relay, nginx].map((s) => watch(HlsViewer, [s], VIEWERS)));
  await sleep(WARM_UP_MS);
  const loaded = () => audiences.map((viewers) => sum(viewers, (viewer) => viewer.bytes));
  const before = loaded();
  const results = [];
  while (results.length < rounds) {
    const workers = childrenOf(nginx.pid).slice(0, 1);
    results.push(await cpuDuring(seconds, [[relay.process.pid], workers]));
  }
  expectNoFailures(audiences.flat());
  const median = (of) => percentile(results.map(of), 50);
  for (const [i, name] of ['weir', 'nginx'].entries()) {
    const megabits = 8e-6 * (loaded()[i] - before[i]);
    print(`relay.viewer.${name}.rate`, megabits / VIEWERS / (rounds * seconds), 'Mbit/s', 2);
    print(`relay.viewer.${name}.cpu`, median((ms) => 1000 * ms[i]) / VIEWERS, 'us/s');
  }
  const ratio = median(([own, peer]) => own / peer);
  print('relay.cpu_vs_nginx', ratio, 'x', 2);
}

export async function share(cluster, { seconds }) {
  const [relay] = await Promise.all([
    Relay.start(cluster, { https: true, processes: 2 }),
    broadcast(cluster, SMALL),
  ]);
  const viewers = await watch(HlsViewer, [relay], 600);
  await sleep(WARM_UP_MS);
  const processes = childrenOf(relay.process.pid).map((pid) => [pid]);
  if (processes.length !== 2) throw new Error(`the relay has ${processes.length} processes`);
  const [a, b] = await cpuDuring(seconds, processes);
  expectNoFailures(viewers);
  print('relay.share', (100 * Math.max(a, b)) / (a + b), '%', 1);
}
