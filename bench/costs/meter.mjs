// A cluster in which each node has one task, so that its CPU time is the cost of that task.
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { total } from '../../tests/e2e/lib/metrics.mjs';
import { print, range } from '../lib/run.mjs';
import { whileServed } from '../scale/load.mjs';
import { cpuOfNodes, totalCpu } from '../scale/site.mjs';

export const PARTITIONS = 8;
export const HOMES = 3;
export const OTHERS = 5;
export const SECONDS = 4;
const WARM_UP_MS = 1000;

/** A difference of two small figures can be below zero. */
export function printCost(name, value, unit, digits = 1) {
  print(`costs.${name}`, Math.max(0, value), unit, digits);
  return Math.max(0, value);
}

/** The nodes with the log get no requests. The first front nodes are the homes of all channels,
 * and the others of none. */
export const homesOf = (cluster) => cluster.fronts.slice(0, HOMES);
export const othersOf = (cluster) => cluster.fronts.slice(HOMES);

/** `each` seats for every channel at every node. */
export function seats(channels, nodes, each = 1) {
  const seatsAt = (node) => channels.map((channel) => ({ channel, node }));
  return range(each).flatMap(() => nodes.flatMap(seatsAt));
}

async function counters(cluster) {
  const logNodes = { nodes: cluster.nodes };
  const [records, syncs] = await Promise.all([
    total(logNodes, 'weir_broker_produce_records_total'),
    total(logNodes, 'weir_log_sync_seconds_count'),
  ]);
  return { records, syncs, at: performance.now() / 1000 };
}

/** What happens in a second: microseconds of CPU time on each kind of node, records and syncs. */
export async function meter(cluster, audience = {}, seconds = SECONDS) {
  await sleep(WARM_UP_MS);
  const before = await counters(cluster);
  const { result: usage, kbit } = await whileServed(audience, () => cpuOfNodes(cluster, seconds));
  const after = await counters(cluster);
  const rate = (name) => (after[name] - before[name]) / (after.at - before.at);
  const cpu = (nodes, part = 'node') => 1000 * totalCpu(usage, nodes, part);
  return {
    log: cpu(cluster.nodes),
    logIo: cpu(cluster.nodes, 'io'),
    homes: cpu(homesOf(cluster)),
    homesIo: cpu(homesOf(cluster)) - cpu(homesOf(cluster), 'loop'), // all other threads
    others: cpu(othersOf(cluster)),
    all: cpu(undefined),
    workers: cpu(undefined, 'workers'),
    records: rate('records'),
    syncs: rate('syncs'),
    mbit: kbit / 1000,
  };
}

/** The growth of each figure from `before` to `after`, for each of `units`. */
export function growth(before, after, units) {
  const names = Object.keys(before);
  return Object.fromEntries(names.map((name) => [name, (after[name] - before[name]) / units]));
}
