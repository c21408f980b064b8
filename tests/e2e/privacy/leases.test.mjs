// Trusted relays keep admissions and protected state, until a revocation or the end of their lease.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { openIrc } from '../lib/irc.mjs';
import { Relay } from '../lib/relay.mjs';
import { publish } from '../lib/stream.mjs';

const API = '/api/channels/club';
const STREAM = '/api/streams?channel=club&';
const CONFIG = 'media.ladder = none\nrelay.steering = no\nlimits.request_ms_per_address = 0';
let cluster, node, others, root, child, rented, encoder, broadcast, ann, bob, eve;

async function post(path, { token }, body = {}) {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  const answer = await node.fetch(path, { method: 'POST', headers, body: JSON.stringify(body) });
  assert.ok(answer.ok, path);
  return answer;
}

async function viewer(name) {
  await cluster.create('/api/admin/users', { name });
  const logIn = await cluster.create(`/api/admin/users/${name}/tokens`, { scopes: ['session'] });
  const ticketOf = async () => (await (await post(`${API}/ticket`, logIn)).json()).ticket;
  return { token: logIn.token, ticket: await until('a ticket', ticketOf) };
}

async function read(server, path, headers) {
  const answer = await server.fetch(path, { headers });
  return { status: answer.status, headers: answer.headers, text: await answer.text() };
}

const shared = (path, { ticket }) => `${path}ticket=${ticket}&shared=ticket`;
const recording = ({ ticket }) => `/hls/~${ticket}/club/vod/${broadcast}.m3u8`;
const answers = (server, path, status, headers) =>
  until(`${status} for ${path}`, async () => (await read(server, path, headers)).status === status);

/** Resolves with a success that the relay has not forwarded. */
function cached(relay, path) {
  return until(`${path} from the cache`, async () => {
    const earlier = await relay.metric('weir_relay_forwarded_total');
    const answer = await read(relay, path);
    const isOwn = (await relay.metric('weir_relay_forwarded_total')) === earlier;
    return isOwn && answer.status === 200 && answer;
  });
}

async function revocations(scope) {
  const name = `weir_rights_revocations_total{scope="${scope}"}`;
  const counts = await Promise.all(cluster.nodes.map((one) => one.metric(name)));
  return counts.reduce((sum, n) => sum + n);
}

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 3, {
    direct: 'it chooses the nodes',
    defaultDeadlines: 'it tests what ends without a quorum',
  });
  [node, ...others] = cluster.nodes;
  await cluster.channel('foyer');
  const { key } = await cluster.channel('club');
  encoder = publish(`${node.rtmp}/${key}`, undefined, 'testsrc2=size=160x90:rate=15');
  const below = { cluster: [node.inner], upstreamRegion: 'north' };
  root = await Relay.start(cluster, { cluster: [node.inner], region: 'north', trusted: true });
  child = await Relay.start(cluster, { ...below, region: 'south', trusted: true });
  rented = await Relay.start(cluster, { ...below, region: 'west' });
  await until('the stream', () => liveReady(node, 'club'));
  [{ broadcast }] = (await node.json(STREAM)).streams;
  await cluster.admin('POST', API, { title: 'Backstage' });
  await cluster.admin('PUT', `${API}/audience`, { audience: 'users' });
  [ann, bob, eve] = await Promise.all(['ann', 'bob', 'eve'].map(viewer));
  const invited = { audience: 'invited', guests: ['ann', 'bob'], running: true };
  await cluster.admin('PUT', `${API}/audience/live`, invited);
  for (const server of [node, root, child]) await answers(server, recording(eve), 403);
});
after(async () => {
  await encoder?.stop();
  await cluster?.stop();
});

test('cached state goes only to those who have its right', async () => {
  const ofChannel = [`${API}/goal?`, `${API}/schedule?`, `${API}/broadcasts?`];
  const timeline = `${API}/broadcasts/${broadcast}/timeline?`;
  const ofVideo = [STREAM, `${API}/access?broadcast=live&`, timeline];
  for (const path of [...ofChannel, ...ofVideo]) {
    for (const relay of [child, root]) {
      const { headers } = await cached(relay, shared(path, ann));
      assert.equal(headers.get('cache-control'), 'private, no-store');
      assert.equal(headers.get('x-weir-cache-control'), null);
    }
    for (const server of [node, root, child, rented]) {
      const statusOf = async (...request) => (await read(server, ...request)).status;
      assert.equal(await statusOf(shared(path, eve)), ofVideo.includes(path) ? 403 : 200, path);
      assert.equal(await statusOf(shared(path, { ticket: 'invented' })), 403, path);
      assert.equal(await statusOf(`${path}shared=ticket`, { 'x-weir-protected': 'keep' }), 403);
    }
  }
  assert.match((await cached(child, shared(`${API}?`, ann))).text, /Backstage/);
  assert.doesNotMatch((await read(child, shared(`${API}?`, eve))).text, /Backstage/);
});

