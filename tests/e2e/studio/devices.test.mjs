// The studio's controls, and what it says when it can't work.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, openPage } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { probe, recording } from '../lib/media.mjs';
import { publicName } from '../lib/names.mjs';
import {
  CONFIG,
  brightness,
  button,
  decode,
  endBroadcast,
  goLive,
  launchWithDevices,
  openStudio,
  panelOf,
  shows,
  smallDevices,
  storesMore,
} from './studio.mjs';

const PHONE = {
  viewport: { width: 390, height: 844 },
  userAgent: 'Mozilla/5.0 (Linux; Android 14) Mobile',
  hasTouch: true,
};
const site = {};
let node;
before(async () => {
  site.cluster = await Cluster.start(CONFIG, undefined, 1, { direct: 'one test needs plain HTTP' });
  [node] = site.cluster.nodes;
  site.browser = await launchWithDevices();
});
after(async () => {
  await site.browser?.close();
  await site.cluster?.stop();
});

const openTracks = (page) =>
  page.evaluate(() => window.tracks.filter((t) => t.readyState === 'live').map((t) => t.label));

test('a broadcast outlasts changes of devices, sources and screens', async (t) => {
  const { page, channel } = await openStudio(t, site, 'mara', [smallDevices]);
  const level = async () => Number(await page.getByRole('meter').getAttribute('aria-valuenow'));
  await button(page, 'Camera').waitFor();
  await inspect(page, 'studio-closed');
  await button(page, 'Camera').click();
  await until('sound', async () => (await level()) > 0);
  await openPage(page, 'schedule');
  await until('the end of the preview', async () => (await openTracks(page)).length === 0);
  await openPage(page, 'studio');

  await goLive(page);
  await button(page, 'Mute').click();
  for (const [name, label] of [
    ['Camera', 'fake_device_1'],
    ['Microphone', 'Fake Audio Input 2'],
  ]) {
    await page.getByRole('combobox', { name }).selectOption({ label });
    await until(label, async () => (await openTracks(page)).includes(label));
    await until('the controls', () => button(page, 'Screen').isEnabled());
  }
  assert.equal(await page.evaluate('tracks.at(-1).enabled'), false, 'the new microphone is muted');
  await until('silence', async () => (await level()) === 0);
  await button(page, 'Screen with camera').click();
  await page.getByText('You are live').waitFor();
  await inspect(page, 'studio-live');
  await button(page, 'Microphone only').click();
  await until('only the microphone', async () => (await openTracks(page)).length === 1);

  await page.getByRole('link', { name: 'Channels' }).click();
  await storesMore(node, 'mara', 2);
  await inspect(page, 'studio-away');
  await page.getByRole('link', { name: 'To the studio' }).click();
  await shows(page, 'On air');
  await channel.must('POST', '/end');
  await shows(page, 'The broadcast was ended on the server');
  await button(page, 'Start the broadcast').click();
  await shows(page, 'must first be allowed again');
});

/** Runs in the page. Two upright cameras, of which only one can be open. The back sees white. */
function phoneCameras() {
  const ask = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
  let track;
  delete window.MediaStreamTrackProcessor; // as on an iPhone
  navigator.mediaDevices.getUserMedia = async ({ video, audio }) => {
    if (audio) return ask({ audio });
    if (track?.readyState === 'live') throw new DOMException('in use', 'NotReadableError');
    const facingMode = video.facingMode?.exact ?? 'user';
    const canvas = Object.assign(document.createElement('canvas'), { width: 144, height: 256 });
    const pen = canvas.getContext('2d');
    pen.fillStyle = facingMode === 'user' ? '#135' : '#fff';
    setInterval(() => pen.fillRect(0, 0, 144, 256), 100);
    [track] = canvas.captureStream().getTracks();
    return new MediaStream([Object.assign(track, { getSettings: () => ({ facingMode }) })]);
  };
}

