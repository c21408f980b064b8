// The player and the chat leave a server that answers but delivers nothing.
import { after, before, test } from 'node:test';
import { launch, openAs, playerState } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { CHANNEL, Site } from '../lib/faults/site.mjs';
import { liveReady } from '../lib/hls.mjs';
import { Relay } from '../lib/relay.mjs';
import { publish } from '../lib/stream.mjs';

let browser;
before(async () => {
  browser = await launch();
});
after(() => browser?.close());

/** `page.videoHost` and `page.chatHost` have sent the newest video and chat message. */
async function watch(t, server, path, mode) {
  const viewport = { width: 500, height: 400 };
  const page = await openAs(t, browser, server, undefined, '/healthz', { viewport });
  await page.evaluate((is) => localStorage.setItem('weir.instant', is), mode === 'instant');
  page.on('response', (response) => {
    const { host, pathname } = new URL(response.url());
    if (pathname.endsWith('.m4s') && response.ok()) page.videoHost = host;
  });
  page.on('websocket', (socket) => {
    const { host } = new URL(socket.url());
    socket.on('framereceived', ({ payload }) => {
      if (typeof payload !== 'string') page.videoHost = host;
      else if (payload.includes('"type":"message"')) page.chatHost = host;
    });
  });
  await page.goto(server.http + path);
  return page;
}

const isOneOf = (servers, host) => servers.some(({ http }) => new URL(http).host === host);

async function playsAt(page, servers) {
  await until('video from there', () => isOneOf(servers, page.videoHost));
  const { frames } = await playerState(page);
  await until('more pictures', async () => (await playerState(page)).frames > frames + 45);
}

test('protected video in both modes, and a reader, leave a node that is cut off', async (t) => {
  const site = new Site();
  t.after(() => site.stop());
  await site.start({ password: true });
  const { leader, second, third, ticket } = site;
  const page = await watch(t, third, `/${CHANNEL}?ticket=${ticket}`, 'instant');
  const embed = await watch(t, third, `/embed/${CHANNEL}?ticket=${ticket}`, 'hls');
  await Promise.all([page, embed].map((one) => playsAt(one, site.nodes)));
  await until('the chat', () => page.chatHost);
  const majority = [leader, second];
  for (const other of majority) site.network.cut(third, other);
  await Promise.all([page, embed].map((one) => playsAt(one, majority)));
  await until('the chat at another node', () => isOneOf(majority, page.chatHost));
});

test('a player leaves a ready relay that gets no new video, and returns later', async (t) => {
  const cluster = await Cluster.start('media.ladder = none', undefined, 1, {
    direct: 'its relay has no TLS',
  });
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  const relay = await Relay.start(cluster);
  const encoder = publish(`${node.rtmp}/${(await cluster.channel('river')).key}`);
  t.after(() => encoder.stop());
  await until('the stream', () => liveReady(relay, 'river'));
  await until('steering', async () => (await node.json('/api/nodes')).relays?.length);
  const page = await watch(t, node, '/river', 'hls');
  await playsAt(page, [relay]);

  const body = await (await relay.get('/hls/river/source.m3u8')).text();
  const headers = { 'Access-Control-Allow-Origin': '*' };
  const playlists = `${relay.http}/hls/river/source.m3u8*`;
  await page.route(playlists, async (route) => {
    if (!route.request().url().includes('_HLS_msn')) await route.fulfill({ body, headers });
  });
  await playsAt(page, [node]);
  await page.unroute(playlists);
  await playsAt(page, [relay]);
});
