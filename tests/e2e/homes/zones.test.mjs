// The copies of a video file are in different zones.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { homesSettled, kill } from '../lib/homes.mjs';
import { filesIn, segments, SMALL, studio } from '../lib/recording.mjs';

const segmentsOn = (node) =>
  new Set(
    filesIn(join(node.dir, 'data', 'store'))
      .filter((file) => file.endsWith('.m4s'))
      .map((file) => basename(file)),
  );

test('a new zone gets a copy of an older recording', async (t) => {
  const cluster = await Cluster.start(SMALL, undefined, 1, {
    fronts: 3,
    configOf: (name) => (name === 'n1' ? 'node.home = no' : ''),
    direct: 'only the disks matter',
  });
  t.after(() => cluster.stop());
  await homesSettled(cluster);
  const { playlist } = await (await studio(cluster, 'alice')).record(30);
  const { length } = await until('the recording', () => segments(cluster.nodes[0], playlist));
  assert.ok(length >= 10);

  const [emptiest] = [...cluster.fronts].sort((a, b) => segmentsOn(a).size - segmentsOn(b).size);
  await kill(cluster, emptiest);
  appendFileSync(emptiest.config, '\nnode.zone = far\n');
  emptiest.start();
  await until('all segments in the new zone', () => segmentsOn(emptiest).size >= length);
});
