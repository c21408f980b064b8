// Added renditions of difficult sources, and in the web app.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { launch, openAs, playerState } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { mediaPlaylist } from '../lib/hls.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { probe, recording } from '../lib/media.mjs';
import { bytesOf, segments, stream, studio } from '../lib/recording.mjs';
import { assertSameFrames, CONFIG, ladderOf, qualitiesOf, reaches, watch } from './ladder.mjs';

const H264 = ['-c:v', 'libx264', '-preset', 'ultrafast'];
const HEVC = ['-c:v', 'libx265', '-preset', 'ultrafast', '-x265-params', 'log-level=none'];
const HEVC_B_FRAMES = 3;

let site, node;
before(async () => {
  site = await Cluster.start(CONFIG, undefined, 1, { srt: true });
  [node] = site.nodes;
});
after(() => site?.stop());

/** The number of video samples. In each fragment, their run follows a `tfhd` of track 1. */
async function framesIn(path) {
  const bytes = await bytesOf(node, path);
  let frames = 0;
  for (let at = bytes.indexOf('tfhd'); at > 0; at = bytes.indexOf('tfhd', at + 1)) {
    if (bytes.readUInt32BE(at + 8) !== 1) continue;
    frames += bytes.readUInt32BE(bytes.indexOf('trun', at) + 8);
  }
  return frames;
}

test('it follows changes of codec and size, and skips cuts', async () => {
  const lake = await studio(site, 'lake');
  await site.cli('channel', 'set', 'lake', 'ladder', 'none');
  const inputs = [
    [...H264, '-s', '192x108', '-an'],
    [...HEVC, '-s', '128x96', '-c:a', 'libopus'],
    [...H264, '-s', '160x90', '-c:a', 'aac', '-g', '120'],
  ];
  for (const [i, codecs] of inputs.entries()) {
    const clip = await makeClip(join(site.dir, `${i}.mp4`), codecs);
    const encoder = send(
      clip,
      `${node.srt}?tlpktdrop=0&connect_timeout=30000&streamid=${lake.key}`,
    );
    await lake.live(7 * (i + 1));
    await encoder.kill(i + 1 < inputs.length ? 'SIGKILL' : 'SIGINT');
  }
  const vod = await recording(node, 'lake');
  await lake.must('POST', '/cut', { broadcast: vod.broadcast, from_ms: 2500, to_ms: 3000 });
  await site.cli('channel', 'set', 'lake', 'ladder', '36p audio');
  await watch(node, vod.playlist, ['source', '36p', 'audio']);
  assert.deepEqual((await ladderOf(lake, vod)).incomplete, []);
  const all = await segments(node, vod.playlist);
  const [source, own] = ['/source/', '/36px'].map((f) => all.filter((s) => s.path.includes(f)));
  const frames = (list) => Promise.all(list.map((s) => (s.isGap ? 0 : framesIn(s.path))));
  const [got, wanted] = [await frames(own), await frames(source)];
  assert.deepEqual(got.map(Boolean), wanted.map(Boolean));
  // The leading frames of an open GOP are shown in the segment before their own.
  assert.ok(
    got.every((n, i) => Math.abs(n - wanted[i]) <= HEVC_B_FRAMES),
    `${got}; ${wanted}`,
  );
  assert.ok((await probe(node.http + vod.of('audio'))).audio.times.at(-1) > 20);
});

test('a partial quality is replaced, and its URLs keep their bytes', async () => {
  const pond = await studio(site, 'pond');
  const encoder = stream(node, pond.key, 40, { burst: 14 });
  await pond.live(12);
  const { parsed } = await until('72p', () => mediaPlaylist(node, '/hls/pond/72p.m3u8'));
  const path = `/hls/pond/${parsed.segments[0].uri}`;
  const live = await bytesOf(node, path);
  encoder.hurry(40);
  await encoder.done;
  const vod = await recording(node, 'pond');
  assert.deepEqual(await qualitiesOf(node, vod.playlist), ['source']);
  await watch(node, vod.playlist);
  assert.doesNotMatch((await mediaPlaylist(node, vod.of('72p'))).text, /source/);
  await assertSameFrames(node, vod, '72p');
  assert.ok(live.equals(await bytesOf(node, path)));
});

test('the web app continues in a new quality when the source stalls', async (t) => {
  const mara = await studio(site, 'mara');
  const vod = await mara.record(12);
  const browser = await launch();
  const page = await openAs(t, browser, node, mara.owner, '/healthz');
  t.after(() => browser.close());
  await page.route(/\/source\/seg-[1-9]/, () => {});
  await page.goto(`${node.http}/mara/vod/${vod.broadcast}`);
  const video = await page.waitForSelector('video');
  await until('later video', async () => (await playerState(page)).time > 3, 300_000);
  assert.ok((await playerState(page)).width < 192);
  assert.ok(await video.evaluate((v) => v.isConnected), 'the player has not failed');
});

test('a quality that lacks segments is completed, also without on_demand', async () => {
  const reed = await studio(site, 'reed');
  await site.cli('channel', 'set', 'reed', 'encode', 'always');
  await site.cli('channel', 'set', 'reed', 'ladder', 'none');
  const first = stream(node, reed.key, 30, { burst: 2 });
  await reed.live(2);
  await first.kill('SIGKILL');
  await site.cli('channel', 'set', 'reed', 'ladder', '36p');
  const vod = await reed.record(60);
  await site.cli('channel', 'set', 'reed', 'ladder', '72p 36p');
  assert.deepEqual((await ladderOf(reed, vod)).missing, ['36p']);
  assert.deepEqual(await qualitiesOf(node, vod.playlist), ['source', '36p']);
  await reaches(reed, vod, 'done');
  const { text } = await until('the added quality', async () => {
    const playlist = await mediaPlaylist(node, vod.of('36p'));
    return playlist.text.includes('36px') && playlist;
  });
  assert.doesNotMatch(text, /source/);
});
