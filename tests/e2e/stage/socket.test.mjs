// The WebSocket of a stage: who may use it, what each page learns, and the loss of nodes.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, afterEach, before, test } from 'node:test';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import { allNodes } from '../lib/homes.mjs';
import { Relay } from '../lib/relay.mjs';
import { account, knownEverywhere } from '../lib/room.mjs';
import { join as signUp } from '../lib/site.mjs';
import { StageApi } from '../lib/stage/api.mjs';
import { asHost, asSource, asSpeaker, StagePage } from '../lib/stage/socket.mjs';
import { setTiming } from '../lib/time/timing.mjs';
import { IceAgent } from '../lib/whip/ice_agent.mjs';

const HOST = 0;
const SOURCE = -1;
const PAIRS = 'weir_stage_forwarded_pairs';
const LIMITED = 'weir_stage_rate_limited_total';
const RESTARTS = 'weir_stage_pair_restarts_total';
const SILENCE_MS = 2500; // after which a page gives up its node
const TURN = 'turn:turn.weir.test:443?transport=tcp';
const CONFIG = `accounts.signup = open
stage.turn = ${TURN}
stage.turn_secret = a-secret-of-the-turn-server`;

let cluster, front;
const pages = [];

before(async () => {
  setTiming({ STAGE_HELLO: 3000 });
  // The front node is no home, and the rooms at n3 need the forwarder of another node.
  const lines = { f1: 'node.home = no', n3: 'stage.per_node = 0' };
  const options = { https: true, whip: true, fronts: 1, configOf: (name) => lines[name] };
  cluster = await Cluster.start(CONFIG, undefined, 3, options);
  [front] = cluster.fronts;
});
afterEach(async () => {
  for (const page of pages.splice(0)) page.close();
  await reaches('weir_stage_rooms', 0);
});
after(() => cluster?.stop());

const running = () => allNodes(cluster).filter((node) => !node.ended && !node.isFrozen);

async function nodesWith(metric) {
  const nodes = running();
  const values = await Promise.all(nodes.map((node) => node.metric(metric)));
  return nodes.map((node, i) => ({ node, value: values[i] })).filter(({ value }) => value > 0);
}

const sumOf = async (metric) =>
  (await nodesWith(metric)).reduce((all, { value }) => all + value, 0);

function reaches(metric, wanted) {
  return until(`${metric} ${wanted}`, async () => (await sumOf(metric)) === wanted, 30_000, 20);
}

async function nodeWith(metric) {
  await reaches('weir_stage_rooms', 1);
  return (await until(metric, async () => (await nodesWith(metric))[0])).node;
}

let nShows = 0;

/** An open stage. `enter` connects a page, by default to the front node. */
async function show(name = `show${++nShows}`) {
  const owner = await account(cluster, name);
  await cluster.create('/api/admin/channels', { name, owner: name });
  await knownEverywhere(cluster, name);
  const api = await StageApi.open(front, name, owner.token);
  const enter = async (role, node = front, options = {}) => {
    const page = await StagePage.join(node.inner, name, role, options);
    pages.push(page);
    return page;
  };
  return { name, owner, api, enter, hostRole: asHost(owner.token) };
}

/** A host and a speaker on air, who are paired. */
async function talk(name) {
  const stage = await show(name);
  const ada = await stage.api.admit('Ada', 'on_air');
  const host = await stage.enter(stage.hostRole);
  const speaker = await stage.enter(asSpeaker(ada));
  await host.pairedWith(ada.id);
  await speaker.pairedWith(HOST);
  await reaches(PAIRS, 1);
  return { ...stage, ada, host, speaker };
}

