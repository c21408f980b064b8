// Instant mode through a chain of three relays.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch, playerState } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { offers } from '../lib/media.mjs';
import { SMALL } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { publish } from '../lib/stream.mjs';
import { undisturbed } from '../lib/time/undisturbed.mjs';

const PLACES = 2; // for viewers, in each process
const OUTAGES_MS = 200_000; // a relay avoids a parent that was slow for up to a minute
let cluster, node, relays, encoder, direct, viewers;

const receives = (viewer, n) => until(`${n} chunks`, () => viewer.chunks.length >= n);
const continues = (viewer) => receives(viewer, viewer.chunks.length + 30);
const children = (hop) => hop.metric('weir_edge_instant_relays');

/** On a busy machine, a relay may answer 503 at first. */
function watch(hop) {
  return until(`pictures at ${hop.name}`, async () => {
    const viewer = watchInstant(instantUrl(hop, 'river', 'source'));
    const first = new Promise((done) => viewer.socket.once('message', () => done(viewer)));
    return Promise.race([first, viewer.closed.then(() => false)]);
  });
}

function isRefused(hop, channel, rendition, status) {
  return until(`${status} for ${channel}/${rendition} at ${hop.name}`, async () => {
    const viewer = watchInstant(instantUrl(hop, channel, rendition));
    viewer.socket.on('open', () => viewer.socket.close());
    await viewer.closed;
    return viewer.error?.includes(status);
  });
}

/** Each picture is the node's, comes once, and follows the one that it depends on. */
async function assertWhole(viewer) {
  const chunks = [...viewer.chunks];
  await until('the same at the node', () => direct.chunks.at(-1).time >= chunks.at(-1).time);
  const places = new Map(direct.chunks.map(({ time }, i) => [time, i]));
  let last = -2;
  for (const { time, isKey, message } of chunks) {
    const place = places.get(time) ?? last + 1; // the node's own viewer may have skipped it
    if (places.has(time)) assert.deepEqual(message, direct.chunks[place].message);
    if (places.has(time) && !isKey) assert.equal(place, last + 1);
    last = place;
  }
  assert.ok(chunks[0].isKey);
  assert.ok(chunks.every(({ time }, i) => i === 0 || time > chunks[i - 1].time));
}

/** Waits until each hop has one child, and returns the relay that has none. */
function lastOfChain() {
  const findLast = async () => {
    const counts = await Promise.all(relays.map(children));
    const isChain = (await children(node)) === 1 && [...counts].sort().join() === '0,1,1';
    return isChain && relays[counts.indexOf(0)];
  };
  return until('a chain', findLast, OUTAGES_MS);
}

before(async () => {
  const limits = `media.instant_max = ${PLACES}`;
  const chain = 'relay.children = 1\nrelay.steering = no';
  const config = `${SMALL}media.rung_height = 0\n${chain}\n${limits}`;
  cluster = await Cluster.start(config, undefined, 1);
  [node] = cluster.nodes;
  const { key } = await cluster.channel('river');
  encoder = publish(`${node.rtmp}/${key}`, 0, 'testsrc2=size=160x90:rate=30');
  relays = await Relay.startMany(cluster, 3, { config: limits });
  await offers(node, 'river', ['source']);
  direct = await watch(node);
});
after(async () => {
  await encoder?.stop();
  await cluster?.stop();
});

test('relays pass on the same messages, and take no place of a viewer', async () => {
  const second = await watch(node);
  await isRefused(node, 'river', 'source', 503);
  viewers = await Promise.all(relays.map(watch));
  await lastOfChain();
  for (const viewer of viewers) {
    await continues(viewer);
    await assertWhole(viewer);
  }
  assert.equal(await node.metric('weir_edge_instant_viewers'), PLACES);
  second.socket.close();
});

test('what is not live video is refused as on a node', async () => {
  for (const relay of relays) {
    await isRefused(relay, 'nobody', 'source', 404);
    await isRefused(relay, 'river', '720p', 404);
  }
});

