// Speed, volume keys, casting and the preview of a clip, on a recording.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, pressControl, pressOn } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL, stream, studio } from '../lib/recording.mjs';
import { assertControlsFit } from '../screens/phone.mjs';

const PHONE = { viewport: { width: 390, height: 844 } };

let cluster, browser, channel, recording, path;
before(async () => {
  cluster = await Cluster.start(SMALL);
  browser = await launch();
  channel = await studio(cluster, 'mara');
  recording = await channel.record(40, { rate: 20 });
  path = `/mara/vod/${recording.broadcast}`;
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const read = (page, member, selector = '.player video') =>
  page.locator(selector).evaluate((video, name) => video[name], member);
const becomes = (page, member, value) =>
  until(`${member} ${value}`, async () => (await read(page, member)) === value);
const isReady = (page) => until('a picture', async () => (await read(page, 'readyState')) >= 2);
const hasMediaSource = (page) =>
  until('a Media Source', async () => (await read(page, 'src')).startsWith('blob:'));

/** Stands for a browser with devices. The address is noted, not loaded: few Chromiums play HLS. */
function addDevices() {
  const remote = Object.assign(new EventTarget(), { state: 'disconnected' });
  const { prototype } = HTMLMediaElement;
  const src = Object.getOwnPropertyDescriptor(prototype, 'src');
  remote.prompt = async () => {
    if (window.refusal) throw new DOMException('', window.refusal);
    remote.state = 'connected';
    window.casts = window.address;
  };
  Object.defineProperty(prototype, 'remote', { value: remote });
  Object.defineProperty(prototype, 'src', {
    get: src.get,
    set(address) {
      window.address = address;
      if (address.startsWith('blob:')) src.set.call(this, address);
      else setTimeout(() => this.dispatchEvent(new Event('loadedmetadata')));
    },
  });
  prototype.canPlayType = () => 'maybe';
}

async function openWithDevices(t, address) {
  const page = await openAs(t, browser, cluster.nodes[0], undefined, '/-/login', PHONE);
  await page.addInitScript(addDevices);
  await page.goto(cluster.nodes[0].http + address);
  await isReady(page);
  return page;
}

async function cast(page) {
  await pressControl(page, 'Cast to a TV');
  return new URL(await until('the casting', () => page.evaluate(() => window.casts)));
}

function disconnect(page) {
  return page.locator('video').evaluate(({ remote }) => {
    remote.state = 'disconnected';
    remote.dispatchEvent(new Event('disconnect'));
  });
}

test('the speed outlasts a seek, and arrows on the player change the volume', async (t) => {
  const page = await openAs(t, browser, cluster.nodes[1], undefined, path);
  await isReady(page);
  await pressControl(page, 'Speed: 1×');
  await page.getByRole('menuitemradio', { name: '0.5×' }).press('Enter');
  await becomes(page, 'playbackRate', 0.5);
  const player = page.locator('.player');
  await pressOn(player, 'ArrowRight');
  await until('the seek', async () => (await read(page, 'currentTime')) >= 10);
  await player.getByRole('button', { name: 'Speed: 0.5×' }).waitFor();
  assert.equal(await read(page, 'playbackRate'), 0.5);
  for (const key of ['ArrowDown', 'ArrowDown', 'ArrowDown', 'ArrowUp']) await player.press(key);
  await becomes(page, 'volume', 0.9);
  await pressOn(page.locator('#main'), 'ArrowDown');
  assert.equal(await read(page, 'volume'), 0.9);
});

test('casting gives the element the playlist, and the place survives it', async (t) => {
  const page = await openWithDevices(t, `${path}?t=20`);
  await assertControlsFit(page);
  await inspect(page, 'player');
  await page.evaluate(() => (window.refusal = 'NotFoundError'));
  await pressControl(page, 'Cast to a TV');
  await page.waitForFunction(() => document.body.textContent.includes('No device was found'));
  await hasMediaSource(page);
  await page.evaluate(() => (window.refusal = undefined));
  const address = await cast(page);
  assert.equal(address.pathname, recording.playlist);
  assert.ok(Number(address.hash.replace('#t=', '')) >= 20);
  assert.match(await (await fetch(address)).text(), /^#EXTM3U/);
  await disconnect(page);
  await hasMediaSource(page);
  await isReady(page);
  await until('the place', async () => (await read(page, 'currentTime')) >= 20);
});

test('a clip is previewed, and then plays at the chosen speed', async (t) => {
  const page = await openAs(t, browser, cluster.nodes[0], channel.owner, `${path}?t=35`, PHONE);
  await isReady(page);
  await page.locator('button.clip').click();
  await page.use('Preview');
  await until('the preview', async () => (await read(page, 'currentTime', 'dialog video')) > 5.5);
  assert.equal(await read(page, 'muted'), true);
  await inspect(page, 'clip-preview');
  await page.getByLabel('Title').pressSequentially('Look\n');
  await page.getByRole('dialog').getByRole('link').click();
  await page.getByRole('heading', { name: 'Look' }).waitFor();
  await isReady(page);
  await pressControl(page, 'Quality');
  await page.getByRole('menuitemradio', { name: '2×' }).press('Enter');
  await becomes(page, 'playbackRate', 2);
});

test('live video has no speed, and is cast by its playlist', async (t) => {
  const encoder = stream(cluster.nodes[0], channel.key, 90, { burst: 4 });
  t.after(() => encoder.stop());
  await channel.live(2);
  const page = await openWithDevices(t, '/mara');
  await pressControl(page, 'Quality');
  assert.equal(await page.getByRole('group', { name: 'Speed' }).count(), 0);
  const menu = page.getByRole('menu').filter({ hasText: 'Smoothest playback' });
  const hidden = await menu.evaluate((e) => e.scrollHeight - e.clientHeight);
  assert.equal(hidden, 0, 'a phone shows the whole menu');
  await page.keyboard.press('Escape');
  assert.match((await cast(page)).href, /\/hls\/mara\/.*\.m3u8\?profile=tv$/);
  await disconnect(page);
  await hasMediaSource(page);
  await isReady(page);
});
