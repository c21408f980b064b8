// Tokens of relays, their control link, the lease and purges.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { certificateAt } from '../lib/acme.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { proxy } from '../lib/proxy.mjs';
import { segments, SMALL, statusOf, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { picture } from '../lib/room.mjs';

const CONFIG = `${SMALL}media.ladder = none\naccounts.signup = open`;
const LINK = { Connection: 'Upgrade', Upgrade: 'weir-control/1' };
let cluster, n1, older, near, far, river, recording;

/** A request with any headers, also those that fetch refuses. */
function ask(at, method, path, headers = {}, body = undefined) {
  return new Promise((done, fail) => {
    const asking = request(at.inner + path, { method, headers, agent: false }, (answer) => {
      let text = '';
      answer.on('data', (piece) => (text += piece));
      answer.on('end', () => done({ status: answer.statusCode, headers: answer.headers, text }));
    });
    asking.on('upgrade', (answer, socket) => {
      socket.destroy();
      done({ status: answer.statusCode });
    });
    asking.on('error', fail).end(body && JSON.stringify(body));
  });
}

/** On a busy machine, a server may fail to confirm itself at first. */
function answer(...what) {
  return until(`an answer to ${what[2]}`, async () => {
    const got = await ask(...what);
    return got.status !== 503 && got;
  });
}

const listed = async (node) =>
  (await cluster.admin('GET', '/api/admin/relays', undefined, node)).relays;
const states = async (node) => (await listed(node)).map((r) => `${r.name} ${r.state}`).join();
const answers = (at, path, status) =>
  until(`${status} for ${path} at ${at.name}`, async () => (await statusOf(at, path)) === status);
const isNotReady = (relay, reason) =>
  until(`${relay.name} not ready: ${reason}`, async () => {
    const { status, text } = await ask(relay, 'GET', '/readyz');
    return status === 503 && reason.test(text);
  });

before(async () => {
  cluster = await Cluster.start(`${CONFIG}\nmedia.no_quorum_ms = 0`, undefined, 3, {
    direct: 'relays must not learn of other addresses',
    https: true,
  });
  [n1] = cluster.nodes;
  river = await studio(cluster, 'river');
  near = await Relay.start(cluster, { region: 'eu' });
  const trusted = join(cluster.dir, 'n1.pem');
  writeFileSync(trusted, new X509Certificate((await certificateAt(n1.ports.https)).raw).toString());
  const config = `relay.ca = ${trusted}`;
  far = await Relay.start(cluster, { region: 'asia', cluster: [n1.https], config });
});
after(async () => {
  older?.close();
  await cluster?.stop();
});

test('all nodes list the same relays, and refuse bad ones', async () => {
  for (const node of cluster.nodes) {
    await until('both relays', async () => (await states(node)) === 'r1 up,r2 up');
    await until('the metric', () => node.metric('weir_relays_up{relay="r1",region="eu"}'));
  }
  const [first] = await listed(n1);
  assert.deepEqual([first.public, first.region], [near.http, 'eu']);
  assert.match(first.version, /^\d+\.\d+/);
  for (const [body, reason] of [
    [{ name: 'R1', public: 'https://a.example.org' }, /409.*there is a relay named r1/],
    [{ name: 'r9', public: `${near.http}/` }, /409.*r1 has this address/],
    [{ name: 'r 9', public: 'https://a.example.org' }, /400.*name: expected/],
    [{ name: 'r9', public: 'https://a.example.org/live' }, /400.*without a path/],
    [{ name: 'r9', public: 'http://0.0.0.0:8080' }, /400.*viewers can't reach 0.0.0.0/],
    [{ name: 'r9', public: 'a.org', region: 'eu', upstream_region: 'EU' }, /400.*from itself/],
  ]) {
    await assert.rejects(cluster.admin('POST', '/api/admin/relays', body), reason);
  }
  await assert.rejects(cluster.admin('DELETE', '/api/admin/relays/r9'), /404.*no such relay/);
});

test('the command for a relay avoids self-signed certificates on loopback', async () => {
  const body = { name: 'local', public: 'http://localhost:8610' };
  const { command } = await cluster.admin('POST', '/api/admin/relays', body);
  await cluster.admin('DELETE', '/api/admin/relays/local');
  const urls = cluster.nodes.map((node) => node.inner).join();
  assert.equal(command, `weir relay --cluster ${urls} --token-file relay.token --http :8610`);
});

test('a token gives the rights of a viewer, and only the relay itself gets a link', async () => {
  const token = { 'X-Weir-Relay': near.token };
  const wrong = { 'X-Weir-Relay': `${near.token.slice(0, -8)}00000000` };
  const own = { 'X-Weir-Relay-Link': near.token };
  const status = async (...what) => (await answer(...what)).status;
  assert.equal(await status(n1, 'GET', '/api/channels/river', token), 200);
  assert.equal(await status(n1, 'GET', '/api/channels/river', wrong), 401);
  assert.equal(await status(n1, 'GET', '/api/admin/relays', token), 401);
  assert.equal(await status(n1, 'GET', '/api/me', { Authorization: `Bearer ${near.token}` }), 401);
  assert.equal(await status(n1, 'GET', '/api/relay/control', { ...LINK, ...token }), 401);
  assert.equal(await status(n1, 'GET', '/api/relay/control', { ...LINK, ...token, ...own }), 101);
  assert.equal(await status(n1, 'GET', '/api/relay/control', { ...token, ...own }), 426);
  assert.notEqual(await status(near, 'GET', '/api/relay/control', LINK), 101);
});

test('a log-in works on the origin of a relay; its headers count only with a token', async () => {
  const person = { name: 'lou', password: 'nine yellow ferries' };
  const joined = await until('an account', async () => {
    person.name += 'u'; // a try that has timed out may have taken its name
    const got = await ask(near, 'POST', '/api/signup', { Origin: near.http }, person);
    return got.status !== 503 && got;
  });
  assert.equal(joined.status, 201, joined.text);
  const [Cookie] = joined.headers['set-cookie'][0].split(';');
  const follow = async (at, headers) =>
    (await answer(at, 'PUT', '/api/channels/river/follow', { Cookie, ...headers })).status;
  assert.equal(await follow(near, { Origin: near.http }), 200);
  assert.equal(await follow(near, { Origin: 'https://other.example.org' }), 403);
  const forwarded = { Origin: 'https://a.example.org', 'X-Forwarded-Host': 'a.example.org' };
  assert.equal(await follow(n1, forwarded), 403);
  assert.equal(await follow(n1, { ...forwarded, 'X-Weir-Relay': near.token }), 200);

  // A page that was loaded from a relay logs in elsewhere after that relay has failed.
  const logIn = async (Origin) =>
    (await answer(n1, 'POST', '/api/login', { Origin }, person)).status;
  assert.equal(await logIn(far.http), 200);
  assert.equal(await logIn('https://other.example.org'), 403);
});

const isGone = (relay, path) =>
  until(`the end of ${path}`, async () => [404, 410].includes(await statusOf(relay, path)));

test('a purged relay does not refill from a parent that has missed the cut', async (t) => {
  recording = await river.record(14);
  const way = await proxy(n1);
  t.after(way.stop);
  // This name comes before r1 in the order of the channel.
  const parent = await Relay.start(cluster, { region: 'eu', cluster: [way.http] });
  const { path } = (await segments(n1, recording.playlist)).find(({ from }) => from >= 11);
  await until('the parent', async () => {
    await statusOf(near, recording.playlist);
    return parent.metric('weir_relay_downstream_requests_total{result="miss"}');
  });
  await answers(parent, path, 200);
  await answers(near, path, 200);
  await until('a hit in the list', async () => {
    await statusOf(near, path);
    return (await listed(n1))[0].hit_ratio > 0;
  });
  await way.stop();
  await river.must('POST', '/cut', { broadcast: recording.broadcast, from_ms: 11e3, to_ms: 14e3 });
  await isGone(near, path);
  await parent.kill();
  await parent.revoke();
});

test('whatever is removed leaves the caches', async () => {
  const { broadcast, playlist } = recording;
  const all = await segments(n1, playlist);
  const clip = await river.must('POST', '/clips', {
    title: 'Start',
    broadcast,
    from_ms: 0,
    to_ms: 5500,
  });
  const portrait = '/api/users/river/picture';
  const face = picture(1);
  await until('a picture', async () => (await river.owner.api('PUT', '/api/me/picture', face)).ok);

  /** These answers are kept for minutes or a year, so only a purge removes them in time. */
  async function disappears(path, remove) {
    await answers(near, path, 200);
    await remove();
    await isGone(near, path);
  }
  await disappears(portrait, () => cluster.admin('DELETE', '/api/admin/users/river/picture', {}));
  for (const whose of ['channels', 'users']) {
    const suspension = `/api/admin/${whose}/river/suspension`;
    await disappears(all[0].path, () => cluster.admin('PUT', suspension, { reason: 'Test' }));
    await cluster.admin('DELETE', suspension, {});
  }
  await disappears(`/hls/river/${broadcast}/clip-${clip.clip}/video.mp4`, () =>
    river.must('DELETE', `/clips/${clip.clip}`),
  );
  await disappears(all[0].path, () => cluster.admin('DELETE', '/api/admin/channels/river', {}));
  await cluster.admin('POST', '/api/admin/trash/channels/river/restore', {});
  await disappears(all[0].path, () => river.must('DELETE', `/broadcasts/${broadcast}`));
});

test('a relay names a wrong token and an older node, and skips that node', async () => {
  older = createServer((_, response) => response.writeHead(404).end());
  await new Promise((done) => older.listen(0, '127.0.0.1', done));
  const url = `http://127.0.0.1:${older.address().port}`;
  const relay = await Relay.create(cluster, { cluster: [url] });
  const { token } = relay;
  async function restart(options) {
    await relay.kill();
    relay.writeConfig(options);
    relay.start();
  }
  relay.start();
  await isNotReady(relay, /older version/);
  relay.token = `${token.slice(0, -8)}00000000`;
  await restart({ cluster: [url, n1.inner] });
  await isNotReady(relay, /does not know this relay's token/);
  relay.token = token;
  await restart({ cluster: [url, n1.inner] });
  await relay.ready();
  await relay.kill();
  await until('its end', async () => (await states(n1)) === 'r1 up,r2 up,r4 down');
});

test('a relay whose address leads elsewhere gets no viewers', async (t) => {
  const relay = await Relay.create(cluster);
  await relay.revoke();
  // The proxy stands for the relay's address. At first it leads to a node.
  let target = n1;
  const address = createServer((asked, response) => {
    const passed = request(target.inner + asked.url, { agent: false }, (got) => {
      got.pipe(response.writeHead(got.statusCode));
    });
    passed.on('error', () => response.destroy()).end();
  });
  await new Promise((done) => address.listen(0, '127.0.0.1', done));
  t.after(() => address.close());
  relay.http = `http://127.0.0.1:${address.address().port}`;
  relay.token = await relay.add({ region: 'eu' });
  relay.writeConfig({});
  relay.start();
  const becomes = (state, getsViewers) =>
    until(`the state ${state}`, async () => {
      for (const node of cluster.nodes) {
        const { relays = [] } = await node.json('/api/nodes?channel=river');
        const isOffered = relays.some(({ name }) => name === relay.name);
        const isListed = (await states(node)).includes(`${relay.name} ${state}`);
        if (!isListed || isOffered !== getsViewers) return false;
      }
      return true;
    });
  await becomes('unreachable', false);
  target = relay;
  await becomes('up', true);
  await relay.kill();
  await relay.revoke();
});

test("the links of a relay share a limit of a node's memory", async (t) => {
  const body = { name: 'greedy', public: n1.inner.replace('127.0.0.1', 'localhost') };
  const { token } = await cluster.admin('POST', '/api/admin/relays', body);
  const headers = { ...LINK, 'X-Weir-Relay': token, 'X-Weir-Relay-Link': token };
  const incomplete = Buffer.alloc(2_000_000);
  incomplete.writeUInt32LE(incomplete.length + 1, 4);
  incomplete[8] = 1; // the version
  const sockets = [];
  t.after(() => sockets.forEach((socket) => socket.destroy()));
  const openLink = () =>
    new Promise((done) => {
      const asking = request(`${n1.inner}/api/relay/control`, { headers, agent: false });
      asking.on('upgrade', (_, socket) => {
        sockets.push(
          socket
            .on('error', done)
            .on('end', () => socket.destroy())
            .resume(),
        );
        socket.write(incomplete, done);
      });
      asking.on('response', done).on('error', done).end();
    });
  await until('a closed link', async () => {
    if (readFileSync(n1.log, 'utf8').includes('relay_link_too_large name=greedy')) return true;
    sockets.splice(0).forEach((socket) => socket.destroy());
    await Promise.all(Array.from({ length: 40 }, openLink));
    await until('an end', () => sockets.length === 0 || sockets.some((s) => s.destroyed));
    return false;
  });
  await cluster.admin('DELETE', '/api/admin/relays/greedy');
});

test('a revoked relay stops serving', async () => {
  await far.revoke();
  await isNotReady(far, /token was revoked/);
  await answers(far, '/api/channels/river', 503);
  await until('401', async () => {
    const { status, text } = await ask(n1, 'GET', '/api/site', { 'X-Weir-Relay': far.token });
    return status === 401 && text.includes('revoked');
  });
  await far.kill('SIGTERM');
  far.start();
  await isNotReady(far, /token was revoked/);
  await until('its removal', async () => (await states(n1)) === 'r1 up,r4 down');
});

test('a relay moves to another node, and stops without a quorum', async () => {
  const linked = cluster.nodes.find((n) => n.ports.http === near.linkedPort());
  const [second, last] = cluster.nodes.filter((n) => n !== linked);
  await linked.kill();
  await until('another link', () => near.linkedPort() !== linked.ports.http);
  await near.ready();
  await until('the list', async () => (await states(last)).startsWith('r1 up'));

  // Neither hop can prove that it has seen a purge of this moment.
  await second.kill();
  const stamped = { 'X-Weir-Purged': '0', 'X-Weir-Relay': near.token };
  for (const hop of [last, near]) {
    const { status, text } = await ask(hop, 'GET', '/healthz', stamped);
    assert.equal(status, 503);
    assert.match(text, /not confirmed/);
  }
  await isNotReady(near, /the node at/);
  await answers(near, '/api/channels/river', 503);
  assert.equal(await near.metric('weir_relay_confirmed'), 0);

  second.start();
  await near.ready();
  await answers(near, '/api/channels/river', 200);
});
