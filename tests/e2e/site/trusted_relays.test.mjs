// Protected video at relays, in a divided cluster. The region's order is a chain in which every
// second relay is trusted, so each kind has the other one before it.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { launch, openAs, playerState, withoutInstantMode } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { allNodes, homesOf } from '../lib/homes.mjs';
import { Relay } from '../lib/relay.mjs';
import { account, knownEverywhere } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

const API = '/api/channels/lesson';
const VIEWERS = 20;
let cluster, node, browser, encoder, owner, pupil, trusted, untrusted, segment;

async function ask(server, path, headers = {}, options = {}) {
  const answer = await fetch(server.inner + path, { headers, redirect: 'manual', ...options });
  return { status: answer.status, headers: answer.headers, text: await answer.text() };
}

const loginOf = (person) => ({ Authorization: `Bearer ${person.token}` });

async function must(method, path, body = {}, person = owner) {
  const answer = await ask(node, path, loginOf(person), { method, body: JSON.stringify(body) });
  assert.ok(answer.status < 300, `${path}: ${answer.text}`);
  return JSON.parse(answer.text);
}

const invite = (guests) => must('PUT', `${API}/audience`, { audience: 'invited', guests });
const sign = async (seconds = 900) => (await must('POST', `${API}/addresses`, { seconds })).ticket;
const video = (ticket, name = segment) => `/hls/${ticket ? `~${ticket}/` : ''}lesson/${name}`;

async function answersWith(status, path, servers) {
  for (const server of servers) {
    const has = async () => (await ask(server, path)).status === status;
    await until(`${status} for ${path} at ${server.name}`, has);
  }
}

async function sumOf(servers, name) {
  const values = await Promise.all(servers.map((server) => server.metric(name).catch(() => 0)));
  return values.reduce((sum, n) => sum + n, 0);
}

async function trustIsKnown(names) {
  for (const relay of cluster.relays) {
    await until(`the list at ${relay.name}`, async () => {
      const { relays = [] } = await relay.json('/api/relay/steer?channel=lesson&trusted=1');
      return String(relays.map(({ name }) => name).sort()) === String([...names].sort());
    });
  }
}

/** Returns the relays in the channel's order. */
async function startRelays() {
  const relays = await Relay.startMany(cluster, 4, { processes: 2 });
  const listed = await until('all relays', async () => {
    const found = (await node.json('/api/nodes?channel=lesson')).relays;
    return found?.length === relays.length && found;
  });
  return listed.map(({ name }) => relays.find((relay) => relay.name === name));
}

before(async () => {
  const lines = { n1: 'node.home = no', f1: 'relay.processes = 2' };
  const options = { fronts: 3, configOf: (name) => lines[name], direct: 'it chooses the nodes' };
  cluster = await Cluster.start('media.ladder = none\nrelay.children = 1', undefined, 1, options);
  [node] = cluster.nodes;
  owner = await account(cluster, 'ms_whitlock');
  pupil = await account(cluster, 'pupil');
  for (const name of ['lesson', 'second']) {
    await cluster.admin('POST', '/api/admin/channels', { name, owner: owner.name });
    await knownEverywhere(cluster, name);
  }
  const order = await startRelays();
  [untrusted, trusted] = [0, 1].map((rest) => order.filter((_, place) => place % 2 === rest));
  for (const { name } of trusted) await cluster.cli('relays', 'trust', name);
  await trustIsKnown(trusted.map(({ name }) => name));
  const { stream_key: key } = await must('POST', `${API}/key`);
  encoder = publish(`${node.rtmp}/${key}`, undefined, 'testsrc2=size=320x180:rate=15');
  await until('the stream', () => liveReady(cluster.fronts[1], 'lesson'));
  const listsSegment = async () =>
    /^\S+seg-\d+\.m4s$/m.exec((await ask(node, video('', 'source.m3u8'))).text);
  [segment] = await until('a segment', listsSegment);
  await invite(['pupil']);
  await answersWith(403, video(), [...allNodes(cluster), ...order]);
});
after(async () => {
  await browser?.close();
  await encoder?.stop();
  await cluster?.stop();
});

