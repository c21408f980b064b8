// The player's two engines in a browser: video that has been published reaches the buffer.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { launch } from '../lib/browser.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, top, until } from '../lib/cluster.mjs';
import { makeFilm, sendFilm } from '../lib/faults/encoder.mjs';
import { liveReady } from '../lib/hls.mjs';

const EXPORTS = "export * from './hls_engine'; export * from './instant/engine';";
let browser, cluster, node, film, target, encoder, engines;

before(async () => {
  const esbuild = join(top, 'clients/web/node_modules/.bin/esbuild');
  const options = { cwd: join(top, 'clients/web/src/player'), input: EXPORTS, maxBuffer: 2 ** 24 };
  engines = String(execFileSync(esbuild, ['--bundle', '--global-name=window.engines'], options));
  browser = await launch();
  cluster = await Cluster.start('media.ladder = none\nmedia.grace_ms = 120000', undefined, 1);
  [node] = cluster.nodes;
  target = `${node.rtmp}/${(await cluster.channel('river')).key}`;
  film = makeFilm(join(cluster.dir, 'film.flv'));
  encoder = sendFilm(film, target);
  await until('the stream', () => liveReady(node, 'river'));
});

after(async () => {
  encoder?.kill();
  await browser?.close();
  await cluster?.stop();
});

async function openPage(t) {
  const page = await browser.newPage({ bypassCSP: true });
  t.after(() => page.close());
  await page.goto(`${node.http}/healthz`);
  await page.addScriptTag({ content: engines });
  await page.evaluate(() => document.body.append(document.createElement('video')));
  return page;
}

/** Resolves with the parts that hls.js has buffered, and takes for missing. */
function trimDuringAppends(video, url) {
  const events = { qualities() {}, lost() {} };
  const { hls } = new window.engines.HlsEngine(video, url, true, { track: 0, start: 0 }, events);
  hls.on('hlsFragParsed', (_event, { part }) => {
    if (part) hls.trigger('hlsBufferFlushed', { type: 'audiovideo' });
  });
  let appends = 0;
  return new Promise((resolve) => {
    hls.on('hlsFragBuffered', (_event, { frag, part }) => {
      if (!part?.index || ++appends < 4) return;
      const isEarlier = (p) => p.fragment.sn === frag.sn && p.index < part.index;
      const earlier = hls.latestLevelDetails.partList.filter(isEarlier);
      resolve(earlier.filter((p) => !p.loaded).map((p) => p.relurl));
    });
  });
}

test('LL-HLS keeps its place if the back buffer is trimmed while a part is appended', async (t) => {
  const page = await openPage(t);
  const url = `${node.http}/hls/river/master.m3u8`;
  assert.deepEqual(await page.$eval('video', trimDuringAppends, url), []);
});

function startInstant(video, url) {
  const events = { qualities() {}, failed() {} };
  const { line } = new window.engines.InstantEngine(video, { name: 'source', url }, events);
  clearInterval(line.timer); // the encoder may take any time to return
}

test('instant mode buffers the first GOP of an encoder that has reconnected', async (t) => {
  const page = await openPage(t);
  const end = () => page.$eval('video', ({ buffered: b }) => b.length && b.end(b.length - 1));
  await page.$eval('video', startInstant, `${node.http}/hls/river/source.m3u8`);
  await until('video', end);
  const ends = () => readFileSync(node.log, 'utf8').match(/transcode_ended/g)?.length;
  for (let round = 1; round <= 2; round++) {
    encoder.kill();
    await until("the worker's end", () => ends() >= round);
    const last = await end();
    const oneGop = ['-bsf:v', 'noise=drop=gt(n\\,0)*key', '-c', 'copy', '-f', 'flv', target];
    encoder = new Child('ffmpeg', ['-v', 'error', '-re', '-i', film, ...oneGop]);
    await until('its frames', async () => (await end()) > last + 1);
  }
});
