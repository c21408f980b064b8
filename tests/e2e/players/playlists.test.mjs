// A broadcast with a reconnect and cuts follows the rules of HLS in both profiles, also at a relay.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Cluster, until } from '../lib/cluster.mjs';
import { offers, recording } from '../lib/media.mjs';
import { FPS, SMALL, stream, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { load } from './presentation.mjs';
import { validate } from './rules.mjs';

const CONFIG = `${SMALL}media.ladder = 54p30\nmedia.encode = always\nrelay.steering = no`;
const TV = '?profile=tv';
const B_FRAMES = 2; // a killed encoder may not have sent those before its last frame

async function assertIsValid(url) {
  const presentation = await load(url);
  assert.deepEqual(validate(presentation), {}, `${url}\n${presentation.text}`);
  return presentation;
}

/** Returns the default one. */
async function assertBothProfiles(url) {
  const tv = await assertIsValid(url + TV);
  for (const { url: where, segments, tags } of tv.playlists) {
    assert.ok(
      segments.every(({ media }) => media.tracks.length === 1),
      where,
    );
    assert.deepEqual(
      [tags.VERSION, tags['SERVER-CONTROL'], tags.PART],
      ['6', undefined, undefined],
    );
  }
  assert.equal(tv.renditions.filter(({ TYPE }) => TYPE === 'AUDIO').length, 1);
  return assertIsValid(url);
}

/** Decodes it with ffprobe. Returns the frames of the first video and the first audio. */
async function decoded(url) {
  const options = '-v error -count_frames -show_entries stream=codec_type,nb_read_frames -of json';
  const { stdout, stderr } = await promisify(execFile)('ffprobe', [...options.split(' '), url]);
  const frames = (type) =>
    Number(JSON.parse(stdout).streams.find((s) => s.codec_type === type).nb_read_frames);
  assert.equal(stderr, '');
  return { video: frames('video'), audio: frames('audio') };
}

test('playlists describe one continuous video', async (t) => {
  const cluster = await Cluster.startPlain(CONFIG, undefined, 1);
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  const mara = await studio(cluster, 'mara');
  const relay = await Relay.start(cluster);
  const first = stream(node, mara.key, 40, { burst: 14 });
  t.after(() => first.kill());
  const { broadcast, playlist } = await mara.live(14);
  await offers(node, 'mara', ['source', '54p']);

  await t.test('live', async () => {
    await until('six segments of each quality', async () => {
      const { playlists } = await load(`${node.http}/hls/mara/master.m3u8`);
      return playlists.every(({ segments }) => segments.length >= 6);
    });
    await assertBothProfiles(`${relay.http}/hls/mara/master.m3u8`);
  });

  await t.test('DVR with a cut', async () => {
    await mara.must('POST', '/cut', { from_ms: 4000, to_ms: 6000, exact: true });
    const { variants } = await assertBothProfiles(relay.http + playlist);
    assert.match(variants[0].URI, /\/omit-lost\.2-3\//);
  });

  await first.kill('SIGKILL');
  await stream(node, mara.key, 8).done;
  await recording(node, 'mara');
  const clip = await mara.must('POST', '/clips', {
    broadcast,
    from_ms: 2000,
    to_ms: 12_000,
    title: 'Clip',
  });
  await mara.must('POST', '/cut', { broadcast, from_ms: 0, to_ms: 2000 });
  const { duration_ms: durationMs, omitted } = await until('both cuts', async () => {
    const timeline = await mara.timeline(broadcast);
    return !timeline.live && timeline.cuts.length === 2 && timeline;
  });

  await t.test('the recording and a clip', async () => {
    assert.deepEqual(omitted, [
      { from_ms: 0, to_ms: 2000 },
      { from_ms: 4000, to_ms: 6000 },
    ]);
    await assertBothProfiles(node.http + clip.playlist);
    const { playlists } = await assertBothProfiles(node.http + playlist);
    assert.ok(playlists.every(({ tags }) => !('DISCONTINUITY' in tags)));
    const frames = await decoded(node.http + playlist);
    const missing = ((durationMs - 4000) * FPS) / 1000 - frames.video;
    assert.ok(missing >= -1 && missing <= 1 + B_FRAMES, `${missing} frames are missing`);
    assert.deepEqual(await decoded(node.http + playlist + TV), frames);
  });

  await t.test('protected video needs its guest link', async () => {
    const before = await load(node.http + playlist + TV);
    await mara.must('PUT', '/audience', { audience: 'invited', applies_to: 'all' });
    const link = await mara.must('POST', '/addresses', { broadcast, seconds: 600 });
    await assertBothProfiles(node.http + new URL(link.playlist).pathname);
    for (const { url, segments } of before.playlists) {
      for (const each of [url, segments.at(-1).url, segments[0].init])
        assert.ok(!(await fetch(each)).ok, each);
    }
  });
});
