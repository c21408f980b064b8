// The case of `weir cluster partitions`, which needs a divided cluster of its own.
import assert from 'node:assert/strict';
import { Cluster } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';

export async function checkPartitions(undivided, run, t) {
  await assert.rejects(undivided.cli('cluster', 'partitions', '2'), /not divided: .*homes.divide/);
  const divided = await Cluster.start(SMALL, undefined, 1, { fronts: 1, direct: 'no viewers' });
  t.after(() => divided.stop());
  const config = ['--config', divided.nodes[0].config];
  assert.equal(await run('2', '--wait', { config }), 'partitions added\n');
  assert.match(await divided.cli('cluster', 'homes'), /2 partitions/);
}
