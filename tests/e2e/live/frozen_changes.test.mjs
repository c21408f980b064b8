// What viewers and the encoder begin while the only disk is frozen.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { Disk } from '../lib/disk.mjs';
import { total } from '../lib/metrics.mjs';
import { bytesOf, SMALL, stream, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { Witness } from './witness.mjs';

const CONFIG = `${SMALL}media.ladder = 90p\nmedia.encode = on_demand\nrelay.steering = no`;

/** Loads the newest init segment and part, as a new viewer does. Returns the former. */
function startWatching(server, rendition) {
  return until(rendition, async () => {
    const playlist = String(await bytesOf(server, `/hls/mara/${rendition}.m3u8`));
    const newest = (tag) => [...playlist.matchAll(`#EXT-X-${tag}:.*URI="(.*?)"`)].at(-1)[1];
    await bytesOf(server, `/hls/mara/${newest('PART')}`);
    return bytesOf(server, `/hls/mara/${newest('MAP')}`);
  });
}

test('first viewers, a paused quality and a returning encoder need no write', async (t) => {
  let disk;
  const cluster = await Cluster.startPlain(CONFIG, undefined, 1, {
    prepare({ dir }) {
      disk = Disk.make(join(dir, 'disk'), join(dir, 'data'), 512);
    },
  });
  t.after(() => {
    disk.thaw();
    return cluster.stop(() => disk.close());
  });
  const [node] = cluster.nodes;
  const relay = await Relay.start(cluster);
  const mara = await studio(cluster, 'mara');
  await mara.must('PUT', '/settings', { placeholder: true });
  let encoder = stream(node, mara.key, 120, { burst: 0 });
  t.after(() => encoder.kill());
  const { broadcast } = await mara.live(12); // the unread thumbnail has left the cache
  const witness = new Witness(t, [node], 'mara');
  assert.equal(await total(cluster, 'weir_transcode_paused_qualities'), 1);

  disk.freeze();
  await until('a backlog', async () => (await total(cluster, 'weir_recorder_lag_seconds')) >= 6);
  await until('the thumbnail', () => bytesOf(relay, `/hls/mara/${broadcast}/thumb.jpg`));
  const init = await startWatching(relay, 'source');
  await startWatching(relay, '90p');

  await encoder.kill('SIGKILL');
  encoder = stream(node, mara.key, 90, { burst: 0, size: '256x144' });
  await witness.progress([node], 2);
  await until('the new size', async () => !init.equals(await startWatching(relay, 'source')));

  disk.thaw();
  assert.equal((await mara.live(2 * witness.newest)).broadcast, broadcast);
  assert.deepEqual((await mara.timeline(broadcast)).gaps, []);
  assert.equal(await total(cluster, 'weir_ingest_assignments_total'), 1);
});
