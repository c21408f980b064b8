// The studio and a listener, while two of three nodes are gone.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, playerState, pressControl, pressOn } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL, stream, studio } from '../lib/recording.mjs';

const OUTAGE = 'The site is not fully available.';
const HEALTH = /Your stream is healthy|would make it better/;
let browser, cluster, encoder;

before(async () => {
  browser = await launch();
  cluster = await Cluster.start(`${SMALL}media.ladder = audio`);
});

after(async () => {
  encoder?.kill();
  await browser?.close();
  await cluster?.stop();
});

async function playsOn(page, selector) {
  const playedS = ({ played }) => played.length && played.end(played.length - 1) - played.start(0);
  await until(selector, async () => (await page.locator(selector).evaluate(playedS)) > 1);
}

test('the studio explains the outage, and audio continues in instant mode', async (t) => {
  const [node, ...others] = cluster.nodes;
  const channel = await studio(cluster, 'river');
  encoder = stream(node, channel.key, 240, { rate: 1, size: '96x54' });
  await channel.live(2);
  const open = (person, path) =>
    openAs(t, browser, node, person, path, { viewport: { width: 500, height: 900 } });
  const listener = await open(undefined, '/embed/river');
  await pressControl(listener, 'Quality');
  await pressOn(listener.getByRole('menuitemradio', { name: 'Audio only', exact: true }));
  await playsOn(listener, 'video[data-mode=hls]');
  const early = await open(channel.owner, '/-/go-live');
  await early.getByText(HEALTH).waitFor();

  await Promise.all(others.map((other) => other.kill()));
  const late = await open(channel.owner, '/-/go-live');
  await playsOn(listener, 'video[data-mode=instant][data-quality=audio]');
  await early.getByText(OUTAGE).waitFor();
  assert.ok(await early.getByText(HEALTH).isVisible());
  assert.equal(await early.getByText('Go live from this browser').count(), 0);
  await late.getByText(OUTAGE).waitFor();
  await playsOn(late, 'video');
  await inspect(late, 'outage');

  for (const other of others) other.start();
  await playsOn(listener, 'video[data-mode=hls]');
  assert.equal((await playerState(listener)).width, 0);
  await early.getByText(OUTAGE).waitFor({ state: 'detached' });
  await late.getByText(HEALTH).waitFor();
});
