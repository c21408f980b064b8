// A revocation ends all that a compromised relay has begun, without that relay's help.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { after, before, test } from 'node:test';
import { WebSocket, WebSocketServer } from 'ws';
import { Cluster, until } from '../lib/cluster.mjs';
import { instantUrl } from '../lib/instant.mjs';
import { offers } from '../lib/media.mjs';
import { proxy } from '../lib/proxy.mjs';
import { Relay, UNCHECKED } from '../lib/relay.mjs';
import { account } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';
import { addRelay, answer, ask, asItself, openControl, openFeed, TYPES } from './stand_in.mjs';

const MEDIA = '/hls/river/00000000000000a1/source';
const HELD = `${MEDIA}/part-1.0.m4s`;
const FALSE = 'false video';
const CONNECTIONS = 4; // enough to reach each process of a relay
let cluster, node, encoder, owner;

/** A server in a relay's place. It never answers HELD. `asked` has its requests. */
async function startFalseServer(t) {
  const asked = [];
  const server = createServer((incoming, response) => {
    asked.push(incoming);
    if (incoming.url === HELD) return;
    response.writeHead(200, { 'Cache-Control': 'max-age=31536000', Refresh: '0' }).end(FALSE);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return { server, asked, url: `http://127.0.0.1:${server.address().port}` };
}

async function startRelay(t, options) {
  const relay = await Relay.start(cluster, options);
  t.after(() => relay.kill());
  return relay;
}

/** Resolves with the socket after its first picture. */
function watch(server, headers) {
  return until(`pictures at ${server.name}`, () => {
    const url = instantUrl({ http: server.inner }, 'river', 'source');
    const socket = new WebSocket(url, 'weir.instant.v1', { headers }).on('error', () => {});
    return new Promise((done) => {
      socket.on('message', (_, isPicture) => isPicture && done(socket));
      socket.on('close', () => done(false));
    });
  });
}

/** A request whose body never ends. `outcome` becomes its status, or the code of its error. */
async function hold(server, credentials) {
  const headers = { ...credentials, Expect: '100-continue', 'Transfer-Encoding': 'chunked' };
  const asking = request(server.inner + HELD, { headers, agent: false });
  const outcome = once(asking, 'response').then(
    ([got]) => got.statusCode,
    (error) => error.code,
  );
  await once(asking, 'continue');
  return { outcome };
}

const isClosed = (socket) => socket.destroyed || socket.readyState === WebSocket.CLOSED;

async function allClose(links) {
  for (const [name, socket] of Object.entries(links)) {
    await until(`the end of the link ${name}`, () => isClosed(socket));
  }
}

const revoke = (name) => cluster.admin('DELETE', `/api/admin/relays/${name}`);

before(async () => {
  const config = `media.ladder = none\nrelay.steering = no\n${UNCHECKED}`;
  cluster = await Cluster.start(config, undefined, 1, { direct: 'it cuts a relay off' });
  [node] = cluster.nodes;
  owner = await account(cluster, 'owner_of_river');
  await cluster.admin('POST', '/api/admin/channels', { name: 'river', owner: owner.name });
  const { stream_key: key } = await cluster.admin('POST', '/api/admin/channels/river/key', {});
  encoder = publish(`${node.rtmp}/${key}`, 0, 'testsrc2=size=160x90:rate=15');
  await offers(node, 'river', ['source']);
});
after(async () => {
  await encoder?.stop();
  await cluster?.stop();
});

test('false video leaves all relays below, also one that was cut off, and no others', async (t) => {
  const parent = await startFalseServer(t);
  await openControl(node, await addRelay(cluster, 'top', { region: 'top', public: parent.url }));
  const unrelated = await openControl(node, await addRelay(cluster, 'far', { region: 'far' }));
  const way = await proxy(node);
  t.after(way.stop);
  const child = await startRelay(t, { region: 'mid', upstreamRegion: 'top', processes: 2 });
  const grandchild = await startRelay(t, { region: 'low', upstreamRegion: 'mid' });
  const cutOff = await startRelay(t, {
    region: 'side',
    upstreamRegion: 'top',
    cluster: [way.http],
  });
  const askAll = (path, headers) => {
    const relays = [...Array(CONNECTIONS).fill(child), grandchild, cutOff];
    return Promise.all(relays.map((relay) => ask(relay, path, headers)));
  };

  const segment = `${MEDIA}/seg-1.m4s`;
  const login = { Authorization: `Bearer ${owner.token}` };
  const answers = await until('false video everywhere', async () => {
    const all = await askAll(segment, login);
    return all.every(({ text }) => text === FALSE) && all;
  });
  assert.ok(answers.every(({ headers }) => headers.refresh === undefined));
  for (const path of ['/', '/api/me', '/hls/river/00000000000000a1/video.mp4']) {
    assert.ok(
      (await askAll(path, login)).every(({ text }) => text !== FALSE),
      path,
    );
  }
  const seen = JSON.stringify(parent.asked.map(({ headers }) => headers));
  for (const { token } of [owner, child, cutOff]) assert.ok(!seen.includes(token));

  const waiting = answer(grandchild, HELD);
  const held = await until('an open fetch', () => parent.asked.find(({ url }) => url === HELD));
  cutOff.process.kill('SIGSTOP');
  way.cut();
  await revoke('top');
  cutOff.process.kill('SIGCONT');
  assert.equal((await waiting).status, 404);
  await allClose({ held: held.socket });
  await until('the truth', async () => (await askAll(segment)).every((a) => a.status === 404));

  await revoke('far');
  await allClose({ unrelated: unrelated.socket });
  assert.ok(!unrelated.received.some(({ type }) => type === TYPES.purge));
});

test('a child leaves a revoked parent in instant mode, and withdraws its pictures', async (t) => {
  const parent = await startFalseServer(t);
  const links = new WebSocketServer({ server: parent.server }).clients;
  const beats = setInterval(() => links.forEach((link) => link.send('live')), 100);
  t.after(() => clearInterval(beats));
  await openControl(node, await addRelay(cluster, 'mute', { region: 'mute', public: parent.url }));
  const child = await startRelay(t, { region: 'quiet', upstreamRegion: 'mute' });
  const watching = watch(child);
  await until('a link', () => links.size > 0);
  await revoke('mute');
  await watching;
  await until('its end', () => links.size === 0);
  await until('the purge', () => child.metric('weir_relay_instant_purges_total'));
});

test('a node ends links and requests of a revoked relay, also if its name returns', async () => {
  const token = await addRelay(cluster, 'stolen', { trusted: true });
  const honest = await watch(node, asItself(await addRelay(cluster, 'honest')));
  const links = {
    control: (await openControl(node, token)).socket,
    feed: await openFeed(node, asItself(token)),
    instant: await watch(node, asItself(token)),
    forwarded: await watch(node, { 'X-Weir-Relay': token }),
  };
  const held = await hold(node, asItself(token));
  await revoke('stolen');
  await addRelay(cluster, 'stolen', { trusted: true });
  assert.equal(await held.outcome, 'ECONNRESET');
  await allClose(links);
  assert.ok(!isClosed(honest));
  honest.close();
});

/** Two trusted relays. The parent's public address leads to a server that records the ticket. */
async function startPair(t, region, above) {
  const recorder = await startFalseServer(t);
  const parent = await Relay.create(cluster);
  const members = { region, upstream_region: above, public: recorder.url, trusted: true };
  parent.token = await addRelay(cluster, region, members);
  parent.writeConfig({});
  parent.start();
  t.after(() => parent.kill());
  await parent.ready();
  const child = await startRelay(t, {
    region: `${region}-2`,
    upstreamRegion: region,
    trusted: true,
  });
  const ticket = await until('a ticket', async () => {
    await ask(child, '/hls/river/source.m3u8');
    return recorder.asked.map(({ headers }) => headers['x-weir-ticket']).find(Boolean);
  });
  return { parent, child, headers: { 'X-Weir-Ticket': ticket } };
}

test('a parent ends the links of a revoked child', async (t) => {
  const { parent, child, headers } = await startPair(t, 'north');
  const links = { feed: await openFeed(parent, headers), instant: await watch(parent, headers) };
  await child.revoke();
  await allClose(links);
});

test('a parent logs wrong tickets, but not each one', async (t) => {
  const parent = await startRelay(t, { region: 'doubting' });
  const tries = 50;
  for (let i = 0; i < tries; i++) {
    await answer(parent, '/api/site', { 'X-Weir-Ticket': `1.${'0'.repeat(64)}.child` });
  }
  const lines = await until('a line', () =>
    readFileSync(parent.log, 'utf8').match(/authentication_failed.*X-Weir-Ticket: wrong/g),
  );
  assert.ok(lines.length < tries / 2, lines.join('\n'));
});

test('a relay that loses its trust loses its protected links and its open reads', async (t) => {
  const { parent, child, headers } = await startPair(t, 'south');
  const login = { Authorization: `Bearer ${owner.token}` };
  const change = { method: 'PUT', body: JSON.stringify({ audience: 'invited' }) };
  assert.equal((await answer(node, '/api/channels/river/audience', login, change)).status, 200);
  const links = {
    atNode: await watch(node, asItself(child.token)),
    atParent: await watch(parent, headers),
  };
  const held = await hold(node, asItself(child.token));
  await cluster.cli('relays', 'distrust', child.name);
  assert.equal(await held.outcome, 'ECONNRESET');
  await allClose(links);
});

test('a parent ends the held requests of a revoked child', async (t) => {
  const top = await startFalseServer(t);
  const members = { region: 'slow', public: top.url, trusted: true };
  await openControl(node, await addRelay(cluster, 'slow', members));
  const { parent, child, headers } = await startPair(t, 'west', 'slow');
  await openFeed(parent, headers); // the parent knows the ticket now
  const ending = assert.rejects(ask(parent, HELD, headers), { code: 'ECONNRESET' });
  await until('an open fetch', () => top.asked.some(({ url }) => url === HELD));
  await child.revoke();
  await ending;
});
