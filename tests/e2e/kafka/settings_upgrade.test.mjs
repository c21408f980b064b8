// A topic of 0.3 has settings that Weir can't honour. The nodes are upgraded one by one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until, weir } from '../lib/cluster.mjs';
import { kcat, rawConnection, startKafka } from '../lib/kafka.mjs';
import { format3Program } from '../lib/released.mjs';
import { LOG_ONLY, withAdmin } from './created_topics.mjs';
import { managedBeat } from './group_clients.mjs';
import { CODECS, codecsOf, writeKeyed } from './keyed.mjs';

const STORED = {
  'compression.type': 'zstd',
  'max.message.bytes': '100000000',
  'min.insync.replicas': '3',
  'segment.bytes': '14',
  'unclean.leader.election.enable': 'true',
};

const UNSUPPORTED_VERSION = 35;
const NO_COORDINATOR = [14, 15, 16];

/** The coordinator's error for a join of KIP-848. */
async function joinError(nodes) {
  const found = await until('a coordinator', async () => {
    for (const node of nodes) {
      const socket = await rawConnection(node);
      const error = await managedBeat(socket, { group: 'new', topic: 'old' }).finally(() =>
        socket.destroy(),
      );
      if (!NO_COORDINATOR.includes(error)) return { error };
    }
    return null;
  });
  return found.error;
}

test('the topic keeps working, and new settings and groups wait for the last node', async (t) => {
  const prepare = (node) => Object.assign(node, { program: format3Program() });
  const cluster = await startKafka(LOG_ONLY, { prepare });
  t.after(() => cluster.stop());
  const settings = Object.entries(STORED).flatMap((pair) => ['--set', pair.join('=')]);
  await cluster.cli('topic', 'create', 'old', '--partitions', '3', ...settings);
  const configure = () =>
    cluster.cli('topic', 'configure', 'old', '--set', 'compression.zstd.level=6');
  for (const node of cluster.nodes) {
    await assert.rejects(configure(), { stderr: /Unknown topic setting|needs 0\.4/ });
    await node.kill('SIGTERM');
    if (node === cluster.nodes[2]) {
      assert.equal(await joinError(cluster.nodes.slice(0, 2)), UNSUPPORTED_VERSION);
    }
    Object.assign(node, { program: weir }).start();
    await until('all replicas in sync', async () => {
      const { topics } = JSON.parse(await kcat({ nodes: [node] }, ['-L', '-J', '-t', 'old']));
      return topics[0].partitions.filter(({ isrs }) => isrs.length === 3).length === 3;
    });
    await kcat(cluster, ['-P', '-t', 'old', '-p', '0', '-X', 'enable.idempotence=true'], node.name);
  }
  await until('the new setting', configure);
  await until('a group of KIP-848', async () => (await joinError(cluster.nodes)) === 0);
  assert.equal(await kcat(cluster, ['-C', '-e', '-t', 'old']), 'n1\nn2\nn3\n');
  const shown = JSON.parse(await cluster.cli('topic', 'describe', 'old', '--json')).settings;
  assert.deepEqual(shown, {
    'compression.type': 'producer',
    'min.insync.replicas': '2',
    'segment.bytes': '1048576',
    'unclean.leader.election.enable': 'false',
    'max.message.bytes': '16777216',
    'compression.zstd.level': '6',
  });
  const resources = [{ type: 2, name: 'old', configNames: Object.keys(STORED) }];
  const described = await withAdmin(cluster, (admin) => admin.describeConfigs({ resources }));
  const entries = described.resources[0].configEntries;
  assert.equal(entries.length, Object.keys(STORED).length);
  for (const { configName, configValue } of entries) assert.equal(configValue, shown[configName]);

  await writeKeyed(cluster, 'old', 'kept');
  assert.deepEqual(await codecsOf(cluster, 'old'), ['none', 'none', 'none', ...CODECS]);
  await cluster.cli('topic', 'configure', 'old', '--set', 'compression.type=zstd');
  await until('conversion, once the codec is set again', async () => {
    await kcat(cluster, ['-P', '-t', 'old', '-p', '0'], 'plain');
    return (await codecsOf(cluster, 'old')).at(-1) === 'zstd';
  });
});
