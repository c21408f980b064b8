// Costs of idle nodes, partitions and links.
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { newFront } from '../../tests/e2e/lib/homes.mjs';
import { percentile, sum } from '../lib/run.mjs';
import { cpuOfNodes, LOG_NODES, totalCpu, withSite } from '../scale/site.mjs';
import { HOMES, OTHERS, PARTITIONS, printCost, SECONDS } from './meter.mjs';

export const NO_HOME = 'node.home = no';
const MANY_PARTITIONS = 48;
const MANY_FRONTS = 30;
const FIXED_PARTITIONS = 9; // of the topics that are not keyed by channel
const PINGS_PER_S = 2;
export const CALM_DOWN_MS = 3000; // after a start

const replicasOf = (partitions) => 2.5 * partitions + FIXED_PARTITIONS;

/** Resolves when the cluster has `count` front nodes without the log, and is idle again. */
export async function addOthers(cluster, count) {
  while (cluster.fronts.length < count) (await newFront(cluster)).start();
  for (const front of cluster.fronts) await until(front.name, () => front.get('/readyz'));
  await sleep(CALM_DOWN_MS);
}

/** Three nodes with the log are the homes of many partitions. Then many front nodes join. */
export function measureLinks() {
  const linesOf = (name) => (name.startsWith('f') ? NO_HOME : '');
  return withSite({ fronts: 1, partitions: MANY_PARTITIONS, linesOf }, async (cluster) => {
    await addOthers(cluster, 1);
    const few = await cpuOfNodes(cluster, SECONDS);
    await addOthers(cluster, 1 + MANY_FRONTS);
    const many = await cpuOfNodes(cluster, SECONDS);
    const perFront = (node) => (1000 * (many.get(node).node - few.get(node).node)) / MANY_FRONTS;
    const growths = cluster.nodes.map(perFront);
    const link = printCost('log_link', percentile(growths, 50), 'us/s');
    printCost('account_send', link / PINGS_PER_S, 'us'); // an answer costs as much as a ping
    const reports = printCost(
      'controller_front',
      sum(growths, (us) => us - link),
      'us/s',
    );
    const front = (1000 * totalCpu(many, cluster.fronts)) / cluster.fronts.length;
    const logNode = (1000 * totalCpu(few, cluster.nodes)) / LOG_NODES;
    printCost('front_idle', front, 'us/s');
    return { link, reports, front, logNode };
  });
}

/** `idle` is from the cluster of all other measurements, which has few partitions. */
export function printPartitions({ link, reports, front, logNode }, idle) {
  const partition = (idle.homes / HOMES - idle.others / OTHERS) / PARTITIONS;
  const besideLog = (fronts) => front + (link + reports / LOG_NODES) * (LOG_NODES + fronts);
  const withFew = idle.log / LOG_NODES - besideLog(HOMES + OTHERS);
  const withMany = logNode - besideLog(1);
  const both = (withMany - withFew) / MANY_PARTITIONS; // a partition at a home, and its replicas
  const added = replicasOf(MANY_PARTITIONS) - replicasOf(PARTITIONS);
  const home = printCost('home_partition', Math.min(partition, both), 'us/s');
  const replica = printCost('log_replica', ((both - home) * MANY_PARTITIONS) / added, 'us/s');
  printCost('log_idle', withFew - replica * replicasOf(PARTITIONS), 'us/s');
}
