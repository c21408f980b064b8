// So many groups in one partition that their list and their lag take many slices.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { until, weir } from '../lib/cluster.mjs';
import { kcat, rawConnection, startKafka } from '../lib/kafka.mjs';
import { total } from '../lib/metrics.mjs';
import { LOG_ONLY } from './created_topics.mjs';
import { commitOffsets } from './group_clients.mjs';

const GROUPS = (50_000 / 4) * 3; // one user's share
const SERIES = 1000;
const NAMES = Array.from({ length: GROUPS }, (_, i) => `${i % 100}-${i}`.padEnd(255, '.'));

/** Every hundredth group lags by one record. */
async function commitAll(node) {
  const left = [...NAMES];
  async function commitSome() {
    const socket = await rawConnection(node);
    for (let name = left.pop(); name; name = left.pop()) {
      const offsets = [{ partition: 0, offset: name.startsWith('7-') ? 0 : 1 }];
      assert.deepEqual(await commitOffsets(socket, name, 'jobs', offsets), [0]);
    }
    socket.destroy();
  }
  await Promise.all(Array.from({ length: 50 }, commitSome));
}

test('each group is listed and measured once', async (t) => {
  const cluster = await startKafka([...LOG_ONLY, 'log.topic = groups partitions=1'], { nodes: 1 });
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  const file = join(cluster.dir, 'password');
  await cluster.cli('topic', 'create', 'jobs', '--partitions', '1');
  writeFileSync(file, await cluster.cli('access', 'add', 'shop'), { mode: 0o600 });
  await cluster.cli('access', 'allow', 'shop', 'read', '--group', '7-*');
  await kcat(cluster, ['-P', '-t', 'jobs'], 'first');
  await commitAll(node);

  async function listed(...login) {
    const args = ['log', 'groups', '--config', node.config, '--json', ...login];
    const { stdout } = await promisify(execFile)(weir, args, { maxBuffer: Infinity });
    return JSON.parse(stdout)
      .map(({ group }) => group)
      .sort();
  }
  const lagging = NAMES.filter((name) => name.startsWith('7-')).sort();
  assert.deepEqual(await listed(), [...NAMES].sort());
  assert.deepEqual(await listed('--login', 'shop', '--password-file', file), lagging);

  async function isMeasured() {
    const omitted = await total(cluster, 'weir_group_lag_omitted');
    const lag = await total(cluster, 'weir_group_lag_records');
    return omitted === GROUPS - SERIES && lag === lagging.length;
  }
  await until('a whole round', isMeasured, 120_000, 500);
});
