// A public broadcast continues while two of three nodes are gone.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch, openAs, playerState, withoutInstantMode } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { FPS, SMALL, stream, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';

const BEYOND_LEASE_S = 12;
let browser, cluster, node, others, relay, channel, encoder;

const connect = () => (encoder = stream(node, channel.key, 240, { rate: 1, size: '96x54' }));
const signalOthers = (signal) => others.forEach((other) => other.process.kill(signal));

before(async () => {
  browser = await launch();
  cluster = await Cluster.start(`${SMALL}media.ladder = none\nrelay.steering = no`, undefined, 3, {
    defaultDeadlines: 'it tests what ends without a quorum',
  });
  [node, ...others] = cluster.nodes;
  channel = await studio(cluster, 'river');
  relay = await Relay.start(cluster);
  connect();
  await until('the stream', () => liveReady(relay, 'river'));
});

after(async () => {
  encoder?.kill();
  await browser?.close();
  await cluster?.stop();
});

async function watches(server, seconds) {
  let viewer;
  await until(`${seconds} s of frames`, () => {
    if (!viewer || viewer.socket.readyState === viewer.socket.CLOSED) {
      viewer = watchInstant(instantUrl(server, 'river', 'source'));
    }
    return viewer.chunks.length > seconds * FPS;
  });
  viewer.socket.close();
}

async function playsIn(page, mode) {
  const video = page.locator(`video[data-mode=${mode}]`);
  await until(mode, async () => (await video.count()) && (await playerState(page)).frames > FPS);
}

test('viewers continue in instant mode, and the backlog is recorded', async (t) => {
  const viewport = { width: 500, height: 400 };
  const page = await openAs(t, browser, node, channel.owner, '/healthz', { viewport });
  await withoutInstantMode(page);
  await page.goto(`${node.http}/river`);
  await playsIn(page, 'hls');
  const { broadcast } = await channel.live(1);

  await Promise.all(others.map((other) => other.kill()));
  const watched = watches(relay, BEYOND_LEASE_S);
  await playsIn(page, 'instant');
  await page.reload();
  await playsIn(page, 'instant');
  await watched;
  await watches(relay, 1);
  await relay.get('/hls/river/master.m3u8');
  const newcomer = await openAs(t, browser, node, undefined, '/river', { viewport });
  await playsIn(newcomer, 'instant');
  await newcomer.close();

  for (const other of others) other.start();
  await playsIn(page, 'hls');
  assert.equal((await channel.live(BEYOND_LEASE_S + 2)).broadcast, broadcast);
  const recorded = await (await node.get(`/hls/river/vod/${broadcast}/source.m3u8`)).text();
  assert.doesNotMatch(recorded, /#EXT-X-(GAP|DISCONTINUITY)\n/);
});

test('a page whose first screen cannot be loaded keeps saying so', async (t) => {
  const page = await openAs(t, browser, node, undefined, '/healthz', { serviceWorkers: 'block' });
  await page.clock.install();
  await page.route('**/assets/stage-*.js', (route) => route.abort());
  await page.route('**/river', (route) =>
    route.request().method() === 'HEAD' ? route.abort() : route.continue(),
  );
  await page.goto(`${node.http}/river`);
  const message = page.getByText('The server does not respond');
  await message.waitFor();
  await page.clock.runFor(10_000);
  assert.ok(await message.isVisible());
});

test('an encoder returns after a silent split, and an operator disconnects it', async (t) => {
  t.after(() => signalOthers('SIGCONT'));
  signalOthers('SIGSTOP');
  await encoder.done;
  connect();
  await watches(node, 4);
  const said = await cluster.run(node, 'broadcast', 'disconnect', 'river');
  assert.equal(said.stdout, 'encoders disconnected: 1; nodes not reached: 2\n');
  await encoder.done;
});
