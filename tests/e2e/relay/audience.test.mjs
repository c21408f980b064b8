// What open pages ask of the cluster. The relays use a node that is no home.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { requestsOfPage } from '../../../bench/scale/page_requests.mjs';
import { launch } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Relay } from '../lib/relay.mjs';
import { publish } from '../lib/stream.mjs';
import { setTiming } from '../lib/time/timing.mjs';
import { PageRecording } from './page_recording.mjs';

// A page turns to a node when its relay gives up on a slow one.
setTiming({ RELAY_PROBE: 12_000, CHAT_LINK: 30_000 });

const SUMMED = 'weir_player_reports_total{result="summed"}';
const FORWARDED = 'weir_homes_forwarded_total';
let cluster, away, home, relay, second, river, vera, browser;
const streams = [];

before(async () => {
  const configOf = (name) => (name === 'n1' ? 'node.home = no' : '');
  const config = 'media.ladder = none\nhomes.lost_ms = 1h\nlimits.request_ms_per_address = 0';
  const direct = 'front nodes have no public name';
  cluster = await Cluster.start(config, undefined, 1, { fronts: 1, configOf, direct });
  [[away], [home]] = [cluster.nodes, cluster.fronts];
  river = await cluster.channel('river');
  const options = { config: 'http.trusted_proxies = 127.0.0.1' };
  [relay, second] = await Relay.startMany(cluster, 2, options);
  await cluster.create('/api/admin/users', { name: 'vera' });
  const { token } = await cluster.create('/api/admin/users/vera/tokens', { scopes: ['session'] });
  vera = { name: 'vera', token };
  browser = await launch();
});
after(async () => {
  await browser?.close();
  for (const stream of streams) await stream.stop();
  await cluster?.stop();
});

async function report(server, address, members) {
  const body = JSON.stringify({ channel: 'river', mode: 'recording', ...members });
  const headers = { 'x-forwarded-for': address };
  const answer = await server.fetch('/api/playback', { method: 'POST', headers, body });
  await answer.arrayBuffer();
  return answer.status;
}

const figures = () => cluster.admin('GET', `/api/channels/${river.name}/playback`);

async function startSumming(server) {
  let n = 0;
  await until('a summed report', async () => {
    await report(server, `198.51.100.${++n % 250}`, { channel: 'nobody' });
    return (await server.metric(SUMMED)) > 0;
  });
}

test("a relay adds up reports, and the owner's figures are those of single ones", async () => {
  const PLAYERS = 200;
  await startSumming(relay);
  const summed = await relay.metric(SUMMED);
  const troubled = { stalled_ms: 100, stalls: 2, errors: 1, start_ms: 400 };
  for (let i = 0; i < PLAYERS; i++) {
    const members = { viewing_ms: 30_000, weight: 1 + (i % 2), ...(i % 4 > 0 && troubled) };
    assert.equal(await report(relay, `192.0.2.${i}`, members), 200);
  }
  assert.ok((await relay.metric(SUMMED)) - summed > PLAYERS / 2);
  await until('the sums', async () => (await figures()).viewing_ms === PLAYERS * 30_000);
  const { stalled_ms: stalledMs, stalls, errors, starts, mean_start_ms: mean } = await figures();
  assert.deepEqual([stalledMs, stalls, errors, starts, mean], [15_000, 300, 150, 150, 400]);
});

test('an address adds no more stalls through a second relay', async () => {
  const [address, stall] = ['203.0.113.9', { viewing_ms: 120_000, stalled_ms: 120_000 }];
  const limited = () => home.metric('weir_player_reports_total{result="limited"}');
  const stalledMs = (await figures()).stalled_ms + stall.stalled_ms;
  assert.equal(await report(relay, address, stall), 200);
  assert.equal(await report(relay, address, stall), 429);
  await until('the first stall', async () => (await figures()).stalled_ms === stalledMs);
  await startSumming(second);
  const earlier = await limited();
  await report(second, '203.0.113.10', {}); // the next one is not forwarded
  await report(second, address, stall);
  await until('the refusal', async () => (await limited()) > earlier);
  assert.equal((await figures()).stalled_ms, stalledMs);
});

test('a relay refuses a malformed report, and only relays send sums', async () => {
  assert.equal(await report(relay, '203.0.113.11', { mode: 'dash' }), 400);
  const request = { method: 'POST', body: JSON.stringify({ version: 1, rows: [] }) };
  for (const [server, status] of [
    [away, 403],
    [home, 403],
    [relay, 404],
  ]) {
    const answer = await server.fetch('/api/relay/playback?channel=river', request);
    assert.equal(answer.status, status, server.name);
  }
});

function goLive({ key }) {
  streams.push(publish(`${home.rtmp}/${key}`, undefined, 'testsrc2=size=160x90:rate=15'));
}

function follow(channel) {
  const request = { method: 'PUT', headers: { authorization: `Bearer ${vera.token}` } };
  const path = `/api/channels/${channel}/follow`;
  return until('the follow', async () => (await away.fetch(path, request)).ok);
}

async function newsAt(node, query = '') {
  const headers = { authorization: `Bearer ${vera.token}` };
  return (await node.fetch(`/api/me/news${query}`, { headers })).json();
}

