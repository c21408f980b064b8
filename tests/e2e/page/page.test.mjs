// The page in use: mouse, keyboard, touch, several tabs, and a proxy in front of the node.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import {
  enterToken,
  focusOn,
  launch,
  playerState,
  pressControl,
  withoutInstantMode,
} from '../lib/browser.mjs';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { proxy } from '../lib/proxy.mjs';
import { publishCaptioned } from '../lib/captions.mjs';
import { publish } from '../lib/stream.mjs';

const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };
let cluster, node, browser, channel, encoder;
before(async () => {
  cluster = await Cluster.start('log.free_mib_min = 64', undefined, 1);
  [node] = cluster.nodes;
  channel = await cluster.channel('river');
  await cluster.channel('quiet');
  encoder = publish(`${node.rtmp}/${channel.key}`);
  browser = await launch();
  await until('live', () => liveReady(node, 'river'));
});
after(async () => {
  await encoder?.stop();
  await browser?.close();
  await cluster?.stop();
});

/** A channel's page, playing unless it is the quiet one, in its own browser window unless `context`
 * is given. */
async function watch({
  base = node.http,
  name = 'river',
  context,
  options = {},
  prepare = () => {},
} = {}) {
  const window =
    context ?? (await browser.newContext({ viewport: { width: 1000, height: 700 }, ...options }));
  const page = await window.newPage();
  const asked = [];
  page.on('request', (r) => asked.push(r.url()));
  page.on('websocket', (w) => asked.push(w.url()));
  await prepare(page);
  await page.goto(`${base}/${name}`);
  if (name === 'river')
    await until('the picture', async () => (await playerState(page)).frames > 0);
  await page.locator('.chat-status.joined').waitFor();
  return { page, asked };
}

const media = (page) =>
  page.evaluate(() => {
    const v = document.querySelector('video');
    return {
      paused: v.paused,
      muted: v.muted,
      pauses: window.pauses,
      full: document.fullscreenElement !== null,
    };
  });
const countPauses = (page) =>
  page.evaluate(() => {
    window.pauses = 0;
    document.querySelector('video').addEventListener('pause', () => {
      window.pauses++;
    });
  });

test('mouse and keyboard', async (t) => {
  const { page, asked } = await watch({ prepare: withoutInstantMode });
  await countPauses(page);
  await t.test('playlists are reloaded when they have changed, not by the clock', () =>
    until('blocking reload', () => asked.some((u) => /\.m3u8\?.*_HLS_msn=\d+/.test(u))),
  );
  await t.test('a slow press on a button counts', async () => {
    const { x, y } = await page.locator('.mute-button').boundingBox();
    await page.mouse.move(x + 9, y - 99); // the controls show while the mouse moves
    await page.mouse.move(x + 9, y + 9);
    await page.mouse.down();
    await page.evaluate(
      () =>
        new Promise((done) => {
          // A volume change redraws the button while it is pressed.
          const v = document.querySelector('video');
          v.addEventListener('volumechange', () => setTimeout(done, 300), { once: true });
          v.volume = 0;
        }),
    );
    await page.mouse.up();
    await page.getByLabel('Mute (m)', { exact: true }).waitFor(); // it had become "Unmute"
  });
  await t.test(
    'a double click toggles full screen without a pause, a single one pauses',
    async () => {
      await page.locator('video').dblclick();
      await until('full screen', async () => (await media(page)).full);
      assert.equal((await media(page)).pauses, 0);
      await page.keyboard.press('f');
      await until('no full screen', async () => !(await media(page)).full);
      await page.locator('video').click();
      await until('a pause', async () => (await media(page)).paused);
      await page.keyboard.press('k');
      await until('no pause', async () => !(await media(page)).paused);
    },
  );
  await t.test("keys that mean something to what has the focus are not the player's", async () => {
    await enterToken(page, channel.owner.token);
    assert.equal(await page.evaluate(() => document.activeElement.tagName), 'TEXTAREA');
    const { muted, pauses } = await media(page);
    const press = async (...keys) => {
      for (const k of keys) await page.keyboard.press(k);
    };
    await focusOn(page.getByLabel('Slow mode'));
    await press('m', 'k', 'f');
    await page.getByLabel('Quality and more').focus();
    await press('Enter');
    await page.getByRole('menu').waitFor();
    await press('m', 'k', 'f', 'ArrowDown', 'Escape');
    assert.equal(await page.getByRole('menu').count(), 0);
    await page.getByLabel('Message', { exact: true }).fill('');
    await press('m', 'k', ' ', 'f');
    assert.deepEqual(await media(page), { muted, pauses, paused: false, full: false });
    await page.getByLabel('Quality and more').focus();
    await press('m');
    await until('muted or not', async () => (await media(page)).muted === !muted);
  });
  await page.context().close();
});

