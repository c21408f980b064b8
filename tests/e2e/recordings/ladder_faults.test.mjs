// Added renditions of recordings that have gaps, or that can't be decoded.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { recording } from '../lib/media.mjs';
import { filesIn, stream, studio } from '../lib/recording.mjs';
import { ffmpeg } from '../lib/whip/loss.mjs';
import { assertSameFrames, CONFIG, ladderOf, qualitiesOf, watch } from './ladder.mjs';

let site, node;
before(async () => {
  site = await Cluster.start(CONFIG, undefined, 1);
  [node] = site.nodes;
});
after(() => site?.stop());

test('it skips the gap of a crash', async () => {
  const mara = await studio(site, 'mara');
  const encoder = stream(node, mara.key, 30, { burst: 5 });
  await mara.live(5);
  await node.kill();
  await encoder.kill();
  node.start();
  await site.ready();
  const vod = await mara.record(6);
  assert.equal((await mara.timeline(vod.broadcast)).gaps[0].reason, 'lost');
  await watch(node, vod.playlist);
  await assertSameFrames(node, vod, '36p');
});

test('video that is too large for the decoder fails, and leaves no files', async () => {
  const dome = await studio(site, 'dome');
  const film = '-f lavfi -i color=red:s=4112x2320:r=2:d=5 -c:v libx264 -preset ultrafast -g 4';
  await ffmpeg(...film.split(' '), '-f', 'flv', `${node.rtmp}/${dome.key}`);
  const vod = await recording(node, 'dome');
  const finalState = async () => {
    await qualitiesOf(node, vod.playlist);
    const { state } = await ladderOf(dome, vod);
    return ['done', 'failed'].includes(state) && state;
  };
  assert.equal(await until('the end', finalState, 300_000, 250), 'failed');
  assert.deepEqual(await qualitiesOf(node, vod.playlist), ['source']);
  const isAdded = (file) => file.includes(`${vod.broadcast}/36px`);
  await until('the erasure', () => !filesIn(join(node.dir, 'data/store')).some(isAdded));
});