test('a phone can change cameras, and is offered no screen', async (t) => {
  const { page } = await openStudio(t, site, 'noor', [phoneCameras], PHONE);
  assert.ok((await button(page, 'Camera').boundingBox()).y < 600, 'it is on the first screen');
  assert.deepEqual(await panelOf(page).getByRole('button').allInnerTexts(), [
    'Camera',
    'Microphone only',
  ]);
  await inspect(page, 'studio-phone-closed');
  await button(page, 'Camera').click();
  await page.locator('.studio canvas[height="256"]').waitFor();
  await goLive(page);
  await storesMore(node, 'noor', 0);
  await inspect(page, 'studio-phone');
  assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 390);
  await button(page, 'Switch camera').click();
  await storesMore(node, 'noor', 2);

  const warning = page.waitForEvent('dialog');
  await page.goto(`${node.http}/healthz`);
  assert.equal((await warning).type(), 'beforeunload');
  const url = node.http + (await recording(node, 'noor')).of('source');
  const { video } = await probe(url);
  const greys = await brightness(url, 'iw:ih', 1);
  assert.deepEqual(
    [video.width, video.height, greys[0] < 99, greys.at(-1) > 200],
    [144, 256, true, true],
  );
});

/** Runs in the page. Each second has a flash and a beep. The camera's clock is an hour ahead. */
function clapper() {
  const context = new AudioContext({ sampleRate: 48_000 });
  const [tone, gain] = [new OscillatorNode(context), new GainNode(context, { gain: 0 })];
  const { stream: sound } = tone.connect(gain).connect(context.createMediaStreamDestination());
  const camera = new window.MediaStreamTrackGenerator({ kind: 'video' });
  const writer = camera.writable.getWriter();
  tone.start();
  setInterval(() => {
    const isOn = performance.now() % 1000 < 300;
    const timestamp = (performance.now() + 3_600_000) * 1000;
    const pixels = new Uint32Array(64 * 64).fill(isOn ? 0xffffffff : 0xff000000);
    gain.gain.value = Number(isOn);
    void writer.write(
      new VideoFrame(pixels, { format: 'RGBX', codedWidth: 64, codedHeight: 64, timestamp }),
    );
  }, 40);
  navigator.mediaDevices.getUserMedia = async ({ audio }) =>
    audio ? sound : new MediaStream([camera]);
}

test('sound and picture agree within 50 ms, though their clocks differ', async (t) => {
  const { page } = await openStudio(t, site, 'sync', [clapper]);
  await goLive(page);
  await storesMore(node, 'sync', 5);
  const url = await endBroadcast(page, node, 'sync');
  const { video, audio } = await probe(url);
  const greys = await brightness(url, 'iw:ih', 1);
  const samples = await decode(url, '-vn -ac 1 -ar 8000 -f u8');
  const loud = [...samples.keys()].filter((i) => samples[i] > 180);
  const beeps = loud
    .filter((at, i) => at - loud[i - 1] > 2000)
    .map((at) => audio.times[0] + at / 8000);
  const flashes = video.times.filter((_, i) => greys[i] > 128 && greys[i - 1] <= 128);
  const apart = flashes.map((at) =>
    Math.round(1000 * Math.min(...beeps.map((beep) => Math.abs(beep - at)))),
  );
  t.diagnostic(`${apart} ms apart`);
  assert.ok(apart.length > 5 && apart.sort((a, b) => a - b)[apart.length >> 1] <= 50);
});

test('the studio says why it does not work', async (t) => {
  const { page } = await openStudio(t, site, 'teo', []);
  const reasons = {
    NotAllowedError: 'The camera is blocked',
    NotFoundError: 'No camera was found',
    NotReadableError: 'Close other programs',
  };
  for (const [error, text] of Object.entries(reasons)) {
    await page.evaluate((name) => {
      navigator.mediaDevices.getUserMedia = () => Promise.reject(new DOMException('', name));
    }, error);
    await button(page, 'Camera').click();
    await shows(page, text);
  }
  await page.route('**/-/go-live', async (route) => {
    const response = await route.fetch();
    await route.fulfill({
      response,
      headers: { ...response.headers(), 'permissions-policy': 'camera=()' },
    });
  });
  await page.reload();
  await button(page, 'Camera').click();
  await shows(page, 'Permissions-Policy');
  await page.addInitScript('delete window.VideoEncoder; delete window.RTCRtpSender');
  await page.reload();
  await shows(page, 'can’t send H.264');

  const at = { http: `http://${publicName('plain')}:${node.ports.http}` };
  await shows((await openStudio(t, { ...site, at }, 'plain', [])).page, 'only over HTTPS');
});