test('an object leaves its home once for all viewers of the trusted relays', async () => {
  const tickets = [];
  while (tickets.length < VIEWERS) tickets.push(await sign(900 + tickets.length));
  const playlist = (await ask(node, video('', 'source.m3u8'), loginOf(owner))).text;
  const init = /MAP:URI="([^"]+)"/.exec(playlist)[1];
  const served = () => sumOf(allNodes(cluster), 'weir_edge_media_total');
  const forwarded = () => sumOf(trusted, 'weir_relay_forwarded_total');
  const earlier = [await served(), await forwarded()];
  const requests = trusted.flatMap((relay) => tickets.map((one) => ask(relay, video(one, init))));
  for (const { status, headers, text } of await Promise.all(requests)) {
    assert.equal(status, 200);
    assert.match(text, /ftyp/);
    assert.equal(headers.get('cache-control'), 'private, no-store');
    assert.equal(headers.get('x-weir-cache-control'), null);
  }
  const fetches = (await served()) - earlier[0];
  assert.ok(fetches >= 1 && fetches <= 3, `${fetches} fetches`); // a slow hop causes another one
  assert.equal(await forwarded(), earlier[1]);
});

test('a warm cache refuses strangers as a node does, and serves a log-in', async () => {
  const ticket = await sign();
  const foreign = (await must('POST', '/api/channels/second/addresses')).ticket;
  const servers = [...trusted, ...allNodes(cluster)];
  for (const name of [segment, 'source.m3u8', 'master.m3u8?steered=1']) {
    await answersWith(200, video(ticket, name), servers);
    const refusal = await ask(node, video('', name));
    assert.equal(JSON.parse(refusal.text).error, 'protected');
    for (const server of servers) {
      for (const wrong of ['', foreign, 'invented', 'a'.repeat(300), 'a%20b']) {
        const { status, text } = await ask(server, video(wrong, name));
        assert.deepEqual([status, text], [403, refusal.text], `${server.name} ${name} ${wrong}`);
      }
      const posing = await ask(server, video('', name), { 'X-Weir-Protected': 'keep' });
      assert.equal(posing.status, 403);
      assert.equal((await ask(server, video('', name), loginOf(pupil))).status, 200);
    }
  }
  const question = { method: 'POST', body: `0000000000000000 ${ticket}\n` };
  for (const server of servers) {
    const answer = await ask(server, '/api/relay/rights?channel=lesson', {}, question);
    assert.ok([403, 404].includes(answer.status), server.name);
  }
});

test('an untrusted relay gets nothing from a node or from its trusted parent', async () => {
  const ticket = await sign();
  await answersWith(200, video(ticket), trusted);
  for (const relay of untrusted) {
    assert.equal((await ask(relay, video(ticket))).status, 403);
    assert.equal((await ask(relay, video(), loginOf(pupil))).status, 403);
    assert.equal(
      (await ask(relay, video(ticket, `${segment.split('/')[0]}/video.mp4`))).status,
      403,
    );
  }
  assert.ok((await untrusted[1].metric('weir_relay_fetches_total{to="relay"}')) > 0);
});

test('viewers are steered to trusted relays only, and a signed address plays there', async () => {
  const path = video(await sign(), 'master.m3u8');
  for (const server of [...allNodes(cluster), ...untrusted]) {
    const { headers } = await ask(server, path);
    assert.equal(headers.get('location'), `${trusted[0].http}${path}?steered=1`, server.name);
  }
  const { relays } = await node.json('/api/nodes?channel=lesson');
  assert.deepEqual(
    relays.map(({ name }) => name),
    trusted.map(({ name }) => name),
  );
  const args = ['-v', 'error', '-i', untrusted[0].http + path, '-frames:v', '10'];
  const { stdout } = await promisify(execFile)('ffmpeg', [...args, '-an', '-f', 'framecrc', '-']);
  assert.equal(stdout.match(/^0,/gm).length, 10);
});

