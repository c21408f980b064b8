// Transactions with librdkafka 2.14, also in a group of KIP-848, on three nodes.
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { top } from '../e2e/lib/cluster.mjs';
import { startLog, untilTransactions } from '../e2e/transactions/client.mjs';
import { Counter, countThroughKills } from '../e2e/transactions/counter.mjs';
import { commitAbortAndFence } from '../e2e/transactions/librdkafka.mjs';

const python = join(top, 'build/librdkafka/bin/python');
let cluster;

before(async () => {
  cluster = await startLog();
  await untilTransactions(cluster);
});
after(() => cluster?.stop());

test('librdkafka commits, aborts and is fenced', () => commitAbortAndFence(cluster, python));

// A killed member keeps its partitions for 45 s, so only one node is killed by itself.
test('members of KIP-848 count each record once, while they and the nodes are killed', (t) => {
  const settings = { 'group.protocol': 'consumer' };
  return countThroughKills(t, new Counter(cluster, 'count', { python, settings }), [
    cluster.nodes[0],
  ]);
});
