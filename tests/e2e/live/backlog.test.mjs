// Video that viewers have seen reaches the recording, although the disks were late or too few.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { test } from 'node:test';
import { launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Disk } from '../lib/disk.mjs';
import { counted, total } from '../lib/metrics.mjs';
import { bytesOf, sampleOf, segments, SMALL, stored, stream, studio } from '../lib/recording.mjs';
import { Witness } from './witness.mjs';

const CONFIG = `${SMALL}media.ladder = none\n`;
const BACKLOG_SEGMENTS = 4;

/** A stream on one node, whose disk for video has hung for some segments. */
async function behindBacklog(t, graceMs) {
  let disk;
  const cluster = await Cluster.startPlain(`${CONFIG}media.grace_ms = ${graceMs}`, undefined, 1, {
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
  const encoder = stream(node, mara.key, 60, { burst: 5 });
  t.after(() => encoder.kill());
  const { broadcast } = await mara.live(4);
  const witness = new Witness(t, [node], 'mara');
  await witness.progress([node], 1);
  disk.freeze();
  await witness.progress([node], BACKLOG_SEGMENTS);
  return { cluster, node, disk, mara, encoder, broadcast, witness };
}

const goesOffline = (node) =>
  until('the end', async () => !(await node.json('/api/channels/mara/broadcasts')).live);
const settles = (mara, broadcast) =>
  until('the backlog', async () => !(await mara.timeline(broadcast)).has_pending);
const segmentsOf = (node, broadcast) => segments(node, `/hls/mara/vod/${broadcast}.m3u8`);

/** The recording has each segment that the witness has loaded, and the disk has its bytes. */
async function assertIsRecorded(node, broadcast, witness) {
  const all = await segmentsOf(node, broadcast);
  const seen = [...witness.contents].filter(([path]) => path.includes(`${broadcast}/source/seg-`));
  assert.ok(seen.length > BACKLOG_SEGMENTS);
  for (const [path, hash] of seen) {
    assert.equal(all.find((one) => one.path === path)?.isGap, false, path);
    const bytes = await bytesOf(node, path);
    assert.equal(createHash('sha256').update(bytes).digest('hex'), hash);
    assert.deepEqual(stored(join(node.dir, 'data/store'), [await sampleOf(node, path)]), [path]);
  }
}

test('another encoder and the end wait for no disk, and lose no video', async (t) => {
  const { node, disk, mara, encoder, broadcast, witness } = await behindBacklog(t, 60_000);
  await encoder.kill('SIGKILL');
  const next = stream(node, mara.key, 60, { burst: 0 });
  t.after(() => next.kill());
  await witness.progress([node], 3);
  await mara.must('POST', '/end', {});
  await goesOffline(node);
  assert.equal((await mara.timeline(broadcast)).has_pending, true);
  const browser = await launch();
  t.after(() => browser.close());
  const page = await openAs(t, browser, node, mara.owner, `/mara/vod/${broadcast}`);
  const note = page.getByText('Part of this video is not saved yet');
  await note.waitFor();

  disk.thaw();
  await settles(mara, broadcast);
  await note.waitFor({ state: 'detached' });
  assert.deepEqual((await mara.timeline(broadcast)).gaps, []);
  await assertIsRecorded(node, broadcast, witness);
});

test('a backlog that is lost after the grace period is a gap of its length', async (t) => {
  const { node, disk, mara, encoder, broadcast } = await behindBacklog(t, 5000);
  await encoder.kill('SIGKILL');
  await goesOffline(node);
  const killed = node.kill('SIGKILL');
  disk.thaw();
  await killed;
  node.start();
  await settles(mara, broadcast);
  const { gaps } = await mara.timeline(broadcast);
  const missing = (await segmentsOf(node, broadcast)).filter(({ isGap }) => isGap);
  const missingMs = missing.reduce((sum, { from, to }) => sum + (to - from) * 1000, 0);
  const markedMs = gaps.reduce((sum, gap) => sum + gap.length_ms, 0);
  assert.ok(missingMs > 0 && Math.abs(markedMs - missingMs) < 100, `${markedMs} of ${missingMs}`);
  assert.deepEqual(new Set(gaps.map(({ reason }) => reason)), new Set(['lost']));
});

test('two disks record for three, and the third gets its copy later', async (t) => {
  const cluster = await Cluster.startPlain(`${CONFIG}media.replicas = 3`, undefined, 3);
  t.after(() => cluster.stop());
  const [first, , third] = cluster.nodes;
  const mara = await studio(cluster, 'mara');
  const earlier = await mara.record(4);
  await third.kill();
  const { broadcast } = await mara.record(8);
  await settles(mara, broadcast);
  assert.deepEqual((await mara.timeline(broadcast)).gaps, []);
  await until('the lack', async () => (await mara.timeline(broadcast)).lacks_copies);
  assert.equal((await mara.timeline(earlier.broadcast)).lacks_copies, undefined);
  await counted({ nodes: [first] }, 'weir_copies_lacking');
  await until('the status', async () => {
    const { nodes } = await cluster.admin('GET', '/api/admin/nodes');
    return nodes.some(({ problems = [] }) => problems.some(({ kind }) => kind === 'copies'));
  });

  const all = await segmentsOf(first, broadcast);
  const samples = await Promise.all(all.slice(0, 4).map(({ path }) => sampleOf(first, path)));
  third.start();
  await until('the copies', () => stored(join(third.dir, 'data/store'), samples).length === 4);
  await until('no lack', async () => (await total(cluster, 'weir_copies_lacking')) === 0);
  await until('the timeline', async () => !(await mara.timeline(broadcast)).lacks_copies);
});
