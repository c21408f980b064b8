// A node starts from an old copy of its data folder while the original is down.
import assert from 'node:assert/strict';
import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';

const CONFIG = `node.roles = log
log.own_topics = no
log.free_mib_min = 1
log.topic = notes partitions=1
log.topic = groups partitions=1
log.topic = meta partitions=1
logging.level = debug`;

const logOf = (node) => readFileSync(node.log, 'utf8');
const highest = (node, pattern) =>
  Math.max(0, ...[...logOf(node).matchAll(pattern)].map(([, step]) => Number(step)));

test('an old copy forms no majority with a node that lacks records, and rejoins', async (t) => {
  const cluster = await Cluster.start(CONFIG, undefined, 3, { direct: 'it has only the log' });
  t.after(() => cluster.stop());
  const [n1, n2, n3] = cluster.nodes;
  const [folder, copy] = ['data', 'copy'].map((name) => join(n3.dir, name));
  const produce = (n) => cluster.cli('log', 'produce', 'notes', '--records', String(n));
  const count = async () =>
    (await cluster.cli('log', 'consume', 'notes', '--format', 'crc')).trim().split('\n').length;

  await produce(1);
  await until('n2 knows n3', () => highest(n2, /history_noted id=3 step=(\d+)/g));
  await n3.kill('SIGTERM');
  cpSync(folder, copy, { recursive: true });
  // A step may have reached the disk without its line in the log.
  const copied = highest(n3, /history_step step=(\d+)/g) + 1;
  const noted = () => highest(n2, /history_noted id=3 step=(\d+)/g);
  for (let start = 0; start < 2; start++) {
    const before = noted();
    await n3.kill('SIGTERM');
    n3.start();
    await until('n2 has noted the start', () => noted() > before);
  }
  await until('n2 knows more than the copy', () => noted() > copied);
  assert.doesNotMatch(cluster.nodes.map(logOf).join(), /old_copy/);

  await n2.kill('SIGTERM');
  await produce(5);
  await Promise.all([n1.kill(), n3.kill()]);
  rmSync(folder, { recursive: true });
  renameSync(copy, folder);
  n2.start();
  n3.start();
  await until('the copy is detected', () => /old_copy/.test(logOf(n3)));
  await assert.rejects(
    cluster.cli('log', 'produce', 'notes', '--records', '1', '--timeout', '1500'),
  );

  n1.start();
  await cluster.cli('cluster', 'balance', '--wait');
  await cluster.cli('log', 'verify');
  assert.equal(await count(), 6);
  assert.equal(logOf(n3).match(/old_copy/g).length, 1);
});
