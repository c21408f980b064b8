// The page in Chromium, with one node on this machine.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { FULL_CHROMIUM, launch } from '../../tests/e2e/lib/browser.mjs';
import { Cluster, sleep, top, until } from '../../tests/e2e/lib/cluster.mjs';
import { liveReady } from '../../tests/e2e/lib/hls.mjs';
import { publish } from '../../tests/e2e/lib/stream.mjs';

const CLICKS = 15;
const LIVE = 10_000;
const HOUR = 18_000; // messages: five a second
const print = (name, value, unit) => console.log(`page.${name} ${value} ${unit}`);
const cluster = await Cluster.startPlain('media.rung_height = 0', undefined, 1);
const [node] = cluster.nodes;
const browser = await launch(FULL_CHROMIUM);

/** From the click on a channel's card to the first picture on the screen. */
async function clicks() {
  const context = await browser.newContext({ viewport: { width: 1300, height: 850 } });
  const took = [];
  for (let i = 0; i < CLICKS; i++) {
    const page = await context.newPage();
    await page.goto(node.http);
    await page.locator('.card').first().waitFor();
    await sleep(700);
    took.push(
      await page.evaluate(
        () =>
          new Promise((done) => {
            const begin = performance.now();
            new MutationObserver((_, observer) => {
              const video = document.querySelector('video');
              if (!video) return;
              observer.disconnect();
              video.requestVideoFrameCallback((now) => done(now - begin));
            }).observe(document.body, { childList: true, subtree: true });
            document.querySelector('.card h3 a').click();
          }),
      ),
    );
    await page.close();
  }
  took.sort((a, b) => a - b);
  print('first_picture.median', Math.round(took[CLICKS >> 1]), 'ms');
  print('first_picture.max', Math.round(took[CLICKS - 1]), 'ms');
  await context.close();
}

/** From the answer to the cards on the screen. */
async function manyChannels() {
  const [stream] = (await node.json('/api/streams')).streams;
  const page = await browser.newPage();
  await page.route('**/api/streams*', (route) => {
    const limit = Number(new URL(route.request().url()).searchParams.get('limit') ?? LIVE);
    const streams = Array.from({ length: Math.min(limit, LIVE) }, (_, i) => ({
      ...stream,
      channel: `many${i}`,
      viewers: LIVE - i,
    }));
    return route.fulfill({ json: { streams, total: LIVE, next: 'x' } });
  });
  await page.goto(`${node.http}/-/search`);
  await page.locator('a.logo').waitFor();
  const took = await page.evaluate(
    () =>
      new Promise((done) => {
        new MutationObserver((_, observer) => {
          if (document.querySelectorAll('.cards > .card h3').length < 24) return;
          observer.disconnect();
          requestAnimationFrame(() =>
            requestAnimationFrame((now) => {
              const answer = performance
                .getEntriesByType('resource')
                .filter((e) => e.name.includes('/api/streams'))
                .at(-1);
              done(now - answer.responseEnd);
            }),
          );
        }).observe(document.body, { childList: true, subtree: true });
        document.querySelector('a.logo').click();
      }),
  );
  print('home_with_10000_channels', Math.round(took), 'ms');
  await page.close();
}

/** An hour of messages, as fast as the page takes them, from a room that this program plays. */
async function busyChat() {
  const page = await browser.newPage();
  let socket;
  await page.routeWebSocket(/\/chat$/, (ws) => {
    socket = ws;
    const tell = (m) => ws.send(JSON.stringify(m));
    tell({ type: 'welcome', node: 'n1' });
    ws.onMessage((text) => {
      const { type } = JSON.parse(text);
      if (type === 'join')
        tell({ type: 'joined', room: 'river', offset: 0, resumed: false, slow: 0, settings: {} });
      if (type === 'ping') tell({ type: 'pong' });
    });
  });
  await page.goto(`${node.http}/river`);
  await page.locator('.chat-status.joined').waitFor();
  const cdp = await page.context().newCDPSession(page);
  await cdp.send('Performance.enable');
  for (let sent = 0; sent <= HOUR; sent++) {
    socket.send(
      JSON.stringify({
        type: 'message',
        room: 'river',
        offset: sent + 1,
        time: Date.now(),
        user: `user${sent % 997}`,
        display_name: `user${sent % 997}`,
        text: `message ${sent} with https://example.org/${sent}`,
        nonce: '',
        badges: [],
      }),
    );
    if (sent % (HOUR / 4) !== 0 || sent === 0) continue;
    await until(
      'the newest line',
      () => page.evaluate((n) => document.querySelector(`[data-offset="${n}"]`) !== null, sent + 1),
      120_000,
    );
    await cdp.send('HeapProfiler.collectGarbage');
    const { metrics } = await cdp.send('Performance.getMetrics');
    const of = (name) => metrics.find((m) => m.name === name).value;
    print(
      `chat_memory.${sent}_messages`,
      (of('JSHeapUsedSize') / 2 ** 20).toFixed(1),
      `MiB, ${of('Nodes')} nodes`,
    );
  }
  await page.close();
}

/** What a browser loads, by gzip. */
function sizes() {
  const dir = join(top, 'clients/web/dist/assets');
  const size = (names) =>
    Math.round(names.reduce((n, f) => n + gzipSync(readFileSync(join(dir, f))).length, 0) / 1000);
  const all = readdirSync(dir).filter((f) => /\.(js|css)$/.test(f));
  const player = all.filter((f) => f.startsWith('stage-'));
  print(
    'size.without_player',
    size(all.filter((f) => !player.includes(f))),
    'KB, all screens and languages',
  );
  print('size.player', size(player), 'KB');
}

try {
  sizes();
  const { key } = await cluster.channel('river');
  const stream = publish(`${node.rtmp}/${key}`);
  await until('live', () => liveReady(node, 'river'));
  await clicks();
  await manyChannels();
  await busyChat();
  await stream.stop();
} finally {
  await browser.close();
  await cluster.stop();
}
