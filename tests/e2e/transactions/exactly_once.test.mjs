import { test } from 'node:test';
import { startLog } from './client.mjs';
import { Counter, countThroughKills } from './counter.mjs';

test('a program counts each record once, while it and the nodes are killed', async (t) => {
  const cluster = await startLog([], { shards: 2 });
  t.after(() => cluster.stop());
  await countThroughKills(t, new Counter(cluster, 'count'));
});
