// Added renditions of recordings that have gaps, or that can't be decoded.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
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

function finalLadder(channel, vod) {
  const read = async () => {
    await qualitiesOf(node, vod.playlist);
    const ladder = await ladderOf(channel, vod);
    return ['done', 'failed'].includes(ladder.state) && ladder;
  };
  return until('the end', read, 300_000, 250);
}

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
  assert.deepEqual((await ladderOf(mara, vod)).incomplete, []);
});

test('video that is too large for the decoder leaves no files, and audio is added', async () => {
  const dome = await studio(site, 'dome');
  const film = '-f lavfi -i color=red:s=4112x2320:r=2:d=5 -c:v libx264 -preset ultrafast -g 4';
  await ffmpeg(
    ...`-f lavfi -i sine=d=5 ${film} -c:a aac`.split(' '),
    '-f',
    'flv',
    `${node.rtmp}/${dome.key}`,
  );
  const vod = await recording(node, 'dome');
  const { state, missing } = await finalLadder(dome, vod);
  assert.deepEqual([state, missing], ['failed', ['36p', '72p']]);
  await watch(node, vod.playlist, ['source', 'audio']);
  const isAdded = (file) => file.includes(`${vod.broadcast}/36px`);
  await until('the erasure', () => !filesIn(join(node.dir, 'data/store')).some(isAdded));
});

/** Makes the slices of these frames refer to a PPS that does not exist. */
function damage(flv, from, to) {
  let frame = -1;
  for (let tag = 13; tag < flv.length; tag += flv.readUIntBE(tag + 1, 3) + 15) {
    const isFrame = flv[tag] === 9 && flv[tag + 12] === 1;
    if (isFrame && ++frame >= from && frame < to) flv.writeUInt16BE(0xc1ff, tag + 21);
  }
  return flv;
}

for (const [name, frames, from, to, state, incomplete] of [
  ['none', 300, 0, 0, 'done', []],
  ['early', 300, 20, 21, 'done', ['36p']],
  ['late', 300, 295, 300, 'done', ['36p']],
  ['most', 1200, 150, 1100, 'failed', []],
]) {
  test(`frames that can't be decoded are reported: ${name}`, async () => {
    const channel = await studio(site, `lost_${name}`);
    await site.cli('channel', 'set', `lost_${name}`, 'ladder', '36p');
    const file = join(site.dir, `${name}.flv`);
    const film = `-f lavfi -i testsrc2=s=96x64:r=60 -frames:v ${frames} -c:v libx264 -g 60`;
    await ffmpeg(...film.split(' '), file);
    writeFileSync(file, damage(readFileSync(file), from, to));
    await ffmpeg('-i', file, '-c', 'copy', '-f', 'flv', `${node.rtmp}/${channel.key}`);
    const ladder = await finalLadder(channel, await recording(node, `lost_${name}`));
    assert.deepEqual([ladder.state, ladder.incomplete], [state, incomplete]);
  });
}