test('pages at all nodes meet in one room, and only permitted pairs exist', async () => {
  const { api, enter, hostRole } = await show();
  const ada = await api.admit('Ada', 'on_air');
  const bo = await api.admit('Bo');
  const cy = await api.join('Cy');
  const roles = [hostRole, asSpeaker(ada), asSpeaker(bo), asSpeaker(cy)];
  const [host, onAir, backstage, waiting] = await Promise.all(
    allNodes(cluster).map((node, i) => enter(roles[i], node)),
  );
  const first = await enter(asSource(await api.source(1)));
  const second = await enter(asSource(await api.source(2)));
  await host.pairedWith(ada.id, bo.id);
  await onAir.pairedWith(HOST, bo.id, SOURCE);
  await backstage.pairedWith(HOST, ada.id);
  await first.pairedWith(ada.id);
  await reaches(PAIRS, 4);
  await reaches('weir_stage_rooms', 1);
  assert.deepEqual(second.state.pairs, []);
  assert.deepEqual(host.state.ice_servers[0].urls, [TURN]);
  assert.ok(host.state.candidates.some(({ transport }) => transport === 'udp'));

  await host.wait('the waiting person', () => host.person(cy.id).connected);
  assert.equal(onAir.person(cy.id), undefined);
  for (const state of waiting.received) {
    assert.equal(String(state.people.map(({ name }) => name)), 'Cy');
    assert.deepEqual([state.pairs, state.candidates, state.ice_servers], [[], [], []]);
  }

  await api.change(cy, { state: 'backstage' });
  await api.change(bo, { state: 'on_air' });
  await api.change(ada, { state: 'backstage', muted: true });
  await waiting.pairedWith(HOST, ada.id, bo.id);
  await second.pairedWith(bo.id);
  await first.pairedWith();
  await reaches(PAIRS, 7);
  onAir.send({ type: 'status', camera: false, microphone: true, mixes: true });
  await waiting.wait('the status', () => waiting.person(ada.id).microphone);
  const { muted, camera, mixes } = waiting.person(ada.id);
  assert.deepEqual({ muted, camera, mixes }, { muted: true, camera: false, mixes: false });
});

test('a description reaches only the other side, and a restart replaces the pair', async () => {
  const { api, enter, ada, host, speaker } = await talk();
  const third = await enter(asSpeaker(await api.admit('Bo')));
  const pair = host.pairWith(ada.id);
  third.describe(pair, 'forged');
  third.send({ type: 'restart', pair: pair.id });
  await third.ping();
  const offer = `v=0\r\n${'a'.repeat(20_000)}`;
  host.describe(pair, offer);
  host.describe(pair, 'again');
  await host.ping();
  speaker.describe(pair, 'answer');
  await host.wait('the answer', () => host.descriptions()[0]);
  await speaker.ping();
  assert.deepEqual(speaker.descriptions(), [{ type: 'description', pair: pair.id, sdp: offer }]);
  assert.deepEqual(host.descriptions(), [{ type: 'description', pair: pair.id, sdp: 'answer' }]);
  assert.deepEqual(third.descriptions(), []);

  const restarts = async () => (await nodeWith('weir_stage_rooms')).metric(RESTARTS);
  const earlier = await restarts();
  let nIgnored = 0;
  for (let i = 0; i < 20; i++) {
    const { id } = speaker.pairWith(HOST);
    speaker.send({ type: 'restart', pair: id });
    await speaker.ping();
    if (speaker.pairWith(HOST).id === id) nIgnored++;
  }
  assert.ok(nIgnored > 0);
  assert.equal(await restarts(), earlier + 20 - nIgnored);
  await host.wait('the new pair', () => host.pairWith(ada.id).id === speaker.pairWith(HOST).id);
  assert.notEqual(host.pairWith(ada.id).password, pair.password);
});

test('no page learns an address or a host that another one has shown', async (t) => {
  // Its candidates have the host of each page's request.
  const prepare = (node) => node.cluster.rewrite(node, `whip.public = :${node.ports.rtmps}`);
  const options = { whip: true, prepare, direct: 'a proxy would replace the host' };
  const single = await Cluster.start('', undefined, 1, options);
  t.after(() => single.stop());
  const [node] = single.nodes;
  const owner = await account(single, 'mara');
  await single.create('/api/admin/channels', { name: 'mara', owner: 'mara' });
  const api = await StageApi.open(node, 'mara', owner.token);
  const enter = (role, shown) => StagePage.join(node.inner, 'mara', role, shown);
  const ada = await api.admit('Ada', 'on_air');
  const forged = { localAddress: '127.0.0.77', headers: { host: '127.0.0.78' } };
  const speaker = await enter(asSpeaker(ada), forged);
  const host = await enter(asHost(owner.token), { localAddress: '127.0.0.79' });
  const source = await enter(asSource(await api.source(1)));
  await speaker.pairedWith(HOST, SOURCE);
  await host.pairedWith(ada.id);
  await source.pairedWith(ada.id);
  assert.equal(speaker.state.candidates[0].host, '127.0.0.78');
  assert.doesNotMatch(JSON.stringify([host.received, source.received]), /127\.0\.0\.7[78]/);
  assert.doesNotMatch(JSON.stringify([speaker.received, source.received]), /127\.0\.0\.79/);
});

