// The web app recovers from failed requests without the viewer's help.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { launch, openAs, playerState, withoutInstantMode } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Encoder, FPS, makeFilm } from '../lib/faults/encoder.mjs';
import { SMALL, studio } from '../lib/recording.mjs';

const CONFIG = `${SMALL}media.ladder = none\nmedia.grace_ms = 60000`;
const viewport = { width: 500, height: 400 };
let browser, cluster, node, mara;

before(async () => {
  browser = await launch();
  cluster = await Cluster.start(CONFIG, undefined, 1, {
    plain: 'one node',
    direct: 'a proxy would respond for the dead node',
  });
  [node] = cluster.nodes;
  mara = await studio(cluster, 'mara');
});

after(async () => {
  await browser?.close();
  await cluster?.stop();
});

for (const script of ['index', 'texts-en', 'stage']) {
  test(`the page starts although the script ${script} has failed`, async (t) => {
    const page = await openAs(t, browser, node, undefined, '/healthz', { viewport });
    let loads = 0;
    page.on('request', (request) => (loads += Number(request.isNavigationRequest())));
    await page.route(`**/assets/${script}-*.js`, (route) =>
      loads === 1 ? route.abort() : route.continue(),
    );
    await page.goto(`${node.http}/mara`, { waitUntil: 'commit' });
    await page.locator('.stage').waitFor();
    assert.equal(loads, 2);
  });
}

test('a script that always fails causes five reloads, and 429 causes none', async (t) => {
  const page = await openAs(t, browser, node, undefined, '/healthz', { viewport });
  await page.addInitScript(() => {
    const start = window.setTimeout;
    window.setTimeout = (callback) => (window.timer = start(callback));
    window.addEventListener('error', () => (window.hasFailed = true), true);
  });
  const methods = [];
  await page.route('**/assets/index-*.js', (route) => route.abort());
  await page.route('**/mara', (route) => {
    methods.push(route.request().method());
    return methods.length === 2 ? route.fulfill({ status: 429 }) : route.continue();
  });
  await page.goto(`${node.http}/mara`, { waitUntil: 'commit' });
  await until('a page that gives up', () =>
    page.evaluate(() => window.hasFailed && !window.timer).catch(() => false),
  );
  assert.equal(methods.join(' '), `GET HEAD${' HEAD GET'.repeat(5)}`);
});

test('LL-HLS continues after a crash, although the browser reports no network', async (t) => {
  const film = makeFilm(join(cluster.dir, 'live.flv'));
  const encoder = new Encoder({ film, key: mara.key, node, nodes: [node] });
  t.after(() => encoder.stop());
  await mara.live(2);
  const page = await openAs(t, browser, node, undefined, '/healthz', { viewport });
  await withoutInstantMode(page);
  await page.addInitScript(() => Object.defineProperty(navigator, 'onLine', { value: false }));
  await page.goto(`${node.http}/mara`);
  await until('video', async () => (await playerState(page)).frames > 0);

  // A stream that is briefly not ready would replace the player by chance.
  await page.route('**/api/streams?*', (route) => route.abort());
  await node.kill('SIGKILL');
  await page.locator('.stalled').waitFor();
  node.start();
  let least = Infinity; // the count begins again with a new source
  await until('more video', async () => {
    const { frames } = await playerState(page);
    least = Math.min(least, frames);
    return frames > least + FPS && (await page.locator('video[data-mode=hls]').count());
  });
});
