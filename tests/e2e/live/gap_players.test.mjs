// A recording lacks the video from a time when the disk was full.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { Disk } from '../lib/disk.mjs';
import { recording } from '../lib/media.mjs';
import { bytesOf, FPS, segments, SMALL, statusOf, stream, studio } from '../lib/recording.mjs';
import { assertPlaysThrough } from './witness.mjs';

const CONFIG = `${SMALL.replace('free_mib_min = 1', 'free_mib_min = 64')}media.ladder = none`;

test('live viewers get that video, and players of the recording skip it', async (t) => {
  let disk;
  const cluster = await Cluster.start(CONFIG, undefined, 1, {
    plain: 'one node',
    direct: 'it tests no address',
    prepare({ dir }) {
      disk = Disk.make(join(dir, 'disk'), join(dir, 'data/store'), 512);
    },
  });
  t.after(() => cluster.stop(() => disk.close()));
  const [node] = cluster.nodes;
  const mara = await studio(cluster, 'mara');
  const encoder = stream(node, mara.key, 150, { burst: 5 });
  t.after(() => encoder.kill());
  const { playlist } = await mara.live(4);
  const gaps = async () => (await segments(node, playlist)).filter(({ isGap }) => isGap);

  const filler = join(disk.at, 'filler');
  execFileSync('fallocate', ['-l', '420M', filler]);
  await until('gaps', async () => (await gaps()).length >= 4);
  const { path } = (await gaps()).at(-1);
  assert.equal(await statusOf(node, path.replace('gap-', 'seg-')), 200);
  assert.doesNotMatch(String(await bytesOf(node, '/hls/mara/source.m3u8')), /GAP/);

  rmSync(filler);
  await until('recorded video', async () => !(await segments(node, playlist)).at(-1).isGap);
  await encoder.stop();
  await recording(node, 'mara');
  const kept = (await segments(node, playlist)).filter(({ isGap }) => !isGap);
  const seconds = kept.reduce((sum, { from, to }) => sum + to - from, 0);
  await assertPlaysThrough(t, node.http + playlist, seconds * FPS);
});
