// The player in Chromium on a slow line, and in a hidden tab. A simulation tests its timing.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { after, before, test } from 'node:test';
import { launch, playerState, pressControl, withoutInstantMode } from '../lib/browser.mjs';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import { offers } from '../lib/media.mjs';
import { publish } from '../lib/stream.mjs';

const LIMIT_MS = 200_000;
const PACKET = 1500;

let cluster, node, browser, encoder;
before(async () => {
  cluster = await Cluster.start('media.ladder = 90p', undefined, 1);
  [node] = cluster.nodes;
  const { key } = await cluster.channel('river');
  encoder = publish(`${node.rtmp}/${key}`, 0, 'testsrc2=s=320x180:r=15,noise=alls=30:allf=t');
  browser = await launch();
  await offers(node, 'river', ['source', '90p']);
});
after(async () => {
  await browser?.close();
  await encoder?.stop();
  await cluster?.stop();
});

async function forward(from, to, line) {
  for await (const data of from) {
    for (let at = 0; at < data.length; at += PACKET) {
      const packet = data.subarray(at, at + PACKET);
      if (line.kbit < Infinity) await sleep((8 * packet.length) / line.kbit);
      to.write(packet);
    }
  }
  to.end();
}

/** Each connection to the node gets `kbit`. */
async function slowLine(t) {
  const line = { kbit: Infinity };
  const server = createServer({ noDelay: true }, (client) => {
    const up = connect({ port: node.ports.http, host: '127.0.0.1', noDelay: true });
    client.on('error', () => up.destroy()).pipe(up);
    forward(up, client, line).catch(() => client.destroy());
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => void server.close());
  return Object.assign(line, { url: `http://127.0.0.1:${server.address().port}` });
}

/** Also keeps the page from leaving the line for the node's own address. */
function watchPage() {
  const { fetch } = window;
  window.fetch = (url, ...rest) => {
    const isOwn = new URL(url.url ?? url, location).origin === location.origin;
    return isOwn ? fetch(url, ...rest) : Promise.reject(new TypeError('unreachable'));
  };
  window.seen = { starts: 0, changesPitch: false };
  document.addEventListener('loadstart', () => window.seen.starts++, true);
  const onRate = ({ target }) => (window.seen.changesPitch ||= !target.preservesPitch);
  document.addEventListener('ratechange', onRate, true);
  // A headless browser has no hidden tabs.
  Object.defineProperty(document, 'hidden', { get: () => window.isHidden === true });
}

async function newPage(t, mode) {
  const page = await browser.newPage({ viewport: { width: 640, height: 400 } });
  t.after(() => page.close());
  await page.addInitScript(watchPage);
  if (mode === 'hls') await withoutInstantMode(page);
  return page;
}

async function plays(page, mode, quality = '') {
  const named = quality && `[data-quality="${quality}"]`;
  await page.locator(`video[data-mode=${mode}]${named}`).waitFor({ timeout: LIMIT_MS });
  const { frames } = await playerState(page);
  await until('more pictures', async () => (await playerState(page)).frames > frames + 10);
}

test('instant mode goes down to the sound and back without a new start', async (t) => {
  const [line, page] = [await slowLine(t), await newPage(t, 'instant')];
  await page.goto(`${line.url}/embed/river`);
  await plays(page, 'instant', 'source');
  line.kbit = 450;
  await plays(page, 'instant', '90p');
  line.kbit = 115;
  await plays(page, 'instant', 'audio');
  line.kbit = Infinity;
  await plays(page, 'instant', 'source');
  assert.deepEqual(await page.evaluate(() => window.seen), { starts: 1, changesPitch: false });
});

test('the smoothest playback is remembered, has a long buffer and follows the line', async (t) => {
  const [line, page] = [await slowLine(t), await newPage(t, 'instant')];
  await page.goto(`${line.url}/embed/river`);
  await plays(page, 'instant');
  await pressControl(page, 'Quality');
  await page.getByRole('menuitemcheckbox', { name: 'Smoothest playback' }).click();
  await page.reload();
  await plays(page, 'hls', 'source');
  const isFull = ({ buffered, currentTime }) => buffered.end(buffered.length - 1) > currentTime + 4;
  await until('the buffer', () => page.locator('video').evaluate(isFull), LIMIT_MS);
  line.kbit = 450;
  await plays(page, 'hls', '90p');
  line.kbit = Infinity;
  await plays(page, 'hls', 'source');
});

function setHidden(isHidden) {
  window.isHidden = isHidden;
  document.dispatchEvent(new Event('visibilitychange'));
}

for (const mode of ['instant', 'hls']) {
  test(`a hidden tab loads video only while it is heard: ${mode}`, async (t) => {
    const page = await newPage(t, mode);
    const video = page.locator('video');
    let loads = 0;
    page.on('request', (request) => (loads += request.url().includes('.m4s')));
    page.on('websocket', (socket) => {
      if (socket.url().includes('/hls/')) socket.on('framereceived', () => loads++);
    });
    await page.addInitScript(setHidden, true);
    await page.goto(`${node.http}/embed/river`);
    await video.waitFor();
    await sleep(1500);
    assert.equal(loads, 0, 'opened in the background');
    await page.evaluate(setHidden, false);
    await plays(page, mode);

    await video.evaluate((element) => (element.muted = false));
    await page.evaluate(setHidden, true);
    const { time } = await playerState(page);
    await until('five more seconds', async () => (await playerState(page)).time > time + 5);
    await video.evaluate((element) => (element.muted = true));
    await until('two seconds without a load', async () => {
      loads = 0;
      await sleep(2000);
      return loads === 0 && video.evaluate((element) => element.paused);
    });
    await page.evaluate(setHidden, false);
    await plays(page, mode);
  });
}
