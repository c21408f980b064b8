// Clusters of many nodes, their channels, and the CPU time of their processes.
import { readdirSync, readFileSync } from 'node:fs';
import { Cluster, sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { partitionOf } from '../../tests/e2e/lib/faults/partition.mjs';
import { allNodes, homes, viewsDropped } from '../../tests/e2e/lib/homes.mjs';
import { cpuMs, range, stops, sum } from '../lib/run.mjs';

export const LOG_NODES = 3;
const ZONES = 3;
const CLEAN_UP_MS = 1500; // of the views that former homes have dropped

/** Runs `measure(cluster)` on three nodes with the log, and `fronts` nodes without it. */
export async function withSite({ fronts, partitions, linesOf = () => '', https }, measure) {
  const config = [
    'media.ladder = none',
    'chat.rate_ms = 0',
    `log.topic = chat partitions=${partitions}`,
    `log.topic = lifecycle partitions=${partitions}`,
    `log.topic = ledger partitions=${partitions / 2}`,
  ].join('\n');
  const configOf = (name) => `node.zone = z${Number(name.slice(1)) % ZONES}\n${linesOf(name)}`;
  const options = { fronts, configOf, https };
  const cluster = await Cluster.startPlain(config, undefined, LOG_NODES, options);
  try {
    return await measure(cluster);
  } finally {
    for (const stop of stops.splice(0).reverse()) await stop();
    await cluster.stop();
  }
}

/** The first homes are the nodes with the log. They fold on for 10 s after each move. */
export async function movesEnded(cluster, partitions) {
  if (!cluster.divided) return;
  const { nodes } = await homes(cluster);
  for (const node of cluster.nodes) {
    const kept = nodes.find(({ name }) => name === node.name).partitions;
    const dropped = () => node.logTail(100_000).match(/view_dropped.*lifecycle/g).length;
    await viewsDropped(node);
    await until(`${node.name} with its own views only`, () => dropped() >= partitions - kept);
  }
  await sleep(CLEAN_UP_MS);
}

/** Names of channels in one partition. `prefix` has four letters. */
export function namesIn(partition, partitions, prefix) {
  const names = range(1000).map((i) => `${prefix}${1000 + i}`);
  return names.filter((name) => partitionOf(name, partitions) === partition);
}

/** One channel in each partition, so that the load is even. */
export function evenChannels(cluster, partitions, prefix = 'room') {
  const nameIn = (partition) => namesIn(partition, partitions, prefix)[0];
  return Promise.all(range(partitions).map((partition) => cluster.channel(nameIn(partition))));
}

/** Empty if the thread has just ended. */
function fileOfThread(pid, thread, file) {
  try {
    return readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'utf8');
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return '';
    throw error;
  }
}

function withDescendants(pid) {
  const childrenOf = (thread) => fileOfThread(pid, thread, 'children');
  const children = readdirSync(`/proc/${pid}/task`).map(childrenOf).join(' ').match(/\d+/g) ?? [];
  return [pid, ...children.flatMap(withDescendants)];
}

function ioThreadsMs(pid) {
  const read = (thread, file) => fileOfThread(pid, thread, file);
  const threads = readdirSync(`/proc/${pid}/task`).filter((t) => read(t, 'comm') === 'weir-io\n');
  return sum(threads, (thread) => parseInt(read(thread, 'schedstat'))) / 1e6;
}

function usageOf(node) {
  const [pid, ...workers] = withDescendants(node.process.pid);
  const loop = parseInt(fileOfThread(pid, pid, 'schedstat')) / 1e6;
  return { loop, io: ioThreadsMs(pid), node: cpuMs(pid), workers: sum(workers, cpuMs) };
}

/** For each node, in ms per second: its front `loop`, its `io` threads, the whole `node`, its
 * `workers`, and `all`, which is the sum of the last two. `nodes` may include relays. */
export async function cpuOfNodes(cluster, seconds, nodes = allNodes(cluster)) {
  const sample = (node) => ({ ...usageOf(node), at: performance.now() });
  const before = new Map(nodes.map((node) => [node, sample(node)]));
  await sleep(1000 * seconds);
  const since = ([node, first]) => {
    const last = sample(node);
    const rate = (part) => (1000 * (last[part] - first[part])) / (last.at - first.at);
    const [loop, io, whole, workers] = ['loop', 'io', 'node', 'workers'].map(rate);
    return [node, { loop, io, node: whole, workers, all: whole + workers }];
  };
  return new Map([...before].map(since));
}

export function totalCpu(usage, nodes = [...usage.keys()], part = 'all') {
  return sum(nodes, (node) => usage.get(node)[part]);
}