/** Connects two pages through the forwarder. Returns their agents, the offerer's first. */
async function connectAgents(t, offerer, answerer) {
  const agents = [];
  for (const [page, peer] of [
    [offerer, answerer],
    [answerer, offerer],
  ]) {
    const pair = page.pairWith(peer.state.you);
    const agent = new IceAgent(page.state.candidates[0].port, 'udp');
    t.after(() => agent.close());
    Object.assign(agent.side, { ufrag: pair.ufrag, password: pair.password });
    page.describe(pair, 'v=0', { ufrag: agent.side.peerUfrag, password: agent.side.peerPassword });
    await page.ping();
    agents.push(agent);
  }
  await Promise.all(agents.map((agent) => agent.connect()));
  return agents;
}

function reachesAgent(from, to, packet) {
  return until('the packet', () => {
    from.send(packet);
    return to.media.some((received) => received.equals(packet));
  });
}

test('the packets of a removed speaker stop, even if the page goes on', async (t) => {
  const { api, enter, ada, host, speaker } = await talk();
  const other = await enter(asSpeaker(await api.admit('Bo')));
  await other.pairedWith(HOST, ada.id);
  await host.pairedWith(ada.id, other.state.you);
  const [listener, removed] = await connectAgents(t, host, speaker);
  const staying = await connectAgents(t, host, other);
  await reachesAgent(removed, listener, Buffer.of(128, 1));
  speaker.socket.pause();
  await api.remove(ada);
  await reaches(PAIRS, 1);
  const isHeard = async (packet) => {
    removed.send(packet);
    await reachesAgent(...staying, packet);
    return listener.media.some((received) => received.equals(packet));
  };
  await isHeard(Buffer.of(128, 2)); // by then the process has the node's message
  assert.equal(await isHeard(Buffer.of(128, 3)), false);
});

test('a removal, a ban, new URLs and the end of the stage dismiss their pages', async (t) => {
  const { name, owner, api, enter, hostRole, ada, host, speaker } = await talk();
  const began = Date.now();
  await api.remove(ada);
  await reaches(PAIRS, 0);
  t.diagnostic(`a removed speaker's pairs ended after ${Date.now() - began} ms`);
  assert.equal(await speaker.ended(), 'removed');
  assert.equal((await enter(asSpeaker(ada))).error, 'removed');

  const troll = await account(cluster, 'troll');
  const banned = await enter(asSpeaker(await api.admit('Tom', 'on_air', troll.token)));
  await reaches(PAIRS, 1);
  const ban = await owner.api('PUT', `/api/channels/${name}/bans/troll`, {});
  assert.ok(ban.ok, await ban.text());
  const bannedAt = Date.now();
  await reaches(PAIRS, 0);
  t.diagnostic(`a banned speaker's pairs ended after ${Date.now() - bannedAt} ms`);
  assert.equal(await banned.ended(), 'removed');
  await host.wait('a free seat', () => host.state.people.length === 1);

  const source = await enter(asSource(await api.source(1)));
  const last = await enter(asSpeaker(await api.admit('Bo', 'on_air')));
  await reaches(PAIRS, 2);
  await api.must('PATCH', '', { open: false });
  assert.deepEqual([await host.ended(), await last.ended()], ['closed', 'closed']);
  assert.equal((await enter(hostRole)).error, 'closed');
  await source.pairedWith();
  await source.ping();
  await api.must('POST', '/sources/reset', {});
  assert.equal(await source.ended(), 'unauthorized');
});

test('a newer page replaces the older one, and a seat has two sources', async () => {
  const { api, enter, hostRole, ada, host, speaker } = await talk();
  const newHost = await enter(hostRole, cluster.nodes[0]);
  const newSpeaker = await enter(asSpeaker(ada), cluster.nodes[1]);
  const role = asSource(await api.source(1));
  const [alive, silent] = [await enter(role), await enter(role)];
  await alive.ping();
  await enter(role);
  for (const page of [host, speaker, silent]) assert.equal(await page.ended(), 'replaced');
  await newHost.pairedWith(ada.id);
  await newSpeaker.pairedWith(HOST, SOURCE, SOURCE);
  await reaches(PAIRS, 3);
});

test('a speaker who connects too often must wait, and keeps the last socket', async () => {
  const { name, ada, host } = await talk();
  const greet = async () => {
    const page = await StagePage.greet(front.inner, name, asSpeaker(ada));
    pages.push(page);
    return /too often/.test(page.received[0].message);
  };
  await until('a refusal', greet, 30_000, 0);
  await pages.at(-2).ping();
  await host.pairedWith(ada.id);
});

