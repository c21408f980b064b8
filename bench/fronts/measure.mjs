// Front nodes that only report join three real brokers. Then the controller is killed.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { sleep, top, until } from '../../tests/e2e/lib/cluster.mjs';
import { homes } from '../../tests/e2e/lib/homes.mjs';
import { cpuMs, print, residentMb, start, withCluster } from '../lib/run.mjs';

const COUNT = Number(process.argv[2] ?? 2000);
const SECONDS = Number(process.env.BENCH_SECONDS ?? 10);
const CONFIG = `node.roles = log
log.own_topics = no
homes.divide = yes
log.segment_mib = 1
log.topic = chat partitions=32
log.topic = lifecycle partitions=1
log.topic = ledger partitions=1
log.topic = meta partitions=1`;

async function secondsOf(act) {
  const begin = performance.now();
  await act();
  return (performance.now() - begin) / 1000;
}

function allSettled(cluster) {
  const isSettled = async () => {
    const all = await homes(cluster);
    return all.settled && all.nodes.filter(({ up }) => up).length === COUNT;
  };
  return until('all front nodes', isSettled, 600_000, 1000);
}

async function printAtRest(name, nodes) {
  const before = Object.values(nodes).map(({ process }) => cpuMs(process.pid));
  const seconds = await secondsOf(() => sleep(SECONDS * 1000));
  for (const [i, [role, { process }]] of Object.entries(nodes).entries()) {
    print(`${name}.${role}.cpu`, (cpuMs(process.pid) - before[i]) / seconds, 'ms/s', 1);
    print(`${name}.${role}.memory`, residentMb(process.pid), 'MB');
    print(`${name}.${role}.descriptors`, readdirSync(`/proc/${process.pid}/fd`).length, 'open');
  }
}

await withCluster(CONFIG, async (cluster) => {
  await cluster.cli('cluster', 'balance', '--wait');
  const controller = await cluster.leaderOf('meta');
  const other = cluster.nodes.find((node) => node !== controller);
  await printAtRest('fronts.none', { controller, other });

  const brokers = cluster.nodes.map(({ ports }) => `127.0.0.1:${ports.broker}`);
  const before = cpuMs(controller.process.pid);
  start(join(top, 'build/bench/fronts/light_fronts'), [COUNT, ...brokers], {
    env: { SECRET: cluster.secret },
  });
  print('fronts.join', await secondsOf(() => allSettled(cluster)), 's', 1);
  print('fronts.join.controller.cpu', (cpuMs(controller.process.pid) - before) / 1000, 's', 1);
  await printAtRest('fronts.rest', { controller, other });
  if ((await cluster.leaderOf('meta')) !== controller)
    throw new Error('the controller has changed');
  print('fronts.table', statSync(join(controller.dir, 'data/cluster')).size / 1000, 'kB');
  print('fronts.status', await secondsOf(() => cluster.cli('cluster', 'status')), 's', 2);

  await controller.kill();
  print('fronts.new_controller', await secondsOf(() => allSettled(cluster)), 's', 1);
});
