// The settings that start compaction, and the codecs of what it leaves.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { kcat, startKafka } from '../lib/kafka.mjs';
import { CODECS, codecsOf, createCompacted, keysOf, writeKeyed } from './keyed.mjs';

const PATIENCE_MS = 120_000;

let cluster;
before(async () => {
  cluster = await startKafka(['node.roles = log']);
});
after(() => cluster?.stop());

const set = (topic, setting) => cluster.cli('topic', 'configure', topic, '--set', setting);
const write = (topic, line) => kcat(cluster, ['-P', '-t', topic, '-K:', '-Z'], `${line}\n`);
const countHot = async (topic) => (await keysOf(cluster, topic)).filter((k) => k === 'hot').length;

function compacted(topic) {
  return until(
    `compaction of ${topic}`,
    async () => (await countHot(topic)) === 1,
    PATIENCE_MS,
    300,
  );
}

test('the dirty ratio and both lags decide when an idle topic is compacted', async () => {
  const topics = {
    young: 'min.compaction.lag.ms=172800000',
    lazy: 'min.cleanable.dirty.ratio=1',
    eager: 'min.cleanable.dirty.ratio=0',
  };
  for (const [topic, setting] of Object.entries(topics)) {
    await createCompacted(cluster, topic, 'segment.ms=100', setting);
    await writeKeyed(cluster, topic, 'key');
  }
  await compacted('eager');
  await write('eager', 'hot:little');
  await compacted('eager');
  assert.ok((await countHot('young')) >= CODECS.length);
  assert.ok((await countHot('lazy')) >= CODECS.length);
  await set('young', 'min.compaction.lag.ms=1000');
  await set('lazy', 'max.compaction.lag.ms=1000');
  await compacted('young');
  await compacted('lazy');
  assert.deepEqual(await codecsOf(cluster, 'lazy'), CODECS);
});

test('a null value stays for delete.retention.ms, and leaves with a later round', async () => {
  await write('eager', 'hot:');
  await compacted('eager');
  await set('eager', 'delete.retention.ms=0');
  const isGone = async () => {
    await write('eager', 'other:1');
    return (await countHot('eager')) === 0;
  };
  await until('the removal of the null value', isGone, PATIENCE_MS, 500);
});

test('nodes that restart while another one is down keep the codecs', async () => {
  await createCompacted(cluster, 'state');
  const keys = await writeKeyed(cluster, 'state', 'key');
  const [away, ...others] = [...cluster.nodes].reverse();
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of others) node.start();
  await until('the change', () => set('state', 'max.compaction.lag.ms=1'), PATIENCE_MS, 300);
  await compacted('state');
  assert.deepEqual(await keysOf(cluster, 'state'), [...keys, 'hot']);
  assert.deepEqual(await codecsOf(cluster, 'state'), CODECS);
  away.start();
  await until('equal replicas', () => cluster.cli('log', 'verify'), PATIENCE_MS, 500);
});
