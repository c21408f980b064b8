// A change with the cluster secret sees the accounts that other nodes have acknowledged.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from '../lib/cluster.mjs';

const BACKLOG = 20; // records that the node folds before the owner's

/** Resolves with the refusal, or with null. The request waits in the socket of the paused node. */
async function createAtLaggingNode(cluster, name) {
  const lagging = cluster.nodes[2];
  lagging.process.kill('SIGSTOP');
  for (let i = 0; i < BACKLOG; i++)
    await cluster.create('/api/admin/users', { name: `${name}_${i}` });
  await cluster.create('/api/admin/users', { name });
  const refusal = cluster
    .adminOnce('POST', '/api/admin/channels', { name, owner: name }, lagging)
    .then(
      () => null,
      (error) => error,
    );
  await sleep(100);
  lagging.process.kill('SIGCONT');
  return refusal;
}

test('a node that lags behind finds the owner of a new channel', async (t) => {
  const cluster = await Cluster.start('', undefined, 3, { direct: 'it pauses a node' });
  t.after(() => cluster.stop());
  await cluster.channel('first');
  assert.ifError(await createAtLaggingNode(cluster, 'maria'));
});