test('a log-out ends one admission, and neither it nor a clip questions the others', async (t) => {
  for (const one of [ann, bob]) await cached(child, recording(one));
  const [ofUsers, ofAll] = [await revocations('user'), await revocations('channel')];
  const clip = { title: 'Goal', broadcast, from_ms: 0, to_ms: 6000 };
  await until('a clip', () => post(`${API}/clips`, ann, clip), 60_000, 1000);
  await cached(child, recording(bob));
  await post('/api/logout', bob);
  const began = Date.now();
  await answers(child, recording(bob), 403);
  t.diagnostic(`refused ${Date.now() - began} ms after the log-out`);
  await answers(child, shared(STREAM, bob), 403);
  await cached(child, recording(ann));
  assert.ok((await revocations('user')) > ofUsers);
  assert.equal(await revocations('channel'), ofAll);
});

test('any node passes a question on to the home that has its lease', async () => {
  const headers = { 'x-weir-relay': root.token, 'x-weir-relay-link': root.token };
  const question = { method: 'POST', headers, body: `${broadcast} ${ann.ticket}\n` };
  const ask = (at, query) => at.fetch(`/api/relay/rights?channel=club${query}`, question);
  const leaseAt = async (...request) => (await ask(...request)).json();
  const { lease, home } = await until('a lease', () => leaseAt(node, '&lease=0'));
  for (const other of others) {
    const isSame = async () => (await leaseAt(other, `&lease=0&home=${home}`)).lease === lease;
    await until('the same lease', isSame);
  }
  await until('the answer for 0.4', async () => (await (await ask(node, '')).text()) === '1');
});

test("a private site's changes need the ticket of a log-in", async () => {
  const changes = '/api/streams/changes?channel=club&';
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  await answers(child, shared(changes, await cluster.admin('POST', `${API}/addresses`, {})), 403);
  await answers(child, shared(changes, bob), 403);
  await cached(child, shared(changes, eve));
});

async function play(server) {
  const player = watchInstant(instantUrl(server, `~${ann.ticket}/club`, 'source'));
  await until('frames', () => player.chunks.length > 0 || player.error);
  return !player.error && player;
}

test('without a quorum, a node and its relays end video, chat and IRC', async (t) => {
  const join = (server) => Chat.open(server.ws, { token: ann.token, room: 'club' });
  const servers = [node, child];
  const chats = await Promise.all(servers.map((one) => until('the room', () => join(one))));
  const players = await Promise.all(servers.map((one) => until('a player', () => play(one))));
  const irc = openIrc(child.ports.irc, ann.token);
  irc.say('JOIN #club');
  await irc.sees(/JOIN #club/);
  await cached(child, recording(ann));
  const details = [`${API}?`, `${API}/broadcasts?`, `${API}/broadcasts/${broadcast}/chat?`];
  const detailsAnswer = (status) =>
    details.map((path) => answers(node, `${path}ticket=${ann.ticket}`, status));
  await Promise.all(detailsAnswer(200));

  t.after(() => others.forEach((other) => other.process.kill('SIGCONT')));
  for (const other of others) other.process.kill('SIGSTOP');
  const began = Date.now();
  await until('the end of the chats', () => chats.every(({ code }) => code === 1013));
  await irc.closed;
  t.diagnostic(`the chats ended after ${Date.now() - began} ms`);
  const reader = await Chat.open(node.ws);
  t.after(() => reader.close());
  reader.say({ type: 'history', room: 'club', ticket: ann.ticket });
  const history = reader.answer(({ type }) => type === 'history');
  await Promise.all([
    assert.rejects(history, { code: 'unavailable' }),
    ...servers.map((server) => answers(server, shared(`${API}/access?`, ann), 503)),
    assert.rejects(join(node), { code: 'unavailable' }),
    ...servers.map((server) => answers(server, recording(ann), 503)),
    ...detailsAnswer(503),
    ...players.map(({ closed }) => closed),
  ]);
});

test('without a quorum, a public channel shows no protected titles', async (t) => {
  const change = (path, body) => until(path, () => cluster.admin('PUT', path, body));
  await change('/api/admin/audience', { private: false });
  await change('/api/channels/foyer/audience/live', { audience: 'users' });
  const allAnswer = (status, headers) =>
    Promise.all(
      ['', '/broadcasts?personal=1', '/clips?personal=1'].map((path) =>
        answers(node, `/api/channels/foyer${path}`, status, headers),
      ),
    );
  const asAnn = { authorization: `Bearer ${ann.token}` };
  await allAnswer(200);
  await answers(node, '/api/streams?channel=foyer', 403);
  await allAnswer(200, asAnn);

  t.after(() => others.forEach((other) => other.process.kill('SIGCONT')));
  for (const other of others) other.process.kill('SIGSTOP');
  await allAnswer(503, asAnn);
  await allAnswer(200);
});
