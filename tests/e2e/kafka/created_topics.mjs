// Topics that are created at run time, as tests see them: on disk, and through `weir log`.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../lib/cluster.mjs';
import { kafkajs } from '../lib/kafka.mjs';

export const LOG_ONLY = [
  'node.roles = log',
  'log.own_topics = no',
  'log.topic = meta partitions=1',
];

/** The names of a node's folders of created topics that begin with `prefix`. */
export function foldersOf(node, prefix = '') {
  const names = readdirSync(join(node.dir, 'data', 'log'));
  return names.filter((name) => name.includes('@') && name.startsWith(prefix)).sort();
}

/** Calls `use` with KafkaJS's admin client, which does not repeat a request. */
export async function withAdmin(cluster, use) {
  const admin = kafkajs(cluster, {
    requestTimeout: 120_000,
    connectionTimeout: 60_000,
    retry: { retries: 0 },
  }).admin();
  await admin.connect();
  return use(admin).finally(() => admin.disconnect());
}

export async function produce(cluster, topic, partition, lines) {
  const running = cluster.run(
    cluster.nodes[0],
    'log',
    'produce',
    topic,
    '--partition',
    `${partition}`,
    '--timeout',
    '100000',
  );
  running.child.stdin.on('error', () => {}).end(lines.map((line) => `${line}\n`).join(''));
  await running;
}

export async function consume(cluster, topic, partition) {
  const text = await cluster.cli(
    'log',
    'consume',
    topic,
    '--partition',
    `${partition}`,
    '--timeout',
    '100000',
  );
  return text.split('\n').filter(Boolean);
}

/** Resolves with the status of the created topics' partitions, once all nodes are up and all
 * partitions have leaders. */
export async function healthyPartitions(cluster, limitMs = 120_000) {
  const status = () => cluster.cli('cluster', 'status', '--json');
  const { partitions } = JSON.parse(await until('a healthy cluster', status, limitMs, 500));
  assert.ok(partitions.every(({ leader }) => leader !== null));
  return partitions.filter(({ topic }) => topic !== 'meta' && topic !== 'groups');
}