test("the suspension of a co-streamer's channel ends that broadcast of the stage", async () => {
  const [{ name, api, enter, hostRole }, other] = [await show(), await show()];
  const bo = await api.admit('Bo', 'on_air', other.owner.token);
  await api.change(bo, { may_broadcast: true });
  await api.must('PUT', `/speakers/${bo.id}/broadcast`, { channel: other.name }, other.owner.token);
  const host = await enter(hostRole);
  assert.deepEqual(host.state.channels, [name, other.name]);
  await cluster.admin('PUT', `/api/admin/channels/${other.name}/suspension`, { reason: 'spam' });
  await host.wait('one channel', () => host.state.channels.length === 1);
  await until('its record', async () => (await api.must('GET', '')).channels.length === 1);
});

test('a key works only in its own role, seat and channel', async () => {
  const [{ api, enter }, other] = [await show(), await show()];
  const ada = await api.admit('Ada');
  const source = await api.source(1);
  const refused = [
    asSpeaker({ key: (await api.link()).link }),
    asSpeaker(source),
    asSpeaker(await other.api.admit('Bo')),
    asSpeaker({ key: 'x'.repeat(9000) }),
    asSource({ ...source, seat: 2 }),
    asSource({ ...ada, seat: 1 }),
    asHost(ada.key),
    asHost('x'.repeat(9000)),
    asHost(),
  ];
  for (const role of refused) assert.equal((await enter(role)).error, 'unauthorized');
  assert.equal((await enter(other.hostRole)).error, 'forbidden');
  await reaches('weir_stage_rooms', 0);
});

test('an address with many wrong keys must wait, but no valid key or other address', async () => {
  const { name, api } = await show();
  const ada = await api.admit('Ada');
  const wrong = asSpeaker({ key: 'wrong' });
  const connect = (localAddress) => StagePage.connect(front.inner, name, { localAddress });
  const isLimited = (page) => /too many wrong keys/.test(page.received[0]?.message);
  const flood = async () => {
    const flooding = await Promise.all(Array.from({ length: 40 }, () => connect('127.0.0.66')));
    const [valid, other] = [await connect('127.0.0.66'), await connect('127.0.0.67')];
    pages.push(valid);
    for (const page of [...flooding, other]) page.send({ type: 'hello', ...wrong });
    valid.send({ type: 'hello', ...asSpeaker(ada) });
    await Promise.all([...flooding, other].map((page) => page.ended()));
    await valid.wait('a reply', () => valid.received[0]);
    const limited = flooding.find(isLimited);
    return limited && { limited, valid, other };
  };
  const { limited, valid, other } = await until('a refusal', flood);
  assert.deepEqual([limited.error, other.error], ['unavailable', 'unauthorized']);
  assert.equal(valid.state?.you, ada.id);
});

test('the cookie works through TLS, a proxy, a relay and a front node', async () => {
  const person = await signUp(cluster, 'mara');
  await person.must('POST', '/api/channels', {});
  await person.must('PATCH', '/api/channels/mara/stage', { open: true });
  const relay = await Relay.start(cluster, { cluster: [front.inner], processes: 2 });
  const { cookie } = person;
  const enter = (origin, headers) => StagePage.join(origin, 'mara', asHost(), { headers });
  let host;
  const origins = cluster.nodes.flatMap((node) => [node.innerHttps, node.http]);
  for (const origin of [...origins, front.inner, relay.http]) {
    for (const other of [{ origin: 'https://other.weir.test' }, {}])
      assert.equal((await enter(origin, { cookie, ...other })).error, 'unauthorized', origin);
    host = await enter(origin, { cookie, origin });
    pages.push(host);
    assert.equal(host.state?.you, HOST, origin);
  }
  await person.must('POST', '/api/logout', {});
  assert.equal(await host.ended(), 'unauthorized');
});

test('malformed, large and too many messages end a socket, as does no hello', async () => {
  const { name, enter, hostRole } = await show();
  const connect = () => StagePage.connect(front.inner, name);
  const status = { type: 'status', camera: true, microphone: true, mixes: true };
  for (const data of ['{', JSON.stringify(status), Buffer.from('{"type":"ping"}')]) {
    const page = await connect();
    page.socket.send(data);
    assert.equal(await page.ended(), 'malformed');
  }
  const twice = await enter(hostRole);
  twice.send({ type: 'hello', ...hostRole });
  assert.equal(await twice.ended(), 'malformed');

  const large = await connect();
  large.send({ type: 'ping', padding: 'x'.repeat(32 << 10) });
  await large.ended();
  assert.equal(large.closeCode, 1009);

  const limited = await sumOf(LIMITED);
  const flood = await connect();
  for (let i = 0; i < 1000; i++) flood.send({ type: 'ping' });
  await flood.ended();
  await reaches(LIMITED, limited + 1); // the reset may have discarded its error

  const nameless = await connect();
  const timer = setInterval(() => nameless.send({ type: 'ping' }), 200);
  await nameless.ended().finally(() => clearInterval(timer));
  assert.match(nameless.received.at(-1).message, /No hello/);
  await assert.rejects(StagePage.connect(front.inner, 'x'.repeat(99)), /400/);
});

