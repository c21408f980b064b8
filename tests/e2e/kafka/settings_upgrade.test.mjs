// A topic of 0.3 has settings that are now refused. The nodes are upgraded one by one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until, weir } from '../lib/cluster.mjs';
import { kcat, startKafka } from '../lib/kafka.mjs';
import { releasedProgram } from '../lib/released.mjs';
import { LOG_ONLY } from './created_topics.mjs';

const STORED = {
  'compression.type': 'zstd',
  'max.message.bytes': '100000000',
  'min.insync.replicas': '3',
  'segment.bytes': '14',
  'unclean.leader.election.enable': 'true',
};

test('the topic keeps working, and new settings wait for the last node', async (t) => {
  const prepare = (node) => Object.assign(node, { program: releasedProgram() });
  const cluster = await startKafka(LOG_ONLY, { prepare });
  t.after(() => cluster.stop());
  const settings = Object.entries(STORED).flatMap((pair) => ['--set', pair.join('=')]);
  await cluster.cli('topic', 'create', 'old', '--partitions', '3', ...settings);
  const configure = () =>
    cluster.cli('topic', 'configure', 'old', '--set', 'compression.zstd.level=6');
  for (const node of cluster.nodes) {
    await assert.rejects(configure(), { stderr: /Unknown topic setting|needs 0\.4/ });
    await node.kill('SIGTERM');
    Object.assign(node, { program: weir }).start();
    await until('all replicas in sync', async () => {
      const { topics } = JSON.parse(await kcat({ nodes: [node] }, ['-L', '-J', '-t', 'old']));
      return topics[0].partitions.filter(({ isrs }) => isrs.length === 3).length === 3;
    });
    await kcat(cluster, ['-P', '-t', 'old', '-p', '0', '-X', 'enable.idempotence=true'], node.name);
  }
  await until('the new setting', configure);
  assert.equal(await kcat(cluster, ['-C', '-e', '-t', 'old']), 'n1\nn2\nn3\n');
  const shown = JSON.parse(await cluster.cli('topic', 'describe', 'old', '--json')).settings;
  assert.deepEqual(shown, {
    ...STORED,
    'max.message.bytes': '16777216',
    'compression.zstd.level': '6',
  });
});
