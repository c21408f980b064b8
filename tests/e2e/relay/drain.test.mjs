// Viewers leave a relay that is drained or stops, and a node that has enough of them.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch, playerState, withoutInstantMode } from '../lib/browser.mjs';
import { Chat } from '../lib/chat.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { openIrc } from '../lib/irc.mjs';
import { offers } from '../lib/media.mjs';
import { SMALL } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { publish } from '../lib/stream.mjs';
import { setTiming } from '../lib/time/timing.mjs';

// ffmpeg ends at its first error, so a relay must not give up on a hop that is only slow.
setTiming({ RELAY_PROBE: 12_000 });

const PLAYLIST = '/hls/river/source.m3u8';
let cluster, node, owner, key, encoder, first, second;

const offered = async () =>
  String((await node.json('/api/nodes?channel=river')).relays?.map(({ name }) => name) ?? '');
const offersOnly = (...relays) =>
  until('steering', async () => (await offered()) === String(relays.map(({ name }) => name)));
const stateOf = async ({ name }) =>
  (await cluster.admin('GET', '/api/admin/relays')).relays.find((r) => r.name === name).state;
const drain = (method, { name }) => cluster.admin(method, `/api/admin/relays/${name}/drain`);

/** The address to which the request is redirected, else its status. */
async function outcome(server, path, headers) {
  const answer = await server.fetch(path, { redirect: 'manual', headers });
  await answer.arrayBuffer();
  return answer.headers.get('location') ?? answer.status;
}
const becomes = (expected, ...request) =>
  until(`${expected}`, async () => (await outcome(...request)) === expected);

/** On a busy machine, a server may answer 503 at first. */
function watch(server, query = '', channel = 'river') {
  return until(`pictures at ${server.name}`, () => {
    const viewer = watchInstant(instantUrl(server, channel, 'source') + query);
    const begun = new Promise((done) => viewer.socket.once('message', () => done(viewer)));
    return Promise.race([begun, viewer.closed.then(() => false)]);
  });
}

function refusesInstant(server) {
  return until('a refusal', async () => {
    const viewer = watchInstant(instantUrl(server, 'river', 'source'));
    viewer.socket.on('open', () => viewer.socket.close());
    await viewer.closed;
    return viewer.error?.includes(503);
  });
}

/** Returns a function that waits until all were told to leave. */
async function connectClients(relay) {
  const chat = await until('chat', () => Chat.open(relay.ws, { room: 'river' }));
  const viewer = await watch(relay);
  const irc = openIrc(relay.ports.irc, owner.token);
  await irc.sees(/ 001 river /);
  return async () => {
    await until('the end of the chat', () => chat.code);
    await Promise.all([viewer.closed, irc.closed]);
    assert.match(irc.text, /RECONNECT/);
    // A relay of a busy machine may have lost its lease first.
    for (const code of [chat.code, await viewer.closed]) assert.ok([1012, 1013].includes(code));
  };
}

/** Returns a function that waits until it plays at one of these servers. */
async function openPage(t, url) {
  const browser = await launch();
  t.after(() => browser.close());
  const page = await browser.newPage({ viewport: { width: 500, height: 400 } });
  let playsAt;
  page.on('response', (answer) => {
    if (answer.ok() && answer.url().includes('.m4s')) playsAt = new URL(answer.url()).origin;
  });
  await withoutInstantMode(page);
  await page.goto(url);
  return async (...servers) => {
    await until(`the page at ${servers[0].name}`, () => servers.some((s) => s.http === playsAt));
    const { frames } = await playerState(page);
    await until(
      'more pictures',
      async () => ![0, frames].includes((await playerState(page)).frames),
    );
  };
}

/** The same for ffmpeg, which must play on until the test ends. */
async function openFfmpeg(t, server, path) {
  await becomes(200, server, path);
  const words = ['-nostdin', '-i', server.http + path, '-c', 'copy', '-f', 'null', '-'];
  const player = new Child('ffmpeg', words);
  t.after(() => player.kill());
  const hasEnded = () => (player.process.exitCode ?? player.process.signalCode) !== null;
  return async ({ http }) => {
    const seen = player.err.length;
    const opens = () => new RegExp(`Opening '${http}/\\S+\\.m4s`).test(player.err.slice(seen));
    await until(`ffmpeg at ${http}`, () => hasEnded() || opens());
    assert.ok(!hasEnded(), `ffmpeg has ended:\n${player.err.slice(-2000)}`);
  };
}

/** Like connectClients, for a viewer who has only a ticket. */
async function connectGuest(server, ticket) {
  const chat = await until('chat', () => Chat.open(server.ws));
  await until('the room', () => {
    if (chat.received.some(({ type }) => type === 'joined')) return true;
    chat.say({ type: 'join', room: 'river', ticket });
    return false;
  });
  const viewer = await watch(server, '', `~${ticket}/river`);
  return async () => {
    await until('the end of the chat', () => chat.code);
    for (const code of [chat.code, await viewer.closed]) assert.ok([1012, 1013].includes(code));
  };
}

async function goLive() {
  await encoder?.stop();
  encoder = publish(`${node.rtmp}/${key}`, 0, 'testsrc2=size=160x90:rate=30');
  await offers(node, 'river', ['source']);
}

/** Returns a ticket. */
async function protectChannel() {
  await cluster.admin('PUT', '/api/channels/river/audience', { audience: 'invited', guests: [] });
  return (await cluster.admin('POST', '/api/channels/river/addresses', { seconds: 900 })).ticket;
}

