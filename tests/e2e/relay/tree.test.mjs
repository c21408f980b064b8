// Relays form a tree over TLS, viewers are steered and counted once, and the page survives its
// relay.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';
import { launch, openAs, playerState } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Relay, UNCHECKED } from '../lib/relay.mjs';
import { publish } from '../lib/stream.mjs';
import { setTiming } from '../lib/time/timing.mjs';
import { undisturbed } from '../lib/time/undisturbed.mjs';

// A relay that finds its parent silent would fetch from the nodes itself.
setTiming({ RELAY_PROBE: 12_000 });

const MASTER = '/hls/alice/master.m3u8';
const PLAYLIST = '/hls/alice/source.m3u8';
const RETURN_MS = 150_000; // a page that a slow relay has sent to a node asks again in a minute
const PARTS = 6; // a second fetch of each would exceed the next number
const FETCHED_AHEAD = 2; // parts that a relay has before its playlist lists them
const CONFIG = `accounts.signup = open
chat.rate_ms = 0
${UNCHECKED}
relay.children = 1
relay.viewers_each = 2
relay.region_header = X-Country
relay.networks = far = NZ`;

let cluster, stream, browser, bob, far;
let order; // of the channel, in the region "near"

const asGuest = (name, headers) => ({ headers: { 'user-agent': name, ...headers } });

async function signUp(name) {
  const [node] = cluster.nodes;
  const body = JSON.stringify({ name, password: 'correct horse' });
  const answer = await node.fetch('/api/signup', { method: 'POST', body });
  const [cookie, token] = /weir_session=([^;]+)/.exec(answer.headers.get('set-cookie'));
  return { name, cookie, token };
}

async function relaysFor(server, options) {
  const { relays = [] } = await (await server.fetch('/api/nodes?channel=alice', options)).json();
  return relays.map(({ name }) => cluster.relays.find((relay) => relay.name === name));
}

/** The address to which the server redirects; null: it serves the master playlist itself. */
async function redirectOf(server, options, query = '') {
  const answer = await server.fetch(MASTER + query, { redirect: 'manual', ...options });
  await answer.arrayBuffer();
  assert.ok([200, 302].includes(answer.status), `${server.name}: ${answer.status}`);
  return answer.headers.get('location');
}

async function servedByNodes() {
  const counts = await Promise.all(cluster.nodes.map((n) => n.metric('weir_edge_media_total')));
  return counts.reduce((sum, n) => sum + n);
}

async function listedParts(relay) {
  const playlist = await (await relay.fetch(PLAYLIST, asGuest('guest one'))).text();
  const names = [...playlist.matchAll(/#EXT-X-PART:.*URI="([^"]+)"/g)];
  assert.ok(names.length > 0, playlist);
  return names.map(([, name]) => new URL(name, `http://any${PLAYLIST}`).pathname);
}

function readAtAll(relays, path) {
  const read = async (relay) => Buffer.from(await (await relay.get(path)).arrayBuffer());
  return Promise.all(relays.map(read));
}

/** Reads the listed parts at all relays, so that no fetch of them is under way any more, and the
 * relays have noticed dead parents. Returns their paths. */
function readOldParts(relays) {
  return until('the old parts', async () => {
    const paths = await listedParts(relays[0]);
    await Promise.all(paths.map((path) => readAtAll(relays, path)));
    return new Set(paths);
  });
}

/** Reads the parts after the `old` ones at all relays. Returns the relays' copies of each. */
async function readNewParts(relays, old) {
  const copies = new Map();
  await until('new parts', async () => {
    for (const path of await listedParts(relays[0])) {
      if (!old.has(path) && !copies.has(path)) copies.set(path, await readAtAll(relays, path));
    }
    return copies.size >= PARTS;
  });
  return [...copies.values()];
}

/** The relays' log events about hops that have failed or recovered. */
function hopEvents(relay) {
  const lines = readFileSync(relay.log, 'utf8').matchAll(/relay_hop_(failed|recovered) .*:(\d+)/g);
  return [...lines].map(([, event, port]) => ({ event, port: Number(port) }));
}

/** After a failure, a relay avoids even a working parent for up to a minute. */
function avoidsAny(relay, parents) {
  const newest = new Map(hopEvents(relay).map(({ event, port }) => [port, event]));
  return parents.some(({ ports }) => newest.get(ports.https) === 'failed');
}

/** A request that is repeated at another hop may fetch its part a second time. */
async function countReroutings(relays) {
  const names = ['weir_relay_hop_failures_total', 'weir_relay_retries_total'];
  const counts = await Promise.all(relays.flatMap((r) => names.map((name) => r.metric(name))));
  return counts.reduce((sum, n) => sum + n);
}

async function assertFetchedOnce(relays) {
  const isWhole = () => !relays.some((relay) => avoidsAny(relay, relays));
  const { parts, served } = await undisturbed(async () => {
    await until('a whole tree', isWhole, RETURN_MS);
    const old = await readOldParts(relays);
    const reroutings = await countReroutings(relays);
    if (!isWhole()) return { disturbance: 'a relay has left its parent' };
    const before = await servedByNodes();
    return {
      parts: await readNewParts(relays, old),
      served: (await servedByNodes()) - before,
      disturbance: (await countReroutings(relays)) > reroutings && 'a relay has replaced a hop',
    };
  });
  assert.ok(served <= parts.length + FETCHED_AHEAD, `${served} fetches for ${parts.length} parts`);
  for (const [first, ...others] of parts) assert.ok(others.every((bytes) => bytes.equals(first)));
}

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 3, {
    direct: 'relays resolve no test names of nodes',
    prepare: (node) => node.name === 'n3' && appendFileSync(node.config, '\nrelay.processes = 1\n'),
  });
  const { key } = await cluster.channel('alice', 'A quiet evening');
  stream = publish(`${cluster.nodes[0].rtmp}/${key}`, undefined, 'testsrc2=size=160x90:rate=15');
  let name = 'bob'; // a try that has timed out may have taken its name
  bob = await until('an account', () => signUp((name += 'b')));
  await Relay.startMany(cluster, 3, { region: 'near', https: true });
  far = await Relay.start(cluster, { region: 'far', upstreamRegion: 'near', https: true });
  order = await until('three relays', async () => {
    const relays = await relaysFor(cluster.nodes[0]);
    return relays.length === 3 && relays;
  });
  await until('a playlist', () => order[0].get(MASTER));
});
after(async () => {
  await browser?.close();
  await stream?.stop();
  await cluster?.stop();
});

