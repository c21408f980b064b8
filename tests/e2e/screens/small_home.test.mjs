// The home screen of a small site leads with its live streams, however few they are.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { bytesOf, studio } from '../lib/recording.mjs';
import { publish } from '../lib/stream.mjs';

const WINDOWS = [
  [320, 640],
  [390, 750],
  [915, 360],
  [1440, 900],
  [1920, 1080],
];
let cluster, node, browser, mara, encoder;

before(async () => {
  cluster = await Cluster.start('media.ladder = none', undefined, 1);
  [node] = cluster.nodes;
  mara = await studio(cluster, 'mara');
  await mara.must('POST', '', { title: 'No map: the last lighthouse', category: 'Lantern Tides' });
  encoder = publish(`${node.rtmp}/${mara.key}`, undefined, 'testsrc2=size=320x180:rate=5');
  await until('a thumbnail', () => bytesOf(node, '/hls/mara/thumb.jpg'));
  await until('the list', async () => (await node.json('/api/streams')).streams[0]?.thumbnail);
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await encoder?.stop();
  await cluster?.stop();
});

const boxesOf = (page, selector) =>
  page.locator(selector).evaluateAll((all) => all.map((e) => e.getBoundingClientRect().toJSON()));

/** Opens the home screen with copies of the real stream, in two categories. */
async function openWith(t, count, options) {
  const [real] = (await node.json('/api/streams')).streams;
  const streams = Array.from({ length: count }, (_, i) => ({
    ...real,
    channel: `mara${i}`,
    category: i % 2 ? 'Chess' : 'Boats',
  }));
  const categories = [...new Set(streams.map((s) => s.category))].map((name) => ({
    name,
    channels: 1,
    viewers: 1,
    thumbnail: real.thumbnail,
  }));
  const page = await openAs(t, browser, node, undefined, '/-/login', options);
  await page.route('**/api/streams?*', (route) => route.fulfill({ json: { streams, next: null } }));
  await page.route('**/api/categories*', (route) => route.fulfill({ json: { categories } }));
  await page.goto(`${node.http}/`);
  await until('the cards', async () => (await page.locator('.card.wavy').count()) === count);
  await page.locator('.directory').waitFor();
  return page;
}

test('a single stream is large, and loads no video and no categories', async (t) => {
  const page = await openAs(t, browser, node, undefined, '/-/login');
  const asked = [];
  page.on('request', (request) => asked.push(request.url()));
  await page.addInitScript(() => {
    globalThis.shifted = 0;
    new PerformanceObserver((list) => {
      for (const { value } of list.getEntries()) globalThis.shifted += value;
    }).observe({ type: 'layout-shift', buffered: true });
  });
  await page.goto(`${node.http}/`);
  await page.locator('.directory').waitFor();
  await page.waitForFunction(() => document.querySelector('.hero img')?.naturalWidth > 0);
  const [picture] = await boxesOf(page, '.hero .pic');
  assert.ok(picture.width > 720 && picture.bottom < 900, JSON.stringify(picture));
  assert.equal(await page.locator('.pool, video').count(), 0);
  assert.deepEqual(
    asked.filter((url) => /m3u8|\/api\/categories/.test(url)),
    [],
  );
  assert.ok((await page.evaluate(() => globalThis.shifted)) < 0.01);
  await inspect(page, 'home-one');

  const [button] = await boxesOf(page, '.hero .btn');
  await page.mouse.click(button.x + 20, button.y + 20);
  await page.waitForURL('**/mara');
});

test("a follower's single stream is large too", async (t) => {
  const { owner: fan } = await studio(cluster, 'fan');
  assert.ok((await fan.api('PUT', '/api/channels/mara/follow', {})).ok);
  const { token } = await cluster.create('/api/admin/users/fan/tokens', { scopes: ['session'] });
  const page = await openAs(t, browser, node, { name: 'fan', token }, '/');
  await page.getByRole('region', { name: 'Live for you' }).locator('.hero.alone').waitFor();
});

for (const count of [0, 1, 2, 3, 5, 6, 12]) {
  test(`${count} streams fill their first row in every window`, async (t) => {
    const page = await openWith(t, count, { locale: count % 2 ? 'de' : 'ar' });
    if (count > 1) await page.locator('.pool').first().waitFor();
    await inspect(page, `home-${count}`);
    for (const [width, height] of WINDOWS) {
      await page.setViewportSize({ width, height });
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
      if (count === 0) continue;
      const [row] = await boxesOf(page, '#main section');
      const cards = await boxesOf(page, '.card.wavy');
      const first = cards.filter(({ top }) => top === cards[0].top);
      const filled = first.reduce((sum, card) => sum + card.width, 0);
      assert.ok(filled > 0.9 * row.width, `${filled} of ${row.width} px`);
      for (const pool of await boxesOf(page, '.pool')) assert.ok(pool.width < 640);
    }
  });
}