/** A refund causes no purge, so only the home's revocation ends this right. */
async function subscribeAndRefund(t, key, meanwhile) {
  await must('PUT', `${API}/audience`, { audience: 'subscribers', guests: [] });
  await cluster.admin('POST', '/api/admin/subs', { user: 'pupil', channel: 'lesson', key });
  const { ticket } = await until('a ticket', () => must('POST', `${API}/ticket`, {}, pupil));
  await answersWith(200, video(ticket), trusted);
  await meanwhile(ticket);
  const refund = { channel: 'lesson', of: key, key: `${key}-back` };
  await until('the refund', () => cluster.admin('POST', '/api/admin/subs/refund', refund));
  const began = Date.now();
  await answersWith(403, video(ticket), trusted);
  t.diagnostic(`refused ${Date.now() - began} ms after the refund`);
}

/** Resolves when the relay has renewed verdicts twice, and has forwarded no request meanwhile. */
async function keepsAdmitting(relay, ticket) {
  const questions = () => relay.metric('weir_relay_ticket_questions_total');
  const forwarded = await sumOf([relay], 'weir_relay_forwarded_total');
  for (let round = 0; round < 2; round++) {
    const asked = await questions();
    await until('a renewal', async () => (await questions()) > asked);
    assert.equal((await ask(relay, video(ticket))).status, 200);
  }
  assert.equal(await sumOf([relay], 'weir_relay_forwarded_total'), forwarded);
}

test('a right ends at the relays', (t) =>
  subscribeAndRefund(t, 'first', (ticket) => keepsAdmitting(trusted[0], ticket)));

test('the page leaves an untrusted relay, and one that loses its trust', async (t) => {
  browser = await launch();
  const ticket = await sign();
  const page = await openAs(t, browser, untrusted[0], undefined, '/healthz');
  await withoutInstantMode(page);
  let origin;
  page.on('response', (answer) => {
    if (answer.ok() && answer.url().endsWith('.m4s')) ({ origin } = new URL(answer.url()));
  });
  await page.goto(`${untrusted[0].http}/embed/lesson?ticket=${ticket}`);
  const playsAt = async (servers) => {
    await until('the server', () => servers.some(({ http }) => http === origin));
    const { frames } = await playerState(page);
    await until('more pictures', async () => (await playerState(page)).frames > frames + 30);
  };
  await playsAt([trusted[0]]);
  await answersWith(200, video(ticket), trusted);
  await cluster.cli('relays', 'distrust', trusted[0].name);
  await answersWith(403, video(ticket), [trusted[0]]);
  await playsAt([trusted[1]]);
  await cluster.cli('relays', 'distrust', trusted[1].name);
  await playsAt(allNodes(cluster));
});

test('a protected broadcast of a public channel needs a ticket too', async () => {
  await cluster.cli('relays', 'trust', trusted[0].name);
  const [broadcast] = segment.split('/');
  await must('PUT', `${API}/audience`, { audience: 'public' });
  await answersWith(200, video(), cluster.relays);
  await must('PUT', `${API}/audience/live`, {
    audience: 'invited',
    guests: ['pupil'],
    running: true,
  });
  await answersWith(403, video(), [...cluster.relays, ...allNodes(cluster)]);
  const { ticket } = await must('POST', `${API}/ticket`, { broadcast }, pupil);
  await answersWith(200, video(ticket), [trusted[0], ...allNodes(cluster)]);
  await answersWith(403, video(), [trusted[0], ...allNodes(cluster)]);
  for (const path of [video(ticket), video(ticket, `${broadcast}/video.mp4`)]) {
    assert.equal((await ask(untrusted[0], path)).status, 403);
  }
  await must('PUT', `${API}/audience/live`, { audience: 'public', running: true });
});

test('a relay that is added as trusted keeps checking when a home dies', async (t) => {
  trusted = [await Relay.start(cluster, { trusted: true })];
  const isListed = async () => (await node.json('/api/nodes?trusted=1')).relays?.length === 2;
  await until('the relay', isListed);
  await subscribeAndRefund(t, 'second', async (ticket) => {
    const homes = await homesOf(cluster, 'lesson');
    const counts = () => Promise.all(homes.map((home) => home.metric('weir_edge_playlists_total')));
    const earlier = await counts();
    const used = await until('the home in use', async () => {
      await ask(trusted[0], video(ticket, 'source.m3u8'));
      return homes[(await counts()).findIndex((n, i) => n > earlier[i])];
    });
    await used.kill();
    await answersWith(200, video(ticket), trusted);
    await until('verdicts', () => keepsAdmitting(trusted[0], ticket).then(() => true));
  });
});
