// Weir's commands on a partition with a committed, an aborted and an open transaction.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { until, weir } from '../lib/cluster.mjs';
import { format3Program } from '../lib/released.mjs';
import { Client, createTopic, KIP_890, Producer, startLog } from './client.mjs';

const TOPIC = 'orders';
let cluster;

async function outputOf(program, ...args) {
  return (await promisify(execFile)(program, args, { timeout: 60_000 })).stdout.trim();
}

before(async () => {
  cluster = await startLog();
  await createTopic(cluster, TOPIC, 1);
  const producer = await Producer.start(new Client(cluster), 'writer', KIP_890);
  for (const value of ['committed', 'aborted']) {
    await producer.write(TOPIC, 0, value);
    assert.equal(await producer.tryEnd(value === 'committed'), 0);
  }
  await producer.write(TOPIC, 0, 'open');
  await until('equal replicas', () => cluster.cli('log', 'verify'));
});
after(() => cluster?.stop());

test('consume prints the committed records and ends, also that of 0.3', async () => {
  const args = ['log', 'consume', TOPIC, '--config', cluster.nodes[0].config];
  for (const program of [weir, format3Program()]) {
    assert.equal(await outputOf(program, ...args), 'committed');
  }
});

test('dump names the transaction of each batch and marker', async () => {
  const node = cluster.nodes[0];
  await node.kill('SIGTERM');
  const log = join(node.dir, 'data/log');
  const name = readdirSync(log).find((folder) => folder.startsWith(TOPIC));
  const dump = (option) => outputOf(weir, 'log', 'dump', join(log, name), option);
  const parts = (await dump('--json'))
    .split('\n')
    .map((line) => JSON.parse(line))
    .filter((entry) => entry.transaction)
    .map((entry) => `${entry.transaction} ${entry.first_offset}`);
  assert.deepEqual(parts.slice(0, 4), ['records 0', 'commit 0', 'records 2', 'abort 2']);
  assert.match(await dump('--records'), /transaction=abort producer=\d+ serial=\d+ first_offset=2/);
});
