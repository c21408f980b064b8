// What a relay's token permits (docs/reference/security.md), and what a wrong one gets.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { UNCHECKED } from '../lib/relay.mjs';
import { account } from '../lib/room.mjs';
import {
  addRelay,
  answer,
  ask,
  asItself,
  askForLink,
  LINKS,
  openControl,
  TYPES,
} from './stand_in.mjs';

const POST = { method: 'POST', body: '{}' };
const FORGED = '192.0.2.99';
let cluster, fronted, node, token, owner;
let visitors = 1;

const newAddress = () => `127.0.1.${++visitors}`;
const mistyped = () => `${token.slice(0, -8)}00000000`;
const statusOf = async (...what) => (await answer(node, ...what)).status;
const bothNodes = () => [node, fronted.nodes[0]];
const failuresAt = (server) => readFileSync(server.log, 'utf8').match(/authentication_failed.*/g);

/** A node logs only ten failures a second, so `send` may run again, with another address. */
function loggedFailure(server, send) {
  return until('a logged failure', async () => {
    const address = newAddress();
    await send(address);
    return failuresAt(server).find((line) => line.includes(` peer=${address}:`));
  });
}

before(async () => {
  const options = { plain: 'its internal paths are public', direct: 'it chooses the addresses' };
  cluster = await Cluster.start(UNCHECKED, undefined, 1, options);
  fronted = await Cluster.start('relay.processes = 2', undefined, 1, options);
  [node] = cluster.nodes;
  owner = await account(cluster, 'owner_of_river');
  await cluster.admin('POST', '/api/admin/channels', { name: 'river', owner: owner.name });
  token = await addRelay(cluster, 'own', { region: 'eu' });
});
after(async () => {
  await cluster?.stop();
  await fronted?.stop();
});

test('a token permits what anonymous viewers may read', async () => {
  for (const path of ['/', '/api/site', '/api/streams', '/api/channels/river']) {
    assert.equal(await statusOf(path, asItself(token)), 200, path);
  }
});

test('a token is no log-in, role or cluster secret, and does not read the log', async () => {
  const paths = ['/api/me', '/api/admin/users', '/api/admin/relays', '/internal/views'];
  for (const posing of [{}, { Authorization: `Bearer ${token}` }, { 'X-Weir-Secret': token }]) {
    for (const path of paths) {
      const headers = { ...asItself(token), ...posing, 'X-Weir-Relay-For': newAddress() };
      assert.equal(await statusOf(path, headers), 401, path);
    }
  }
  const config = `${node.config}.token`;
  writeFileSync(config, readFileSync(node.config, 'utf8').replace(cluster.secret, token));
  const listTopics = (file) => promisify(execFile)(weir, ['topic', 'list', '--config', file]);
  await listTopics(node.config);
  await assert.rejects(listTopics(config), /secret/);
});

test("a token permits naming the viewer's address, scheme and host", async () => {
  const site = { ...asItself(token), 'X-Weir-Relay-Proto': 'https', 'X-Weir-Relay-Host': 'a.test' };
  assert.match((await answer(node, '/river', site)).text, /https:\/\/a\.test\/river/);
  await loggedFailure(node, (address) =>
    ask(node, '/api/admin/users', { ...site, 'X-Weir-Secret': 'x', 'X-Weir-Relay-For': address }),
  );
});

test('a token permits reporting figures, but not choosing a name, region or address', async () => {
  const chosen = { name: 'chosen', region: 'chosen', public: 'http://chosen.localhost' };
  const link = await openControl(node, token, { ...chosen, trusted: true, load: 40, viewers: 7 });
  const listed = await until('its figures', async () => {
    const { relays } = await cluster.admin('GET', '/api/admin/relays');
    return relays.find(({ viewers }) => viewers === 7);
  });
  const { relays } = await link.receives(TYPES.relays, (m) => m.relays[0]?.load === 40);
  for (const entry of [listed, relays[0], link.welcome.relay]) {
    assert.deepEqual(
      [entry.name, entry.region, entry.public],
      ['own', 'eu', 'http://own.localhost'],
    );
    assert.ok(!entry.trusted);
  }
});