before(async () => {
  const config = `${SMALL}media.rung_height = 0\nrelay.direct_viewers_max = 1`;
  cluster = await Cluster.start(config, undefined, 1, { plain: 'it has one node', direct: true });
  [node] = cluster.nodes;
  ({ owner, key } = await cluster.channel('river'));
  await goLive();
});
after(async () => {
  await encoder?.stop();
  await cluster?.stop();
});

test('a node admits its direct viewers, and all while no relay can serve them', async () => {
  for (const name of ['ann', 'bob']) await becomes(200, node, `${PLAYLIST}?viewer=${name}`);
  const relays = [await Relay.start(cluster), await Relay.start(cluster, { processes: 2 })];
  await until('both relays', async () => (await offered()).includes(','));
  [first, second] = (await offered()).startsWith(relays[0].name) ? relays : relays.reverse();

  const direct = await watch(node, '?viewer=ann');
  await becomes(`${first.http}${PLAYLIST}?viewer=bob`, node, `${PLAYLIST}?viewer=bob`);
  await becomes(200, node, `${PLAYLIST}?viewer=ann`);
  await refusesInstant(node);
  direct.socket.close();
});

test('a drained relay sends all kinds of viewers to another one', async (t) => {
  const pagePlaysAt = await openPage(t, `${node.http}/river`);
  await pagePlaysAt(first, second, node);
  const ffmpegPlaysAt = await openFfmpeg(t, first, PLAYLIST);
  await ffmpegPlaysAt(first);
  const haveLeft = await connectClients(first);

  await drain('PUT', first);
  await offersOnly(second);
  await until('its state', async () => (await stateOf(first)) === 'draining');
  await haveLeft();
  const reload = `${PLAYLIST}?_HLS_msn=0`;
  await becomes(`${second.http}${reload}&moved=${first.name}`, first, reload);
  await becomes(200, first, `${PLAYLIST}?moved=${first.name}`);
  await becomes(200, first, PLAYLIST, { Authorization: `Bearer ${owner.token}` });
  await refusesInstant(first);
  await assert.rejects(Chat.open(first.ws));
  await pagePlaysAt(second);
  await ffmpegPlaysAt(second);
});

test('SIGTERM moves the viewers first', async () => {
  const haveLeft = await connectClients(second);
  await second.kill('SIGTERM');
  await haveLeft();
  assert.equal(second.ended.code, 0);
  second.start();
  await offersOnly(second);
});

test('a drain outlasts restarts, and ends with its undoing', async () => {
  await Promise.all([first.kill(), node.kill()]);
  node.start();
  first.start();
  await until('its state', async () => (await stateOf(first)) === 'draining');
  await offersOnly(second);
  await until('its answer', async () =>
    /draining/.test(await (await first.fetch('/readyz')).text()),
  );

  await goLive(); // the node's restart has ended the encoder
  await drain('PUT', second);
  await offersOnly();
  await becomes(`${node.inner}${PLAYLIST}?moved=${first.name}`, first, PLAYLIST);
  await becomes(200, first, `${PLAYLIST}?moved=${second.name}`);
  await Promise.all([drain('DELETE', first), drain('DELETE', second)]);
  await offersOnly(first, second);
  await Promise.all([first.ready(), second.ready()]);
});

test('viewers of a protected channel keep their tickets, and avoid untrusted relays', async (t) => {
  (await watch(first)).socket.close();
  const untrusted = await Relay.start(cluster);
  for (const { name } of [first, second]) await cluster.cli('relays', 'trust', name);
  const ticket = await protectChannel();
  const playlist = `/hls/~${ticket}/river/source.m3u8`;
  const master = `/hls/~${ticket}/river/master.m3u8`;
  await offersOnly(first, second);
  for (const relay of [first, second]) await becomes(200, relay, playlist);
  const pagePlaysAt = await openPage(t, `${first.http}/embed/river?ticket=${ticket}`);
  const ffmpegPlaysAt = await openFfmpeg(t, first, playlist);
  await Promise.all([pagePlaysAt(first), ffmpegPlaysAt(first)]);

  await t.test('they move to another trusted relay', async () => {
    const hasLeft = await connectGuest(first, ticket);
    await drain('PUT', first);
    await offersOnly(second);
    await hasLeft();
    await becomes(`${second.http}${playlist}?moved=${first.name}`, first, playlist);
    for (const server of [first, untrusted, node]) {
      await becomes(`${second.http}${master}?steered=1`, server, master);
    }
    await becomes(200, first, `${PLAYLIST}?ticket=${ticket}`);
    await Promise.all([pagePlaysAt(second), ffmpegPlaysAt(second)]);
  });

  await t.test('they leave the only trusted relay for a node, even a full one', async () => {
    const hasLeft = await connectGuest(second, ticket);
    await drain('PUT', second);
    await offersOnly();
    await hasLeft();
    await becomes(`${node.inner}${playlist}?moved=${second.name}`, second, playlist);
    await connectGuest(node, ticket);
    for (const name of ['ann', 'bob']) await becomes(200, node, `${playlist}?viewer=${name}`);
    for (const server of [second, node]) await becomes(200, server, master);
    await Promise.all([pagePlaysAt(node), ffmpegPlaysAt(node)]);
  });

  await t.test('a move admits nobody else', async () => {
    await becomes(403, untrusted, `${playlist}?moved=${second.name}`);
    for (const path of [PLAYLIST, '/hls/~invented/river/source.m3u8']) {
      await becomes(403, second, `${path}?moved=${second.name}`);
      await until(
        'a refusal after the move',
        async () => (await second.fetch(path)).status === 403,
      );
    }
  });
});