test('master playlists lead to the first relay of the region', async () => {
  const first = `${order[0].http}${MASTER}?steered=1`;
  for (const server of [...cluster.nodes, order[1], order[2]]) {
    await until(`${server.name} redirects`, async () => (await redirectOf(server)) === first);
    await until('no second redirect', async () => !(await redirectOf(server, {}, '?steered=1')));
  }
  for (const relay of [order[0], far]) {
    await until(`${relay.name} serves`, async () => (await redirectOf(relay)) === null);
  }
  await until('the region of the header', async () => {
    const location = await redirectOf(cluster.nodes[1], asGuest('kiwi', { 'x-country': 'NZ' }));
    return location?.startsWith(`${far.http}/`);
  });
  await until('the region of the relay', async () => (await relaysFor(far))[0] === far);
  await until('the same list from a relay', async () => {
    const { relays } = await order[2].json('/api/relay/steer?channel=alice');
    return order.every((relay, i) => relays[i].name === relay.name);
  });
  const offline = await cluster.nodes[0].fetch('/hls/nobody/master.m3u8', { redirect: 'manual' });
  assert.equal(offline.status, 404);
});

test('a part leaves the cluster once for two regions', () => assertFetchedOnce(cluster.relays));

test('a person counts once, on any relay or node, and more viewers get more relays', async () => {
  const counts = await until(
    'three viewers on all nodes',
    async () => {
      for (const server of [...cluster.relays, cluster.nodes[1]]) {
        await (await server.fetch(PLAYLIST, asGuest('guest one'))).text();
        await (await server.fetch(PLAYLIST, asGuest('laptop', { cookie: bob.cookie }))).text();
      }
      await (await order[1].fetch(`${PLAYLIST}?viewer=${bob.name}`, asGuest('phone'))).text();
      await (await order[2].fetch(PLAYLIST, asGuest('guest two'))).text();
      const targets = new Set();
      for (let i = 0; i < 30; i++) {
        targets.add((await relaysFor(cluster.nodes[2], asGuest(`guest ${i}`)))[0]);
      }
      const lists = await Promise.all(cluster.nodes.map((n) => n.json('/api/streams')));
      const all = lists.map(({ streams }) => streams[0].viewers);
      const isWide = targets.size === 2 && (await redirectOf(order[1])) === null;
      return isWide && all.every((n) => n >= 3) && all;
    },
    undefined,
    1000,
  );
  assert.deepEqual(counts, [3, 3, 3]);
});

test('pages at one address spread by their random names, also without a channel', async () => {
  const spread = async (path) => {
    const names = new Set();
    for (let i = 0; i < 60; i++) {
      names.add((await cluster.nodes[2].json(`${path}viewer=_pupil${i}`)).relays[0].name);
    }
    return names.size;
  };
  await until('two relays', async () => {
    await (await order[0].fetch(`${PLAYLIST}?viewer=${bob.name}`)).text();
    for (const name of ['guest one', 'guest two'])
      await (await order[0].fetch(PLAYLIST, asGuest(name))).text();
    return (await spread('/api/nodes?channel=alice&')) > 1;
  });
  await until('all relays', async () => (await spread('/api/nodes?')) === order.length);
});

