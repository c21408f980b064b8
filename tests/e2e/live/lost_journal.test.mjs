// A single node is killed with video that viewers have seen, but its disk lacks.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { launch, withoutInstantMode } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Encoder, FPS, makeFilm } from '../lib/faults/encoder.mjs';
import { recording } from '../lib/media.mjs';
import { segments, SMALL, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import {
  assertPlaysThrough,
  startFfmpeg,
  startHlsJs,
  startRetryingProxy,
  Witness,
} from './witness.mjs';

const CONFIG = `${SMALL}media.ladder = none\nrelay.steering = no\nmedia.grace_ms = 60000`;
const SKIPPED = 1024;

/** Returns a function that waits until the web app has decoded so many more frames. */
async function openWebApp(t, url) {
  const browser = await launch();
  t.after(() => browser.close());
  const page = await browser.newPage();
  await withoutInstantMode(page);
  await page.goto(url);
  const decoded = () =>
    page.locator('video').evaluate((video) => video.getVideoPlaybackQuality().totalVideoFrames);
  return async (frames) => {
    let least = Infinity; // the count begins again with a new source
    await until('video in the web app', async () => {
      const count = await decoded();
      least = Math.min(least, count);
      return count >= least + frames;
    });
  };
}

test('players continue after the skipped numbers, and no URL changes', async (t) => {
  const cluster = await Cluster.start(CONFIG, undefined, 1, {
    plain: 'one node',
    direct: 'it has a proxy of its own',
  });
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  const servers = [node, await Relay.start(cluster)];
  const mara = await studio(cluster, 'mara');
  const film = makeFilm(join(cluster.dir, 'live.flv'));
  const encoder = new Encoder({ film, key: mara.key, node, nodes: [node] });
  t.after(() => encoder.stop());
  const witness = new Witness(t, servers, 'mara');
  const { broadcast } = await mara.live(4);
  const url = `${await startRetryingProxy(t, node)}/hls/mara/master.m3u8`;
  const ffmpeg = startFfmpeg(t, url);
  const hlsJsReaches = await startHlsJs(t, url);
  await hlsJsReaches(({ segment }) => segment > 0);
  const webAppPlays = await openWebApp(t, `${node.http}/mara`);
  await webAppPlays(1);
  await until('FFmpeg', ffmpeg.frames);
  await witness.progress(servers, 1);

  await node.kill('SIGKILL');
  const framesBeforeAtMost = (witness.newest + 1) * 2 * FPS;
  const killed = Date.now();
  node.start();
  await witness.progress(servers, SKIPPED / 2);
  t.diagnostic(`playlists continue after ${Date.now() - killed} ms`);
  await hlsJsReaches(({ segment }) => segment >= SKIPPED);
  t.diagnostic(`hls.js continues after ${Date.now() - killed} ms`);
  await hlsJsReaches(({ segment }) => segment >= witness.newest - 1);
  await until('more frames in FFmpeg', () => ffmpeg.frames() > framesBeforeAtMost);
  t.diagnostic(`FFmpeg has a second segment after ${Date.now() - killed} ms`);
  await webAppPlays(FPS);
  t.diagnostic(`the web app plays after ${Date.now() - killed} ms`);
  await witness.missingAt(node);

  await mara.must('POST', '/end');
  assert.equal((await ffmpeg.ended).code, 0, ffmpeg.err);
  const ended = await recording(node, 'mara');
  assert.equal(ended.broadcast, broadcast);
  const kept = (await segments(node, ended.playlist)).filter(({ isGap }) => !isGap);
  const seconds = kept.reduce((sum, { from, to }) => sum + to - from, 0);
  await assertPlaysThrough(t, node.http + ended.playlist, seconds * FPS);
});
