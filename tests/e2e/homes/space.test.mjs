// Full disks at a channel's homes. media.free_mib_min stands in for them.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { homes, homesOf, homesSettled } from '../lib/homes.mjs';
import { counted } from '../lib/metrics.mjs';
import { segments, SMALL, stream, studio } from '../lib/recording.mjs';

let cluster, channel;
const full = [];

async function fill(node) {
  await node.kill('SIGTERM');
  appendFileSync(node.config, '\nmedia.free_mib_min = 1048576\n');
  node.start();
  full.push(node);
  await until(`the full disk of ${node.name}`, async () => {
    const { nodes } = await homes(cluster);
    return nodes.find(({ name }) => name === node.name).full;
  });
}

before(async () => {
  cluster = await Cluster.start(SMALL, undefined, 1, {
    fronts: 4,
    configOf: (name) => (name === 'n1' ? 'node.home = no' : ''),
    direct: 'only the disks matter',
  });
  channel = await studio(cluster, 'alice');
});
after(() => cluster?.stop());

test('a channel records although two of its homes are full', async () => {
  for (const node of (await homesOf(cluster, 'alice')).slice(0, 2)) await fill(node);
  // The writer learns the new homes up to a second after the controller, and the stream is shorter.
  assert.deepEqual((await homesSettled(cluster)).without_space, []);
  const { playlist } = await channel.record(6);
  const { length } = await until('the recording', () => segments(cluster.nodes[0], playlist));
  assert.ok(length >= 3);

  const doctor = () => cluster.cli('doctor', 'cluster').catch(({ stdout }) => stdout);
  const finding = new RegExp(`${full[0].name}: the disk is too full for video`);
  await until('the finding', async () => finding.test(await doctor()));
});

test('without space, the owner and the operator get the cause', async (t) => {
  for (const node of cluster.fronts.filter((front) => !full.includes(front))) await fill(node);
  const encoder = stream(cluster.nodes[0], channel.key, 90, { rate: 1 });
  t.after(() => encoder.kill());

  await counted(cluster, 'weir_homes_without_space');
  await counted(cluster, 'weir_disk_video_full', full.length - 1);
  const failure = () =>
    cluster.cli('cluster', 'status').then(
      () => '',
      ({ stdout }) => stdout,
    );
  await until('the status', async () => /DISK FULL.*^NO SPACE/ms.test(await failure()));

  const refusal = async () => (await channel.ask('GET', '/health')).refusal;
  assert.match((await until('the refusal', refusal, 120_000, 500)).reason, /disk is full/);
  const { recording } = await channel.must('GET', '/health');
  assert.deepEqual(recording, { state: 'stopped', reason: 'no_space' });
  await channel.live(36); // longer than the grace time
});
