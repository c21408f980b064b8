// A node of 0.3 would show aborted records. So transactions wait until the last node is upgraded.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until, weir } from '../lib/cluster.mjs';
import { kcat, startKafka } from '../lib/kafka.mjs';
import { format3Program } from '../lib/released.mjs';
import {
  Client,
  ERROR,
  features,
  KIP_890,
  Producer,
  TRANSACTION,
  untilTransactions,
} from './client.mjs';

async function assertRefusedByLevel(client, node) {
  const ask = (...request) => client.once(node.ports.kafka, ...request);
  assert.deepEqual(await features(node), {});
  const found = await ask('FindCoordinator', 3, { key: 'early', key_type: TRANSACTION });
  assert.equal(found.error_code, ERROR.noCoordinator);
  assert.match(found.error_message, /once all nodes of the log run 0\.4/);
  const init = await ask('InitProducerId', 4, {
    transactional_id: 'early',
    transaction_timeout_ms: 1000,
  });
  assert.equal(init.error_code, ERROR.noCoordinator);
  const batch = await new Producer(client, 'early').request('old', 0, ['early'], { producerId: 1 });
  const { responses } = await ask('Produce', 12, batch);
  assert.equal(responses[0].partition_responses[0].error_code, ERROR.notEnoughReplicas);
}

/** Only a coordinator refuses, so it tries the ids of several. */
async function assertRefusedByLinks(client, node) {
  assert.deepEqual(await features(node), {});
  for (let i = 0; i < 20; i++) {
    const body = { transactional_id: `early-${i}`, transaction_timeout_ms: 1000 };
    assert.equal((await client.once(node.ports.kafka, 'InitProducerId', 4, body)).producer_id, -1n);
  }
}

for (const topics of [['old', 'meta'], ['old']]) {
  const assertRefused = topics.includes('meta') ? assertRefusedByLevel : assertRefusedByLinks;
  test(`transactions are refused beside a node of 0.3, with the topics ${topics}`, async (t) => {
    const lines = topics.map((name) => `log.topic = ${name} partitions=1`);
    const prepare = (node) => Object.assign(node, { program: format3Program() });
    const cluster = await startKafka(['node.roles = log', 'log.own_topics = no', ...lines], {
      prepare,
    });
    t.after(() => cluster.stop());
    const client = new Client(cluster);
    for (const node of cluster.nodes) {
      await node.kill('SIGTERM');
      if (node.id === 3) {
        const upgraded = cluster.nodes.slice(0, 2);
        await until('a refusal in a log', async () => {
          for (const other of upgraded) await assertRefused(client, other);
          return upgraded.some((other) =>
            other.logTail(1000).includes('kafka_transaction_refused'),
          );
        });
      }
      Object.assign(node, { program: weir }).start();
      await cluster.ready();
      await kcat(cluster, ['-P', '-t', 'old', '-X', 'enable.idempotence=true'], node.name);
      if (node.id < 3) await assertRefused(client, node);
    }
    await untilTransactions(cluster);
    const producer = await Producer.start(client, 'early', KIP_890);
    await producer.write('old', 0, 'upgraded');
    await producer.commit();
    assert.deepEqual(await client.settled('old'), ['n1', 'n2', 'n3', 'upgraded']);
  });
}
