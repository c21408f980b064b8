// How segments reach the disks: across a finalization, and beyond the memory budget.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { Disk } from '../lib/disk.mjs';
import { counted, total } from '../lib/metrics.mjs';
import { sampleOf, segments, SMALL, stored, stream, studio } from '../lib/recording.mjs';
import { format4Program, upgradeReaches } from '../lib/released.mjs';
import { Witness } from './witness.mjs';

const CONFIG = `${SMALL}media.ladder = none\n`;

test('a stream goes on through the finalization, and is stored twice', async (t) => {
  const prepare = (node) => Object.assign(node, { program: format4Program() });
  const cluster = await Cluster.startPlain(CONFIG, undefined, 3, { prepare });
  t.after(() => cluster.stop());
  const { nodes } = cluster;
  const mara = await studio(cluster, 'mara');
  await Promise.all(nodes.map((node) => node.kill()));
  for (const node of nodes) Object.assign(node, { program: weir }).start();
  await upgradeReaches(cluster, 'pending');

  const encoder = stream(nodes[0], mara.key, 150, { burst: 4 });
  t.after(() => encoder.kill());
  const witness = new Witness(t, nodes, 'mara');
  await witness.progress(nodes, 2);
  assert.equal(await total(cluster, 'weir_journal_writers'), 0);
  await cluster.cli('cluster', 'finalize');
  await counted(cluster, 'weir_journal_sent_bytes_total');
  await witness.progress(nodes, 3);

  const last = witness.newest - 1;
  const { broadcast } = await mara.live(2 * last + 1.9);
  const playlist = await (await nodes[1].get('/hls/mara/source.m3u8')).text();
  assert.doesNotMatch(playlist, /DISCONTINUITY\n/);
  assert.deepEqual(await witness.missingAt(nodes[2]), []);
  const sample = await sampleOf(nodes[0], `/hls/mara/${broadcast}/source/seg-${last}.m4s`);
  const hasCopy = ({ dir }) => stored(join(dir, 'data/store'), [sample]).length > 0;
  assert.ok(nodes.filter(hasCopy).length >= 2);
});

test('beyond its budget a stream plays on, and is recorded again later', async (t) => {
  let disk;
  const cluster = await Cluster.startPlain(`${CONFIG}media.unrecorded_mib = 1`, undefined, 1, {
    prepare({ dir }) {
      disk = Disk.make(join(dir, 'disk'), join(dir, 'data/store'), 256);
    },
  });
  t.after(() => {
    disk.thaw();
    return cluster.stop(() => disk.close());
  });
  const [node] = cluster.nodes;
  const mara = await studio(cluster, 'mara');
  const encoder = stream(node, mara.key, 200, { burst: 5 });
  t.after(() => encoder.kill());
  const { broadcast } = await mara.live(4);
  const witness = new Witness(t, [node], 'mara');
  disk.freeze();
  encoder.hurry(70);
  await until('the backlog', () => witness.newest >= 34);
  await counted(cluster, 'weir_recorder_gap_parts_total');
  await counted(cluster, 'weir_recorder_lag_seconds');
  await until('free memory', async () => (await total(cluster, 'weir_store_held_bytes')) < 1.5e6);
  await witness.progress([node], 1);

  disk.thaw();
  await mara.live(2 * witness.newest);
  const { gaps } = await mara.timeline(broadcast);
  assert.deepEqual(new Set(gaps.map(({ reason }) => reason)), new Set(['no_memory']));
  const all = await segments(node, `/hls/mara/vod/${broadcast}.m3u8`);
  assert.ok(!all.at(-1).isGap);
  for (const { path } of all.filter(({ isGap }) => !isGap)) {
    assert.deepEqual(stored(join(node.dir, 'data/store'), [await sampleOf(node, path)]), [path]);
  }
});