const newestInSight = (page) =>
  until('the newest message is visible', () =>
    page.evaluate(() => {
      const list = document.querySelector('.lines').getBoundingClientRect();
      const line = document.querySelector('.lines > :last-child').getBoundingClientRect();
      return line.bottom <= list.bottom + 2 && list.height > 80;
    }),
  );

test('touch: a tap shows the controls, an on-screen keyboard leaves the newest message visible', async () => {
  const { page } = await watch({ options: PHONE });
  await countPauses(page);
  await page.locator('.player.idle').waitFor();
  const { muted } = await media(page);
  const button = await page.locator('.mute-button').boundingBox();
  await page.touchscreen.tap(button.x + 5, button.y + 5); // at the position of a hidden button
  await page.locator('.player:not(.idle)').waitFor();
  assert.deepEqual(await media(page), { muted, pauses: 0, paused: false, full: false });
  await page.locator('video').tap({ position: { x: 195, y: 40 } }); // above the play button
  await page.locator('.player.idle').waitFor();
  await enterToken(page, channel.owner.token);
  await page.getByLabel('Message', { exact: true }).tap();
  for (const height of [500, 360]) {
    await page.setViewportSize({ width: 390, height });
    const text = `${height} pixels ${'and something to scroll '.repeat(8)}`;
    await page.getByLabel('Message', { exact: true }).fill(text);
    await page.keyboard.press('Enter');
    await page.locator('.message', { hasText: `${height} pixels` }).waitFor();
    await newestInSight(page);
  }
  await page.setViewportSize(PHONE.viewport);
  const line = page.locator('.message', { hasText: '500 pixels' });
  await line.tap();
  await line.getByText('Delete').tap();
  await page.getByText('message deleted').waitFor();
  const chat = await Chat.open(node.ws, { room: 'river', token: channel.owner.token });
  await until(
    'another message',
    async () => (await chat.send(`After the deletion ${'more '.repeat(60)}`)).offset,
  );
  await page.locator('.message', { hasText: 'After the deletion' }).waitFor();
  await newestInSight(page);
  await chat.close();
  await page.context().close();
});

test('tabs: logging out in one affects all, and a throttled one keeps its connection', async () => {
  const context = await browser.newContext();
  const { page: first } = await watch({ context, name: 'quiet' });
  let pongs = 0;
  const { page: second, asked } = await watch({
    context,
    name: 'quiet',
    prepare: (page) => {
      page.on('websocket', (socket) =>
        socket.on('framereceived', ({ payload }) => payload.includes('"pong"') && pongs++),
      );
      return page.clock.install();
    },
  });
  await enterToken(first, channel.owner.token);
  await second.getByLabel('Message', { exact: true }).waitFor();
  const sockets = () => asked.filter((u) => u.startsWith('ws')).length;
  const opened = sockets();
  for (let minute = 0; minute < 3; minute++) {
    const earlier = pongs;
    await second.clock.fastForward(60_000); // browsers run the timers of a hidden tab once a minute
    await until('the answer to a ping', () => pongs > earlier);
  }
  assert.equal(sockets(), opened);
  await first.getByText('Log out').click();
  await second.getByText('Other ways to log in').waitFor();
  await context.close();
});

/** Runs in the page. A chat that waits for its server tries to join at another one, without nonces. */
function dropChatProbes() {
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (data) {
    const { type, nonce } = this.url.endsWith('/chat') ? JSON.parse(data) : {};
    const isProbe = ['auth', 'join'].includes(type) && nonce === undefined;
    if (!isProbe || window.mayProbe) send.call(this, data);
  };
}

