// A rerun has the pictures of its recordings, whatever their format and wherever they are stored.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startBucket } from '../lib/bucket.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { allNodes } from '../lib/homes.mjs';
import { makeClip, pictures } from '../lib/inputs.mjs';
import { recording } from '../lib/media.mjs';
import { bytesOf, filesIn, FPS, SMALL, studio } from '../lib/recording.mjs';
import { replay } from '../lib/replay.mjs';
import { loopOf, minuteOf, onAir } from './rerun.mjs';

const NAME = 'replay';

/** The hashes of all pictures of the source. Each init segment gets a decoder of its own. */
async function picturesOf(node, one) {
  const playlist = one.of('source');
  const text = String(await bytesOf(node, playlist)).replace(/#EXT-X-GAP\n.*\n.*\n/g, '');
  const file = join(node.cluster.dir, 'stretch.mp4');
  const all = [];
  for (const stretch of text.split('#EXT-X-MAP').slice(1)) {
    const paths = stretch
      .match(/[^\s"]+\.(mp4|m4s)/g)
      .map((uri) => new URL(uri, node.http + playlist).pathname);
    writeFileSync(file, Buffer.concat(await Promise.all(paths.map((path) => bytesOf(node, path)))));
    all.push(...(await pictures(file)));
  }
  return all;
}

async function startSite(t, config, prepare = () => {}) {
  const cluster = await Cluster.start(SMALL + config, undefined, 1);
  t.after(() => cluster.stop());
  await prepare(cluster);
  const files = () => allNodes(cluster).flatMap((n) => filesIn(join(n.dir, 'data/store')));
  return { ...(await studio(cluster, NAME)), node: cluster.nodes[0], files };
}

async function recordClip({ node, key }, options) {
  const codecs = `${options} -c:v libx264 -preset ultrafast`.split(' ');
  const clip = await makeClip(join(node.cluster.dir, 'clip.flv'), codecs);
  const args = ['-v', 'error', '-nostdin', '-re', '-i', clip, '-c', 'copy', '-f', 'flv'];
  await new Child('ffmpeg', [...args, `${node.rtmp}/${key}`]).ended;
  return recording(node, NAME);
}

async function recordReplay(site, name) {
  const encoder = replay(name, site.node, site.key);
  await site.live(3);
  await encoder.stop();
  return recording(site.node, NAME);
}

test('packed recordings with a cut, other sizes and codecs, or no sound, play once', async (t) => {
  const site = await startSite(t, 'media.pack_after_ms = 0');
  const { node } = site;
  const all = [await site.record(6), await recordReplay(site, 'hevc')];
  all.push(await recordClip(site, '-an -s 128x96'), await recordReplay(site, 'av1_opus'), all[0]);
  await site.must('POST', '/cut', { broadcast: all[0].broadcast, from_ms: 2500, to_ms: 3500 });
  await until('packs', () => !site.files().some((file) => file.endsWith('.m4s')));
  const start = minuteOf(Date.now() + 65_000);
  const event = await site.must(
    'POST',
    '/schedule',
    loopOf(all, { start, loop: false, record: true }),
  );
  const expected = [];
  for (const one of all) expected.push(...(await picturesOf(node, one)));
  await until('the start', () => Date.now() > event.start_ms, 120_000);
  await onAir(node, NAME);
  const rerun = await recording(node, NAME);
  t.diagnostic(`${expected.length} pictures, ${rerun.started_ms - event.start_ms} ms late`);
  assert.equal(rerun.rerun, true);
  const played = await picturesOf(node, rerun);
  // A busy machine may start late. The first recording comes again at the end.
  assert.deepEqual(played, expected.slice(Math.min(expected.length - played.length, 4 * FPS)));
});

test('a recording of a high bit rate in the bucket plays as a loop', async (t) => {
  const bucket = await startBucket();
  t.after(() => bucket.close());
  const site = await startSite(t, `${bucket.config}s3.after_ms = 1s`, (cluster) =>
    bucket.open(join(cluster.dir, 'bucket')),
  );
  const one = await recordClip(site, '-c:a aac -qp 1 -vf noise=alls=100:allf=t');
  await until('the move', () => site.files().length === 0);
  const event = await site.must('POST', '/schedule', loopOf([one], { record: true }));
  await site.live(9);
  await site.must('DELETE', `/schedule/${event.id}`);
  const played = await picturesOf(site.node, await recording(site.node, NAME));
  assert.ok(played.join().includes((await picturesOf(site.node, one)).join()));
});
