// Batches far above log.batch_kib_max, on every way that they take.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { until, weir } from '../lib/cluster.mjs';
import { kafkajs, kcat } from '../lib/kafka.mjs';
import { Machine } from '../lib/setup.mjs';

const TOPICS = { plain: 'delete', keyed: 'compact' };
const [LARGE, LARGEST] = [8 << 20, (16 << 20) - 200].map((size) =>
  randomBytes(size / 2).toString('hex'),
);
const VALUES = ['before', LARGE, LARGEST, 'after'];

async function succeed(running) {
  const { code, out, err } = await running;
  assert.equal(code, 0, out.slice(0, 1000) + err);
  return out.trim();
}

const cli = (machine, words) => succeed(machine.cli([...words.split(' '), '--timeout', '120000']));

async function assertRecords(machine) {
  for (const topic of Object.keys(TOPICS)) {
    assert.ok((await cli(machine, `log consume ${topic}`)) === VALUES.join('\n'), topic);
  }
}

async function whileRunning(machine, use) {
  const node = new Child(weir, ['node', '--config', machine.config]);
  try {
    await until('the node', async () => (await machine.cli(['health'])).code === 0);
    await use();
  } finally {
    await node.kill();
  }
}

test('batches of 8 and 16 MiB', async (t) => {
  const machines = [];
  for (let i = 0; i < 4; i++) machines.push(await Machine.create(t, ['kafka']));
  const [first, second, third, spare] = machines;
  const [key, target] = [join(first.dir, 'key'), join(first.dir, 'backup')];
  await succeed(
    first.setUp('init', '--records-only', '--set', 'kafka.tls=no', '--set', 'kafka.login=no'),
  );
  for (const machine of [second, third]) {
    const invitation = (await succeed(first.cli(['cluster', 'invite']))).split(' ').slice(2);
    await succeed(machine.setUp('join', ...invitation));
  }
  await cli(first, 'cluster balance --wait');
  const brokers = { nodes: [{ kafka: `127.0.0.1:${first.ports.kafka}` }] };
  const options = { idempotent: true, createPartitioner: () => () => 0 };
  const producer = kafkajs(brokers).producer(options);
  t.after(() => producer.disconnect());
  await producer.connect();
  for (const [topic, policy] of Object.entries(TOPICS)) {
    const settings = `--set max.message.bytes=${16 << 20} --set cleanup.policy=${policy}`;
    await cli(first, `topic create ${topic} --partitions 1 ${settings}`);
    for (const [i, value] of VALUES.entries()) {
      await producer.send({ topic, messages: [{ key: `${i}`, value }] });
    }
  }
  await cli(first, 'topic configure plain --set compression.type=lz4');

  await t.test("are read by Weir's client", () => assertRecords(second));

  await t.test('are backed up', async () => {
    await succeed(first.cli(['backup', 'keygen', key]));
    await cli(first, `backup run ${target} --once`);
    await succeed(first.cli(['backup', 'verify', target, '--key', key]));
  });

  await t.test('reach a wiped node, which then serves them alone', async () => {
    await third.stop();
    rmSync(join(third.dir, 'data'), { recursive: true });
    await whileRunning(third, async () => {
      await until('all replicas in sync', async () => {
        const { topics } = JSON.parse(await kcat(brokers, ['-L', '-J']));
        return topics.every(({ partitions }) => partitions[0].isrs.length === 3);
      });
      await until('equal replicas', () => cli(first, 'log verify'));
    });
    await Promise.all(machines.map((machine) => machine.stop()));
    await succeed(third.cli(['cluster', 'recover', '--yes']));
    await whileRunning(third, () => assertRecords(third));
  });

  await t.test('are restored, with the codec of their topic', async () => {
    await succeed(spare.setUp('restore', target, '--key', key, '--no-start'));
    await whileRunning(spare, async () => {
      await assertRecords(spare);
      assert.match(await cli(spare, 'topic describe plain'), /^compression.type +lz4$/m);
    });
  });
});