/** In the page. The player leaves instant mode if the first picture takes some seconds, which it
 * counts with a timer. So the repeating timers rest until that picture has come. */
function withPatientStart() {
  const { setInterval, WebSocket } = globalThis;
  const opening = new Set();
  globalThis.WebSocket = class extends WebSocket {
    constructor(...args) {
      super(...args);
      if (this.url.includes('.ws')) opening.add(this);
      const end = () => opening.delete(this);
      this.addEventListener('message', ({ data }) => typeof data !== 'string' && end());
      this.addEventListener('close', end);
    }
  };
  globalThis.setInterval = (run, ms) => setInterval(() => opening.size === 0 && run(), ms);
}

/** Plays the page at a relay. Returns its mode, and the address of its last socket for pictures. */
async function playAt(browser, relay) {
  const page = await browser.newPage({ viewport: { width: 500, height: 400 } });
  let last;
  page.on('websocket', (socket) => (last = socket.url().includes('.ws') ? socket.url() : last));
  await page.addInitScript(withPatientStart);
  // The page would leave a slow relay for any server that answers sooner.
  await page.route(
    ({ origin }) => origin !== relay.http,
    (route) => route.abort(),
  );
  await page.goto(`${relay.http}/river`);
  await until('pictures', async () => (await playerState(page)).frames > 30);
  const played = { mode: await page.locator('video').getAttribute('data-mode'), address: last };
  await page.close();
  return played;
}

test('the page plays in instant mode at the end of the chain', async (t) => {
  const browser = await launch();
  t.after(() => browser.close());
  const brokenLinks = async () =>
    String(await Promise.all(relays.map((r) => r.metric('weir_relay_instant_failures_total'))));
  const { relay, mode, address } = await undisturbed(async () => {
    const last = await lastOfChain();
    await until('a place', async () => (await last.metric('weir_edge_instant_viewers')) < PLACES);
    await until('the master playlist', () => last.get('/hls/river/master.m3u8'));
    const earlier = await brokenLinks();
    const played = await playAt(browser, last);
    const disturbance = (await brokenLinks()) !== earlier && 'a link of the chain has failed';
    return { relay: last, ...played, disturbance };
  });
  assert.equal(mode, 'instant');
  assert.ok(address.startsWith(instantUrl(relay, 'river', 'source')), address);
});

test('a cut withdraws the stored pictures, and viewers continue after it', async () => {
  const purges = (relay) => relay.metric('weir_relay_instant_purges_total');
  const earlier = await Promise.all(relays.map(purges));
  await cluster.cli('broadcast', 'cut', 'river', 'live', '1');
  for (const [i, relay] of relays.entries()) {
    await until('the purge', async () => (await purges(relay)) > earlier[i]);
  }
  for (const viewer of viewers) {
    await receives(viewer, viewer.chunks.length + 5);
    await assertWhole(viewer);
  }
});

test("viewers outlive silent and dead relays above them, but not their relay's lease", async () => {
  const last = await lastOfChain();
  const viewer = viewers[relays.indexOf(last)];
  const [silent, dead] = relays.filter((relay) => relay !== last);
  silent.process.kill('SIGSTOP');
  await continues(viewer);
  await dead.kill();
  await continues(viewer);
  await assertWhole(viewer);
  await cluster.cli('relays', 'revoke', silent.name);
  silent.process.kill('SIGCONT');
  assert.equal(await viewers[relays.indexOf(silent)].closed, 1013);
  await isRefused(silent, 'river', 'source', 503);
  relays = [last];
  viewers = [viewer];
});

test('a suspension ends the broadcast for its viewers', async () => {
  await cluster.cli('channel', 'suspend', 'river');
  assert.equal(await viewers[0].closed, 1000);
  await isRefused(relays[0], 'river', 'source', 404);
});
