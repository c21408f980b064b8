// Sharing a screen. Playwright's tabs are never hidden, so Puppeteer drives the streamer's browser.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import puppeteer from 'puppeteer-core';
import { FULL_CHROMIUM, WAIT_LIMIT_MS, launch, plays } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { recording } from '../lib/media.mjs';
import { studio } from '../lib/recording.mjs';
import { CONFIG, FAKE_DEVICES, brightness, smallDevices, storesMore } from './studio.mjs';

let cluster, browser, node;
before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 1, { direct: 'its subject is the browser' });
  [node] = cluster.nodes;
  browser = await puppeteer.launch({
    executablePath: FULL_CHROMIUM,
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-component-update',
      '--no-proxy-server',
      ...FAKE_DEVICES,
    ],
    ignoreDefaultArgs: [
      '--disable-background-timer-throttling',
      '--disable-backgrounding-occluded-windows',
    ],
    timeout: WAIT_LIMIT_MS,
  });
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** Returns the page, which is on air. */
async function share(name, source, scripts) {
  const { owner } = await studio(cluster, name);
  const page = await browser.newPage();
  const url = node.http;
  await page.setCookie(
    { name: 'weir_session', value: owner.token, url },
    { name: 'weir_user', value: name, url },
  );
  for (const script of scripts) await page.evaluateOnNewDocument(script);
  await page.goto(`${url}/-/go-live`);
  for (const text of [source, 'Start the broadcast']) {
    await page
      .locator(`::-p-xpath(//button[.="${text}" and @aria-disabled="false"])`)
      .setTimeout(WAIT_LIMIT_MS)
      .click();
  }
  await storesMore(node, name, 0);
  return page;
}

async function hide(page) {
  await (await browser.newPage()).bringToFront();
  await until('a hidden tab', () => page.evaluate('document.hidden'));
}

/** Runs in the page. Counts the encoded pictures, and those in which each source moves. */
function countPictures() {
  const last = {};
  window.counts = { all: 0, screen: 0, camera: 0 };
  window.VideoFrame = class extends VideoFrame {
    constructor(canvas, options) {
      super(canvas, options);
      const areas = { screen: [0, 0, 180, 100], camera: [190, 106, 58, 30] };
      window.counts.all++;
      for (const [name, area] of Object.entries(areas)) {
        const sum = canvas
          .getContext('2d')
          .getImageData(...area)
          .data.reduce((a, b) => a + b);
        window.counts[name] += sum !== last[name];
        last[name] = sum;
      }
    }
  };
}

test('screen with camera keeps its frame rate in a hidden tab', async (t) => {
  const page = await share('both', 'Screen with camera', [smallDevices, countPictures]);
  const count = async () => {
    await storesMore(node, 'both', 1);
    await page.evaluate('counts = { all: 0, screen: 0, camera: 0 }');
    await storesMore(node, 'both', 2);
    return page.evaluate('counts');
  };
  const shown = await count();
  await hide(page);
  const hidden = await count();
  t.diagnostic(JSON.stringify({ shown, hidden }));
  for (const name of Object.keys(shown)) assert.ok(hidden[name] > shown[name] / 2, name);
  await page.close();
});

/** Runs in the page. The screen delivers one white picture, and there is no microphone. */
function stillScreen() {
  navigator.mediaDevices.getUserMedia = () => Promise.reject(new DOMException('', 'NotFoundError'));
  navigator.mediaDevices.getDisplayMedia = async () => {
    const track = new window.MediaStreamTrackGenerator({ kind: 'video' });
    const format = { format: 'RGBX', codedWidth: 64, codedHeight: 64, timestamp: 0 };
    const frame = new VideoFrame(new Uint8Array(64 * 64 * 4).fill(255), format);
    setTimeout(() => track.writable.getWriter().write(frame));
    return new MediaStream([track]);
  };
}

test('a silent screen that is still for a minute stays live for late viewers', async (t) => {
  await hide(await share('still', 'Screen', [stillScreen]));
  await storesMore(node, 'still', 30);
  const viewer = await launch();
  t.after(() => viewer.close());
  assert.equal((await plays(viewer, node, '/still')).width, 64);
  await cluster.admin('POST', '/api/admin/channels/still/end', {});
  const url = node.http + (await recording(node, 'still')).of('source');
  assert.ok((await brightness(url, 'iw:ih', 1)).at(-1) > 200);
  assert.equal((await node.json('/api/channels/still/broadcasts')).broadcasts.length, 1);
});
