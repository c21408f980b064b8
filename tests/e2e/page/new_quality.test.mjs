// A live stream's master playlist gains or loses a quality while somebody watches with LL-HLS.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch, openAs, playerState, withoutInstantMode } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { offers } from '../lib/media.mjs';
import { SMALL } from '../lib/recording.mjs';
import { publish } from '../lib/stream.mjs';

let cluster, node, encoder, browser;
before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = 90p`, undefined, 1);
  [node] = cluster.nodes;
  const { key } = await cluster.channel('river');
  encoder = publish(`${node.rtmp}/${key}`, 0, 'testsrc2=size=320x180:rate=15');
  browser = await launch();
  await offers(node, 'river', ['source', '90p']);
});
after(async () => {
  await browser?.close();
  await encoder?.stop();
  await cluster?.stop();
});

async function plays(page, quality) {
  await page.locator(`video[data-mode=hls][data-quality="${quality}"]`).waitFor();
  const { frames } = await playerState(page);
  await until('more frames', async () => (await playerState(page)).frames > frames + 5);
}

/** While `isMissing()`, that rendition is unlisted, and its playlist gets 404. */
async function watchWithout(t, name, isMissing) {
  const page = await openAs(t, browser, node, undefined, '/healthz');
  const variant = new RegExp(`^#EXT-X-STREAM-INF.*\n${name}\\.m3u8.*\n`, 'm');
  await page.route('**/master.m3u8*', async (route) => {
    const master = await (await node.get('/hls/river/master.m3u8')).text();
    const body = isMissing() ? master.replace(variant, '') : master;
    await route.fulfill({ body, contentType: 'application/vnd.apple.mpegurl' });
  });
  await page.route(`**/${name}.m3u8*`, (route) =>
    isMissing() ? route.fulfill({ status: 404 }) : route.fallback(),
  );
  await withoutInstantMode(page);
  await page.goto(`${node.http}/river`);
  return page;
}

test('Auto steps up to a new one', async (t) => {
  let isMissing = true;
  const page = await watchWithout(t, 'source', () => isMissing);
  await plays(page, '90p');
  isMissing = false;
  await plays(page, 'source');
});

test('the viewer is told when the chosen one is refused, and gets it back', async (t) => {
  let isMissing = false;
  const page = await watchWithout(t, '90p', () => isMissing);
  const checked = () => page.locator('[data-id^="quality "][aria-checked=true]').textContent();
  await plays(page, 'source');
  await page.getByRole('button', { name: 'Quality' }).press('Enter');
  await page.getByRole('menuitemradio', { name: '90p', exact: true }).press('Enter');
  await plays(page, '90p');

  isMissing = true;
  await page.locator('[aria-live=polite]', { hasText: '90p is not available right now' }).waitFor();
  await plays(page, 'source');
  assert.equal(await checked(), 'Auto (180p)');

  isMissing = false;
  await plays(page, '90p');
  assert.equal(await checked(), '90p');
});
