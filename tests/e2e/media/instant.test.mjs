// Instant mode: its protocol, and the page's changes between it and LL-HLS.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { launch, playerState } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { offers, probe, workerOf } from '../lib/media.mjs';
import { publish } from '../lib/stream.mjs';

let cluster, browser, encoder;
before(async () => {
  cluster = await Cluster.start('media.ladder = 90p audio', undefined, 3, { https: true });
  const { key } = await cluster.channel('river');
  encoder = publish(`${cluster.nodes[0].rtmp}/${key}`, 0, 'testsrc2=size=320x180:rate=30');
  browser = await launch();
  for (const node of cluster.nodes) await offers(node, 'river', ['source', '90p', 'audio']);
});
after(async () => {
  await browser?.close();
  await encoder?.stop();
  await cluster?.stop();
});

const receives = (viewer, n) => until(`${n} chunks`, () => viewer.chunks.length >= n);

test('every node sends each picture once, from a key frame on, also over TLS; viewers are counted', async () => {
  const [n1, n2, n3] = cluster.nodes;
  const viewers = [];
  for (const url of [
    instantUrl(n1, 'river', 'source'),
    instantUrl({ http: n2.innerHttps }, 'river', 'source'),
    instantUrl(n3, 'river', '90p'),
  ]) {
    viewers.push(watchInstant(url));
    await receives(viewers.at(-1), 40);
  }
  for (const [i, viewer] of viewers.entries()) {
    const chunks = [...viewer.chunks];
    const file = join(cluster.dir, 'instant.mp4');
    assert.match(chunks[0].codecs, /^avc1\.\w+,mp4a\.40\.2$/);
    assert.ok(chunks.every((chunk, k) => k === 0 || chunk.time > chunks[k - 1].time));
    writeFileSync(file, Buffer.concat([chunks[0].init, ...chunks.map((chunk) => chunk.fragment)]));
    const { video, audio } = await probe(file);
    assert.deepEqual([video.height, video.times.length], [i < 2 ? 180 : 90, chunks.length]);
    assert.ok(audio.times.length > chunks.length);
  }
  process.kill(workerOf(cluster, 'river').pid, 'SIGKILL');
  const { time } = viewers[0].chunks.at(-1);
  await until('chunks of the next worker', () =>
    viewers.every((viewer) => viewer.chunks.at(-1).time > time + 2),
  );
  await until('the count', async () => (await n1.json('/api/streams')).streams[0].viewers === 1);
  for (const { socket } of viewers) socket.close();
});

test('what is not live video is refused', async () => {
  const [node] = cluster.nodes;
  for (const [channel, rendition] of [
    ['nobody', 'source'],
    ['river', '720p'],
    ['river', 'captions'],
  ]) {
    const viewer = watchInstant(instantUrl(node, channel, rendition));
    await viewer.closed;
    assert.match(viewer.error, /404/);
  }
  assert.equal((await fetch(`${node.http}/hls/river/source.ws`)).status, 426);
});

/** Waits until half a second has been shown in that mode. */
async function shows(page, mode) {
  let first;
  await until(
    `pictures in the mode ${mode}`,
    async () => {
      const { frames } = await playerState(page);
      const isRight = (await page.locator('video').getAttribute('data-mode')) === mode;
      first = isRight ? Math.min(first ?? frames, frames) : undefined;
      return frames > first + 15;
    },
    200_000,
  );
}

test('the page uses LL-HLS without WebSockets and after a pause, returns, and outlives its node', async () => {
  const page = await browser.newPage({ viewport: { width: 700, height: 500 } });
  await page.addInitScript(() => {
    window.isBlocked = true;
    window.WebSocket = new Proxy(WebSocket, {
      construct: (Real, [url, ...rest]) =>
        new Real(window.isBlocked ? url.replace('.ws', '.none') : url, ...rest),
    });
  });
  // Without the proxy, the page changes to the own address of another node. cluster/faults tests public names.
  await page.goto(`${cluster.nodes[2].inner}/river`);
  await shows(page, 'hls');
  await page.evaluate(() => {
    window.isBlocked = false;
  });
  await shows(page, 'instant');
  await page.keyboard.press('k');
  await page.locator('.player.behind').waitFor();
  await page.keyboard.press('k');
  await shows(page, 'hls');
  await page.locator('.live-button').dispatchEvent('click');
  await shows(page, 'instant');
  const moved = page.waitForEvent('websocket', {
    predicate: (socket) => socket.url().endsWith('.ws'),
    timeout: 200_000,
  });
  await cluster.nodes[2].kill();
  await moved;
  await shows(page, 'instant');
  await page.close();
});

test('the end of the broadcast closes the connection', async () => {
  const viewer = watchInstant(instantUrl(cluster.nodes[1], 'river', 'source'));
  await receives(viewer, 1);
  await encoder.stop();
  assert.equal(await viewer.closed, 1000);
});
