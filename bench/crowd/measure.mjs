// Real nodes, and clients on the same machine. A message's latency ends when the last client has read it.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { chatRate } from '../lib/chat_rate.mjs';
import { CONNECTIONS_PER_PROCESS, crowd, printReaders, writers } from '../lib/crowd.mjs';
import { cpuSeconds, print, range, residentMb, sum, withCluster } from '../lib/run.mjs';

const RULES_MS = 4000; // a new cluster then has the newest fold rules
const SECONDS = Number(process.env.BENCH_SECONDS ?? 15);
const CONFIG = 'chat.rate_ms = 0\nlog.segment_mib = 64';

/** Adds nodes that only serve chat, until there are so many. */
async function grow(cluster, n) {
  while (cluster.nodes.length < n) {
    const node = await cluster.newNode(`n${cluster.nodes.length + 1}`);
    writeFileSync(
      node.config,
      cluster
        .configOf(node, `${CONFIG}\ncluster.join = yes\nnode.roles = chat`)
        .replace(/ id=(?![123] )/g, ' log=no id='),
    );
    await cluster.cli(
      'cluster',
      'add',
      node.name,
      `id=${node.id}`,
      'log=no',
      ...['peer', 'broker', 'http', 'rtmp'].map((k) => `${k}=127.0.0.1:${node.ports[k]}`),
    );
    node.start();
  }
  await cluster.ready();
}

async function write(cluster, senders, rate, readers, meanwhile = () => {}) {
  const groups = { nodes: cluster.nodes.map((n) => n.process), clients: [...senders, ...readers] };
  const running = (all) => all.filter((p) => !p.killed);
  for (const p of running(Object.values(groups).flat())) p.before = cpuSeconds(p.pid);
  await Promise.all(senders.map((s) => s.ask(Math.ceil(rate / senders.length))));
  await Promise.all([sleep(SECONDS * 1000), meanwhile()]);
  await Promise.all(senders.map((s) => s.ask()));
  for (const [name, all] of Object.entries(groups))
    print(
      `crowd.${name}.cpu`,
      sum(running(all), (p) => cpuSeconds(p.pid) - p.before) / SECONDS,
      'cores',
      2,
    );
  print(
    'crowd.nodes.memory',
    sum(running(groups.nodes), (p) => residentMb(p.pid)),
    'MB',
  );
  await sleep(3000);
  const reports = await Promise.all(senders.map((s) => s.ask()));
  for (const what of ['sent', 'acked', 'errors'])
    print(
      `crowd.writers.${what}`,
      sum(reports, (r) => r[what]),
      'in all',
    );
}

const modes = {
  async room(cluster, connections = 20_000, rate = 20) {
    const gateways = Math.ceil(connections / CONNECTIONS_PER_PROCESS);
    await grow(cluster, gateways);
    const senders = [await writers(cluster, cluster.nodes[2], 2 * rate, 1)];
    const readers = await Promise.all(
      range(gateways).map((i) => crowd(Math.ceil(connections / gateways), 1, cluster.nodes[i])),
    );
    for (const i of range(gateways)) {
      // a gateway's main thread and its clients share a core
      for (const { pid } of [readers[i], cluster.nodes[i].process])
        execFileSync('taskset', ['-cp', i % availableParallelism(), pid]);
    }
    await write(cluster, senders, rate, readers);
    await printReaders('crowd.readers', readers);
  },
  async rate(cluster, rate = 17_000, gateways = 3) {
    await sleep(RULES_MS);
    for (const node of cluster.nodes.slice(gateways)) {
      await node.kill('SIGTERM');
      cluster.rewrite(node, `${CONFIG}\nnode.roles = log`);
      node.start();
      await cluster.ready();
    }
    const rooms = 200;
    for (const i of range(rooms - 1)) await cluster.channel(`r${i + 1}`);
    const senders = await Promise.all(
      cluster.nodes
        .slice(0, gateways)
        .map((node) => writers(cluster, node, 1500 / gateways, rooms)),
    );
    const each = Math.ceil(rooms / gateways);
    const readers = await Promise.all(
      range(gateways).map((i) => crowd(each, rooms, cluster.nodes[i], { firstRoom: i * each })),
    );
    await write(cluster, senders, rate, readers);
    await printReaders('crowd.readers', readers);
  },
  async failover(cluster, connections = CONNECTIONS_PER_PROCESS, number = 4) {
    await grow(cluster, number);
    const [[a, b], victim] = [cluster.nodes, cluster.nodes[number - 1]];
    const senders = [await writers(cluster, a, 10, 1)];
    const others = await Promise.all([a, b].map((node) => crowd(100, 1, node)));
    const moved = await Promise.all(
      [a, b].map((node) => crowd(connections / 2, 1, victim, { spare: node })),
    );
    for (const [name, meanwhile] of [['before'], ['after', () => victim.kill()]]) {
      await write(cluster, senders, 5, [...others, ...moved], meanwhile);
      await printReaders(`crowd.${name}.others`, others);
      await printReaders(`crowd.${name}.affected`, moved);
    }
  },
};

const [mode = 'room', ...numbers] = process.argv.slice(2);
if (mode === 'sustained') {
  await chatRate({ seconds: numbers.map(Number)[0] });
} else {
  if (!(mode in modes)) throw new Error('expected room, rate, sustained or failover');
  await withCluster(CONFIG, async (cluster) => {
    await cluster.channel('r0');
    await modes[mode](cluster, ...numbers.map(Number));
  });
}