async function restart(node) {
  node.start();
  await until(`${node.name} ready`, () => node.get('/readyz'));
}

function freeze(t, node) {
  const thaw = () => {
    node.isFrozen = false;
    node.process.kill('SIGCONT');
  };
  t.after(thaw);
  node.isFrozen = true;
  node.process.kill('SIGSTOP');
  return thaw;
}

/** Connects the host and the speaker again, as their pages would. */
async function resume(t, { enter, hostRole, ada }) {
  const began = Date.now();
  const [host, speaker] = await Promise.all([enter(hostRole), enter(asSpeaker(ada))]);
  await host.pairedWith(ada.id);
  await speaker.pairedWith(HOST);
  t.diagnostic(`new pairs after ${Date.now() - began} ms`);
  return { host, speaker };
}

test('after kill -9 of its node the room opens elsewhere, and stays there', async (t) => {
  const stage = await talk();
  const home = await nodeWith('weir_stage_rooms');
  await home.kill();
  await stage.host.ended();
  const { host } = await resume(t, stage);
  assert.notEqual(host.pairWith(stage.ada.id).id, stage.host.pairWith(stage.ada.id).id);

  await restart(home);
  const bo = await stage.api.admit('Bo');
  await stage.enter(asSpeaker(bo), home);
  await host.pairedWith(stage.ada.id, bo.id);
  assert.equal(await home.metric('weir_stage_rooms'), 0);
});

test('a frozen node that returns gives up its room', async (t) => {
  const stage = await talk();
  const home = await nodeWith('weir_stage_rooms');
  const bo = await stage.api.admit('Bo');
  const leftBehind = await stage.enter(asSpeaker(bo), home);
  const thaw = freeze(t, home);
  await sleep(SILENCE_MS);
  const { host } = await resume(t, stage);
  const { id } = host.pairWith(stage.ada.id);

  thaw();
  assert.equal(await leftBehind.ended(), 'unavailable');
  assert.match(readFileSync(home.log, 'utf8'), /stage_room_closed.*reason=(other_room|behind)/);
  await stage.enter(asSpeaker(bo), home);
  await host.pairedWith(stage.ada.id, bo.id);
  assert.equal(host.pairWith(stage.ada.id).id, id);
});

/** A talk whose room is at the node without a forwarder. Its pages are connected to that node. */
async function talkAtThird() {
  const third = cluster.nodes[2];
  for (let tries = 0; tries < 40; tries++) {
    const stage = await show();
    const host = await stage.enter(stage.hostRole, third);
    if ((await nodeWith('weir_stage_rooms')) === third) {
      const ada = await stage.api.admit('Ada');
      await stage.enter(asSpeaker(ada), third);
      await host.pairedWith(ada.id);
      return { host, ada };
    }
    host.close();
    await reaches('weir_stage_rooms', 0);
  }
  throw new Error(`no room has opened at ${third.name}`);
}

test('when the forwarder is killed or frozen, connected pages get new pairs', async (t) => {
  const { host, ada } = await talkAtThird();
  const isReplacedAfter = async (fault) => {
    const { id } = host.pairWith(ada.id);
    const [{ port }] = host.state.candidates;
    const began = Date.now();
    const result = await fault();
    await host.wait('a new pair', () => (host.pairWith(ada.id)?.id ?? id) !== id);
    t.diagnostic(`new pairs after ${Date.now() - began} ms`);
    const next = await nodeWith(PAIRS);
    assert.notEqual(port, next.ports.rtmps);
    assert.equal(host.state.candidates[0].port, next.ports.rtmps);
    return result;
  };
  const first = await nodeWith(PAIRS);
  await isReplacedAfter(() => first.kill());
  await restart(first);
  const second = await nodeWith(PAIRS);
  const thaw = await isReplacedAfter(() => freeze(t, second));
  thaw();
  await reaches(PAIRS, 1);
  assert.equal(host.closeCode, undefined);
});

test('a room without a majority closes, because it could miss a removal', async () => {
  const { host } = await talk();
  const home = await nodeWith('weir_stage_rooms');
  for (const node of cluster.nodes) if (node !== home) await node.kill();
  assert.equal(await host.ended(), 'unavailable');
  assert.match(home.logTail(1000), /stage_room_closed.*reason=behind/);
});