test('the page plays and chats through its relay, and through another one after it', async (t) => {
  browser = await launch();
  const page = await openAs(t, browser, cluster.nodes[0], bob, '/healthz');
  const latest = {}; // the origins of the last video and chat that arrived
  const arrived = (kind, url) => (latest[kind] = new URL(url.replace(/^ws/, 'http')).origin);
  page.on('response', (r) => r.url().endsWith('.m4s') && arrived('video', r.url()));
  page.on('websocket', (socket) => {
    const kind = socket.url().endsWith('/chat') ? 'chat' : 'video';
    socket.on('framereceived', () => arrived(kind, socket.url()));
  });
  await page.goto(`${cluster.nodes[0].http}/alice`);

  async function watchAndSay(text, relays) {
    const isUsed = ({ http }) => latest.video === http && latest.chat === http;
    const relay = await until('video and chat at one relay', () => relays.find(isUsed), RETURN_MS);
    const { time } = await playerState(page);
    await until('more video', async () => Math.abs((await playerState(page)).time - time) > 1);
    await page.getByLabel('Message', { exact: true }).fill(text);
    await page.keyboard.press('Enter');
    await page.locator('.message', { hasText: text }).waitFor();
    return relay;
  }
  const victim = await watchAndSay('before', order);
  await victim.kill();
  await watchAndSay(
    'after',
    order.filter((relay) => relay !== victim),
  );
  assert.equal(await page.locator('.message', { hasText: 'before' }).count(), 1);

  // No relay gets the pass of a member of the staff.
  await cluster.admin('PUT', `/api/admin/users/${bob.name}/role`, { role: 'staff' });
  for (const node of cluster.nodes) {
    await until('the role', async () => {
      const me = await node.fetch('/api/me', { headers: { cookie: bob.cookie } });
      return (await me.json()).role === 'staff';
    });
  }
  await page.goto(`${cluster.nodes[0].http}/healthz`);
  const chats = [];
  page.on('websocket', (socket) => socket.url().endsWith('/chat') && chats.push(socket.url()));
  let hasPass = false;
  page.on('requestfinished', (request) => (hasPass ||= request.url().endsWith('/api/me/pass')));
  await page.goto(`${cluster.nodes[0].http}/alice`);
  await until('the pass', () => hasPass);
  await page.getByLabel('Message', { exact: true }).fill('as staff');
  await page.keyboard.press('Enter');
  await page.locator('.message', { hasText: 'as staff' }).waitFor();
  const atRelays = chats.filter((url) => cluster.relays.some(({ ws }) => url.startsWith(ws)));
  assert.deepEqual(atRelays, []);
});

/** Notes the paths of the API that a relay has answered for that page. */
function sharedPaths(page) {
  const paths = new Set();
  page.on('response', (answer) => {
    const { origin, pathname } = new URL(answer.url());
    if (answer.ok() && cluster.relays.some(({ http }) => http === origin)) paths.add(pathname);
  });
  return paths;
}

test('pages refresh their channel at a relay, also offline and embedded', async (t) => {
  await cluster.channel('brook');
  const live = await openAs(t, browser, cluster.nodes[0], undefined, '/alice');
  const offline = await openAs(t, browser, cluster.nodes[0], undefined, '/embed/brook');
  for (const [paths, wanted] of [
    [sharedPaths(live), [/^\/api\/streams$/, /\/timeline$/]],
    [sharedPaths(offline), [/^\/api\/streams$/, /^\/api\/channels\/brook$/]],
  ]) {
    const hasAll = () => wanted.every((pattern) => [...paths].some((path) => pattern.test(path)));
    await until(`${wanted} at a relay`, hasAll, RETURN_MS);
  }
});

test("after the root's death, a part still leaves the cluster once", async () => {
  await browser.close();
  await order[0].kill();
  await assertFetchedOnce(cluster.relays.filter((relay) => !relay.ended));
});

test('a ticket holds at one parent until the revocation, and the token stays secret', async (t) => {
  let sent;
  const askedPaths = [];
  const recorder = createServer((request, response) => {
    askedPaths.push(request.url);
    if (request.headers['x-weir-ticket']) sent = request.headers;
    response.writeHead(404).end();
  });
  await once(recorder.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    recorder.close();
    recorder.closeAllConnections();
  });
  const parent = await Relay.create(cluster);
  parent.name = 'recorded';
  parent.http = `http://127.0.0.1:${recorder.address().port}`;
  parent.token = await parent.add({ region: 'above' });
  parent.http = parent.inner;
  parent.writeConfig({});
  parent.start();
  await parent.ready();
  const child = await Relay.start(cluster, { region: 'below', upstreamRegion: 'above' });
  await until('a ticket', async () => (await child.fetch(PLAYLIST)).text().then(() => sent));
  assert.ok(!JSON.stringify(sent).includes(child.token));
  // The recorder has no script, and a parent must not be able to change one.
  const page = await until('the page', () => child.get('/alice'));
  const [, script] = /src="(\/assets\/[^"]+\.js)"/.exec(await page.text());
  await until('the script', () => child.get(script));
  assert.ok(!askedPaths.includes(script));

  const headers = { 'x-weir-ticket': sent['x-weir-ticket'] };
  async function isAcceptedBy(relay) {
    const answer = await relay.fetch('/api/relay/rooms', { headers });
    await answer.text();
    assert.ok([401, 426].includes(answer.status), `${relay.name}: ${answer.status}`);
    return answer.status === 426;
  }
  await until('its acceptance', () => isAcceptedBy(parent));
  assert.equal(await isAcceptedBy(far), false);
  await child.revoke();
  await until('its end', async () => !(await isAcceptedBy(parent)));
});
