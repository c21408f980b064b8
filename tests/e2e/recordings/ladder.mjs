// For the tests of renditions that are added to a recording.
import assert from 'node:assert/strict';
import { until } from '../lib/cluster.mjs';
import { masterPlaylist } from '../lib/hls.mjs';
import { probe } from '../lib/media.mjs';
import { SMALL } from '../lib/recording.mjs';

export const CONFIG = `${SMALL}media.ladder = 72p 36p audio\nmedia.encode = on_demand\n`;
export const ALL = ['source', '72p', '36p', 'audio'];
const LIMIT_MS = 300_000; // the converter gets only idle CPU time

export const ladderOf = (channel, vod) =>
  channel.must('GET', `/broadcasts/${vod.broadcast}/ladder`);

export function reaches(channel, vod, state) {
  return until(state, async () => (await ladderOf(channel, vod)).state === state, LIMIT_MS, 250);
}

export async function qualitiesOf(server, master) {
  return (await masterPlaylist(server, master)).map((uri) => /(\w+)\.m3u8/.exec(uri)[1]);
}

/** Requests the master playlist until it has these qualities. */
export function watch(server, master, names = ALL) {
  const hasAll = async () => {
    assert.deepEqual(await qualitiesOf(server, master), names);
    return true;
  };
  return until('the added qualities', hasAll, LIMIT_MS, 250);
}

/** Each frame of the source is there, at its time. Resolves with the quality's streams. */
export async function assertSameFrames(node, vod, name) {
  const source = await probe(node.http + vod.of('source'));
  const own = await probe(node.http + vod.of(name));
  assert.deepEqual(own.audio?.times, source.audio?.times);
  if (name !== 'audio') assert.deepEqual(own.video.times, source.video.times);
  return own;
}