test('a token shows running relays and purged names, but no suspended channel', async () => {
  const other = await addRelay(cluster, 'other');
  const link = await openControl(node, token);
  await openControl(node, other);
  await link.receives(TYPES.relays, ({ relays }) => relays.some(({ name }) => name === 'other'));
  await cluster.channel('lake');
  await cluster.admin('PUT', '/api/admin/channels/lake/suspension', { reason: 'Test' });
  await link.receives(TYPES.purge, ({ channel }) => channel === 'lake');
  const { status, text } = await answer(node, '/hls/lake/source.m3u8', asItself(token));
  assert.deepEqual([status, text], [404, 'this channel is suspended\n']);
  for (const secret of [other, cluster.secret]) {
    assert.ok(!JSON.stringify(link.received).includes(secret));
  }
});

test('a token reads a protected channel only with trust', async () => {
  const login = { Authorization: `Bearer ${owner.token}` };
  const change = { method: 'PUT', body: JSON.stringify({ audience: 'invited' }) };
  assert.equal(await statusOf('/api/channels/river/audience', login, change), 200);
  const trusted = await addRelay(cluster, 'trusted', { trusted: true });
  const read = (own) =>
    statusOf('/hls/river/source.m3u8', { ...asItself(own), 'X-Weir-Protected': 'keep' });
  assert.equal(await read(token), 403);
  assert.equal(await read(trusted), 404); // it learns that nothing is live
  const check = (own) =>
    statusOf('/api/relay/rights?channel=river', asItself(own), { method: 'POST' });
  assert.deepEqual([await check(token), await check(trusted)], [403, 200]);
});

test('a token opens no link as another relay', async () => {
  const renamed = token.replace('_own_', '_other_');
  for (const kind of Object.keys(LINKS)) {
    for (const headers of [asItself(renamed), { ...asItself(renamed), 'X-Weir-Relay': token }]) {
      assert.equal((await askForLink(node, kind, headers)).status, 401, kind);
    }
  }
});

test("a wrong token is logged with the sender's address, before any route is asked", async () => {
  const forged = {
    'X-Weir-Secret': 'a guess',
    'X-Weir-Sender': FORGED,
    'X-Weir-Relay-For': FORGED,
    'X-Forwarded-For': FORGED,
    Connection: 'X-Weir-Sender, X-Weir-Relay',
  };
  for (const server of bothNodes()) {
    for (const wrong of ['', 'x', mistyped(), `wn_${'0'.repeat(64)}`]) {
      for (const options of [{}, POST]) {
        const headers = { ...forged, 'X-Weir-Relay': wrong };
        const send = (localAddress) =>
          ask(server, '/api/admin/users', headers, { ...options, localAddress });
        assert.match(await loggedFailure(server, send), /reason="X-Weir-Relay: /);
      }
    }
    const guess = (localAddress) =>
      ask(server, '/api/admin/users', forged, { ...POST, localAddress });
    assert.match(await loggedFailure(server, guess), /reason="X-Weir-Secret: /);
    for (const text of ['unix', FORGED, token.slice(8, 30)]) {
      assert.ok(!failuresAt(server).join().includes(text), text);
    }
  }
});

test('over HTTP/2, a wrong token is refused before the secret is checked', async (t) => {
  for (const server of bothNodes()) {
    const session = connect(server.inner);
    t.after(() => session.destroy());
    const target = { ':method': 'POST', ':path': '/api/admin/users' };
    const stream = session.request({ ...target, 'x-weir-relay': 'x', 'x-weir-secret': 'a guess' });
    const [body] = await once(stream.end('{}'), 'data');
    assert.match(String(body), /relay_token/);
  }
});

test('a wrong token for a link and a revoked token are logged too', async () => {
  const send = (headers) => (localAddress) =>
    ask(node, '/api/relay/control', headers, { localAddress });
  const guess = { ...asItself(mistyped()), 'X-Weir-Relay': token, 'X-Weir-Relay-For': FORGED };
  assert.match(await loggedFailure(node, send(guess)), /X-Weir-Relay-Link: /);
  await cluster.admin('DELETE', '/api/admin/relays/own');
  assert.match(await loggedFailure(node, send(asItself(token))), /was revoked/);
});

test('repeated wrong tokens are delayed', async () => {
  const localAddress = newAddress();
  const began = performance.now();
  for (let i = 0; i < 6; i++) await ask(node, '/', { 'X-Weir-Relay': 'x' }, { localAddress });
  assert.ok(performance.now() - began > 500); // a busy machine only adds to it
});
