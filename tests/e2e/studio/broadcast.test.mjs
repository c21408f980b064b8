// From sign-up to a watched broadcast without an encoder, through TLS and the proxy.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { openAs, playerState, plays } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { probe } from '../lib/media.mjs';
import {
  CONFIG,
  assertEachPictureOnce,
  endBroadcast,
  goLive,
  launchWithDevices,
  numberPictures,
  openLoggedIn,
  passArrives,
  smallDevices,
  storesMore,
} from './studio.mjs';

let cluster, browser;
before(async () => {
  cluster = await Cluster.start(`${CONFIG}accounts.signup = open`);
  browser = await launchWithDevices();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

test('a page leaves a node that has gone silent, and loses no picture', async (t) => {
  const [first, at] = cluster.nodes;
  const { page } = await openLoggedIn(t, { cluster, browser, at }, 'mara', [
    smallDevices,
    numberPictures,
  ]);
  await goLive(page);
  await storesMore(first, 'mara', 1);
  at.process.kill('SIGSTOP');
  await storesMore(first, 'mara', 3).finally(() => at.process.kill('SIGCONT'));
  await cluster.settled();
  await assertEachPictureOnce(t, page, await endBroadcast(page, first, 'mara'));
});

/** Runs in the page. It gets no answer after its first `end`. */
function loseFirstEnded() {
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (data) {
    send.call(this, data);
    if (data.length !== 1 || data[0] !== 2) return;
    this.onmessage = null;
    WebSocket.prototype.send = send;
  };
}

test('a page that misses the answer to its end begins no other broadcast', async (t) => {
  const [first] = cluster.nodes;
  const { page } = await openLoggedIn(t, { cluster, browser }, 'noor', [
    smallDevices,
    numberPictures,
    loseFirstEnded,
  ]);
  await goLive(page);
  await storesMore(first, 'noor', 1);
  await assertEachPictureOnce(t, page, await endBroadcast(page, first, 'noor'));
  assert.equal((await first.json('/api/channels/noor/broadcasts')).broadcasts.length, 1);
});

test('a new user goes live, is watched, and loses no picture when the node dies', async (t) => {
  const [first, , third] = cluster.nodes;
  const page = await openAs(t, browser, first, undefined, '/-/signup');
  const sockets = [];
  page.on('websocket', (s) => s.url().includes('/api/publish') && sockets.push(new URL(s.url())));
  await page.evaluate(smallDevices);
  await page.evaluate(numberPictures);
  const hasPass = passArrives(page);
  await page.getByLabel('User name').fill('rita');
  await page.getByLabel('Password', { exact: true }).fill('correct horse');
  await page.use('Sign up');
  await page.use('Create your channel');
  await goLive(page);
  await hasPass;

  const viewer = await openAs(t, browser, third, undefined, '/rita');
  await until('a picture', async () => (await playerState(viewer)).frames > 15);
  await storesMore(third, 'rita', 1);
  await until('a stored part behind a key frame', async () => {
    const playlist = await (await third.get('/hls/rita/source.m3u8')).text();
    return playlist.split('#EXTINF').at(-1).includes('#EXT-X-PART:');
  });
  assert.equal(sockets.at(-1).host, new URL(first.http).host);
  await first.kill();
  await storesMore(third, 'rita', 4);
  const { frames } = await playerState(viewer);
  await until(
    'more pictures',
    async () => Math.abs((await playerState(viewer)).frames - frames) > 30,
  );
  await viewer.close();
  await plays(browser, third, '/rita');

  const url = await endBroadcast(page, third, 'rita');
  assert.equal((await third.json('/api/channels/rita/broadcasts')).broadcasts.length, 1);
  await assertEachPictureOnce(t, page, url);
  const { video, audio } = await probe(url);
  assert.deepEqual([video.codec_name, audio.codec_name], ['h264', 'opus']);
});