test('a node without the directory answers the news, and a relay lists the changes', async () => {
  await follow('river');
  goLive(river);
  const isListed = async () => (await relay.json('/api/streams/changes')).began.includes('river');
  await until('the change', isListed);
  await until('news without forwarding', async () => {
    const earlier = await away.metric(FORWARDED);
    const { news } = await newsAt(away);
    return news.length === 1 && (await away.metric(FORWARDED)) === earlier;
  });
  assert.deepEqual(await newsAt(away), await newsAt(home));
  assert.deepEqual((await newsAt(away, '?follows=1')).follows, ['river']);
  const { headers } = await relay.get('/api/streams/changes');
  assert.match(headers.get('cache-control'), /^public, max-age=5/);
});

test('a log-out ends the news and the passes at another node at once', async () => {
  for (const [method, path] of [
    ['GET', '/api/me/news?follows=1'],
    ['POST', '/api/me/pass'],
  ]) {
    const { token } = await cluster.create('/api/admin/users/vera/tokens', { scopes: ['session'] });
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
    assert.equal((await home.fetch(path, { method, headers })).status, 200);
    assert.ok((await away.fetch('/api/logout', { method: 'POST', headers, body: '{}' })).ok);
    assert.equal((await home.fetch(path, { method, headers })).status, 401);
  }
});

/** The page of the live channel, once it uses a relay. Its clock stands still. */
async function recordedPage(t, person) {
  const context = await browser.newContext();
  t.after(() => context.close());
  if (person) {
    const cookies = Object.entries({ weir_session: person.token, weir_user: person.name });
    await context.addCookies(cookies.map(([name, value]) => ({ name, value, url: away.http })));
  }
  const page = await context.newPage();
  const isRelay = ({ port }) => cluster.relays.some(({ ports }) => ports.http === Number(port));
  const serverOf = (url) => (isRelay(url) ? 'relay' : 'node');
  const recording = await PageRecording.start(page, 'river', serverOf);
  await page.goto(`${away.http}/river`);
  const hasAsked = (start) =>
    recording.requests.some(({ what, to }) => what.startsWith(start) && to === 'relay');
  await until('the relay', () => hasAsked('chat join') && hasAsked('GET /api/channels/NAME/b'));
  await recording.pause();
  return recording;
}

test('a page at a relay learns that a followed channel goes live, and ends', async (t) => {
  const lake = await cluster.channel('lake');
  await follow('lake');
  const recording = await recordedPage(t, vera);
  const links = recording.page.locator('header a[href="/lake"]');
  const shows = async (n) => {
    await recording.step(15);
    return (await links.count()) === n;
  };
  await recording.page.getByRole('button', { name: /^News/ }).dispatchEvent('click');
  const newsRequests = () => recording.requests.filter(({ what }) => what.includes('/me/news'));
  await until('the first news', () => newsRequests().length > 0);
  const earlier = newsRequests().length;
  for (const [list, n, change] of [
    ['began', 1, () => goLive(lake)],
    ['ended', 0, () => cluster.admin('POST', '/api/admin/channels/lake/end', {})],
  ]) {
    await change();
    const isListed = async () => (await away.json('/api/streams/changes'))[list].includes('lake');
    await until(`the list ${list}`, isListed);
    await until('the menu', () => shows(n), 60_000, 1000); // fewer steps than to the next refresh
  }
  assert.equal(newsRequests().length, earlier, 'the page has asked a node');
});

/** Until its clock stood still, a slow relay could make the page leave. Then it returns. */
function settleAtRelay(recording) {
  const lastWentToRelay = (pattern) =>
    recording.requests.findLast(({ what }) => pattern.test(what))?.to === 'relay';
  return until('the page at its relay', async () => {
    await recording.step(3);
    await recording.answered();
    return [/^chat join/, /^GET \/api\/streams\?/].every(lastWentToRelay);
  });
}

/** `known` are the requests that the page may repeat. */
async function checkRecording(t, person, known) {
  const isLacking = ({ what, to, everyS }) =>
    !known.some((one) => one.what === what && one.to === to && one.everyS <= 1.5 * everyS);
  const recording = await recordedPage(t, person);
  await settleAtRelay(recording);
  const recorded = await recording.periodic();
  for (const { what, to, everyS } of recorded) t.diagnostic(`${what}: ${to}, ${everyS} s`);
  assert.deepEqual(recorded.filter(isLacking), []);
  assert.ok(recorded.some(({ what }) => what.startsWith('GET /api/streams?')));
}

test('the list for load generators has each periodic request of a visitor', async (t) => {
  await checkRecording(t, undefined, requestsOfPage(false));
});

// The node's clock is not fast, so it refuses the claims of points. Only then is this asked.
const afterRefusal = { what: 'chat state', to: 'relay', everyS: 300 };

test('it has those of a user too', async (t) => {
  await checkRecording(t, vera, [...requestsOfPage(true), afterRefusal]);
});

test('it has those for a protected channel, also on a private site', async (t) => {
  for (const { name } of cluster.relays) await cluster.cli('relays', 'trust', name);
  const areTrusted = async () => (await away.json('/api/nodes?trusted=1')).relays?.length === 2;
  await until('the trust', areTrusted);
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  await checkRecording(t, vera, [...requestsOfPage(true, true), afterRefusal]);
});
