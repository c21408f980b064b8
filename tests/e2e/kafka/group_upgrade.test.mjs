// What 0.4 can't read of groups waits for the finalization, and a restore takes it back.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { weir } from '../lib/cluster.mjs';
import { format4Program } from '../lib/released.mjs';
import { Backup } from '../lib/restore.mjs';
import {
  Client,
  createTopic,
  GROUP,
  startLog,
  untilTransactions,
} from '../transactions/client.mjs';

const METADATA_TOO_LARGE = 12;
const configs = [{ name: 'consumer.session.timeout.ms', value: '60000' }];
const resources = [{ resource_type: 32, resource_name: 'billing', configs }];

const useRelease = (node) => void (node.program = format4Program());
const askConfigs = (client, api) =>
  client.call(
    () => client.anyBroker(),
    api,
    1,
    { resources },
    (r) => (r.responses ?? r.results)[0],
  );

async function upgrade(cluster) {
  const [node] = cluster.nodes;
  await node.kill('SIGTERM');
  node.program = weir;
  node.start();
  await untilTransactions(cluster);
}

async function commitLongMetadata(client) {
  const partitions = [{ committed_offset: 0, committed_metadata: 'x'.repeat(9000) }];
  const body = { group_id: 'billing', topics: [{ name: 'orders', partitions }] };
  const coordinator = () => client.coordinator(GROUP, 'billing');
  const pick = (response) => response.topics[0].partitions[0];
  return (await client.call(coordinator, 'OffsetCommit', 9, body, pick)).error_code;
}

test('settings and long metadata exist only in a finalized cluster', async (t) => {
  const cluster = await startLog(['#since 0.5: kafka.offset_metadata_bytes_max = 9000'], {
    nodes: 1,
    prepare: useRelease,
  });
  t.after(() => cluster.stop());
  const client = new Client(cluster);
  await untilTransactions(cluster);
  await createTopic(cluster, 'orders');
  await upgrade(cluster);
  assert.match((await askConfigs(client, 'AlterConfigs')).error_message, /weir cluster finalize/);
  assert.equal(await commitLongMetadata(client), METADATA_TOO_LARGE);
  const backup = await Backup.make(cluster, cluster.dir);
  const pass = () => cluster.cli('backup', 'run', backup.target, '--once');
  await pass();
  const args = ['--time', new Date().toISOString()];

  await cluster.cli('cluster', 'finalize');
  assert.equal((await askConfigs(client, 'AlterConfigs')).error_code, 0);
  assert.equal(await commitLongMetadata(client), 0);
  await pass();

  const prepare = (node) => {
    useRelease(node);
    return 'node.roles = log\n';
  };
  const direct = 'Kafka clients use no proxy';
  const restored = await backup.restore({ nodes: 1, args, kafka: true, direct, prepare });
  t.after(() => restored.stop());
  const reader = new Client(restored);
  assert.deepEqual(await reader.committed('billing', 'orders'), [0, 0]);
  await upgrade(restored);
  assert.equal((await askConfigs(reader, 'DescribeConfigs')).configs[0].value, '45000');
});