test('behind a proxy the page stays at its address, and uses public addresses when that fails', async (t) => {
  const front = await proxy(node);
  t.after(() => front.stop());
  const inner = { name: 'n1', http: `127.0.0.1:${node.ports.http}` };
  const { page, asked } = await watch({
    base: front.http,
    name: 'quiet',
    prepare: (p) => p.route('**/api/nodes', (route) => route.fulfill({ json: { nodes: [inner] } })),
  });
  await enterToken(page, channel.owner.token); // closes the connection and opens another
  const again = page.waitForEvent('websocket');
  front.cut();
  await again;
  await page.locator('.chat-status.joined').waitFor();
  assert.deepEqual(
    asked.filter((u) => !new URL(u).host.startsWith(new URL(front.http).host)),
    [],
  );
  await page.context().close();

  // On a busy machine the proxy is slow, and the page would rightly take an address that answers sooner.
  const probe = new RegExp(`^${node.http}/(api/nodes|readyz|hls)`);
  const used = [];
  const { page: other } = await watch({
    base: front.http,
    prepare: async (p) => {
      p.on('websocket', (socket) => {
        const url = socket.url();
        if (url.endsWith('/chat')) socket.once('framesent', () => used.push(url));
        else used.push(url);
      });
      await p.addInitScript(dropChatProbes);
      await p.route(probe, (route) => route.abort());
    },
  });
  await enterToken(other, channel.owner.token);
  assert.deepEqual([...new Set(used.map((u) => new URL(u).host))], [new URL(front.http).host]);
  await other.unroute(probe);
  await other.evaluate(() => (window.mayProbe = true));
  await front.stop();
  const at = await playerState(other);
  await until(
    'the picture continues',
    async () => (await playerState(other)).frames > at.frames + 90,
  );
  await other.locator('.chat-status.joined').waitFor();
  await other.context().close();
});

test("an audio-only stream plays with the channel's picture", async () => {
  const dir = join(cluster.dir, 'sound');
  mkdirSync(dir);
  await promisify(execFile)('ffmpeg', [
    '-loglevel',
    'error',
    '-f',
    'lavfi',
    '-i',
    'sine=sample_rate=48000',
    '-t',
    '20',
    '-c:a',
    'aac',
    '-hls_segment_type',
    'fmp4',
    '-hls_time',
    '2',
    '-hls_list_size',
    '0',
    '-master_pl_name',
    'master.m3u8',
    join(dir, 'source.m3u8'),
  ]);
  const stream = {
    channel: 'quiet',
    title: 'Radio',
    category: '',
    broadcast: '0000000000000001',
    started_ms: Date.now(),
    ready: true,
    playlist: '/hls/quiet/master.m3u8',
    thumbnail: null,
    renditions: [],
  };
  const { page } = await watch({
    name: 'quiet',
    prepare: async (p) => {
      await p.route('**/api/streams*', (route) => route.fulfill({ json: { streams: [stream] } }));
      await p.route('**/hls/quiet/*', (route) =>
        route.fulfill({ path: join(dir, basename(new URL(route.request().url()).pathname)) }),
      );
    },
  });
  await until('the sound', () =>
    page.evaluate(() => document.querySelector('video')?.currentTime > 1),
  );
  await page.locator('.player .thumb').waitFor();
  await page.context().close();
  const { page: seen } = await watch();
  await seen.locator('.player .thumb').waitFor({ state: 'hidden' });
  await seen.context().close();
});

test('an open menu follows the qualities, and its entries keep their buttons', async () => {
  const heights = [240, 144];
  const variant = (height) =>
    `#EXT-X-STREAM-INF:BANDWIDTH=1,CODECS="avc1.42c01e,mp4a.40.2",RESOLUTION=640x${height},FRAME-RATE=30\n${height}p.m3u8\n`;
  const { page } = await watch();
  await page.route('**/master.m3u8', (route) =>
    route.fulfill({ body: `#EXTM3U\n${heights.map(variant).join('')}` }),
  );
  await pressControl(page, 'Quality');
  const entry = (name) => page.getByRole('menuitemradio', { name, exact: true });
  const lowest = await entry('144p').elementHandle();
  heights.shift();
  await entry('240p').waitFor({ state: 'detached' });
  assert.deepEqual(await lowest.evaluate((button) => [button.textContent, button.isConnected]), [
    '144p',
    true,
  ]);
  await page.context().close();
});

test('captions of the encoder can be switched on', async (t) => {
  const { key } = await cluster.channel('spoken');
  const stream = publishCaptioned(`${node.rtmp}/${key}`, 'good evening');
  t.after(() => stream.stop());
  await until('the stream', () => liveReady(node, 'spoken'));
  const { page } = await watch({ name: 'spoken' });
  await pressControl(page, 'Captions');
  const isShown = () =>
    page.evaluate(() =>
      [...document.querySelector('video').textTracks].some(
        (track) =>
          track.mode === 'showing' &&
          [...(track.activeCues ?? [])].some((cue) => cue.text.includes('good evening')),
      ),
    );
  await until('the captions', isShown);
  await pressControl(page, 'Quality');
  await page.getByRole('menuitemcheckbox', { name: 'Lowest latency' }).click();
  await page.locator('video[data-mode=hls]').waitFor();
  await until('the captions of LL-HLS', isShown);
  const { time } = await playerState(page);
  await until('later captions', async () => (await playerState(page)).time > time + 8 && isShown());
  await page.context().close();
});
