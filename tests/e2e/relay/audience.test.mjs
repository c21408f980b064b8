// What open pages ask of the cluster. The relays use a node that is no home.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { Relay } from '../lib/relay.mjs';

const SUMMED = 'weir_player_reports_total{result="summed"}';
let cluster, away, home, relay, second, river;

before(async () => {
  const configOf = (name) => (name === 'n1' ? 'node.home = no' : '');
  const config = 'media.ladder = none\nhomes.lost_ms = 1h\nlimits.request_ms_per_address = 0';
  const direct = 'front nodes have no public name';
  cluster = await Cluster.start(config, undefined, 1, { fronts: 1, configOf, direct });
  [[away], [home]] = [cluster.nodes, cluster.fronts];
  river = await cluster.channel('river');
  const options = { config: 'http.trusted_proxies = 127.0.0.1' };
  [relay, second] = await Relay.startMany(cluster, 2, options);
});
after(() => cluster?.stop());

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
