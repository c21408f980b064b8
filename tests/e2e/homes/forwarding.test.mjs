// Viewers and API requests at nodes that are no homes of their channel, also while homes move.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { PartViewer, PictureViewer, watchOn } from '../lib/continuity.mjs';
import * as homes from '../lib/homes.mjs';
import { workerOf } from '../lib/media.mjs';
import { filesIn, FPS, segments, statusOf, stream, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { Backup } from '../lib/restore.mjs';

let cluster, name, channel, encoder, broadcast, home, leaver, away;
before(async () => {
  // The encoder and its worker stay on the node that leaves, so that any other home may be killed.
  const configOf = (node) => (node.startsWith('n') ? 'node.roles = log ingest edge chat api' : '');
  const options = { fronts: 2, configOf, direct: 'front nodes have no public name' };
  cluster = await Cluster.start('media.rung_height = 0', undefined, 3, options);
  [leaver] = cluster.fronts;
  let serving = [];
  for (let i = 0; !serving.includes(leaver) || serving.includes(cluster.fronts[1]); i++) {
    name = `river${i}`;
    serving = await homes.homesOf(cluster, name);
  }
  home = serving.find((node) => node !== leaver);
  away = await homes.nonHomeOf(cluster, name);
  channel = await studio(cluster, name);
  encoder = stream(leaver, channel.key, 400, { burst: 12, size: '96x54' });
  ({ broadcast } = await channel.live(12));
});
after(async () => {
  encoder?.kill();
  await cluster?.stop();
});

test('a home sees the rights and the host of a forwarded request, and no more', async () => {
  const path = `/api/admin/channels/${name}`;
  const status = (headers) =>
    until('an answer', async () => {
      const answer = await away.fetch(`${path}/settings`, { headers });
      return answer.status < 500 && answer.status;
    });
  const { token } = await cluster.user('nobody');
  assert.equal(await status({}), 401);
  assert.equal(await status({ Authorization: `Bearer ${token}` }), 403);
  assert.equal(await status({ 'X-Weir-Relay': `wn_${'0'.repeat(64)}` }), 401);
  assert.equal(await status({ 'X-Weir-Secret': cluster.secret }), 200);
  const page = await (await until('the page', () => away.get(`/${name}`))).text();
  assert.ok(page.includes(`"og:url" content="${away.http}/${name}"`));
  const newest = async () => (await away.json(`/api/channels/${name}/broadcasts`)).broadcasts[0];
  assert.equal((await until('the broadcast', newest)).broadcast, broadcast);
  const isListed = async () => (await away.json(`/api/streams?channel=${name}`)).streams[0];
  await until('the live channel', isListed);
});

test('a cut at a home reaches the caches of other nodes and of their relays', async () => {
  const relay = await Relay.start(cluster, { cluster: [away.inner] });
  const master = `/hls/${name}/vod/${broadcast}.m3u8`;
  const first = await until('a segment', async () => (await segments(away, master))[0]);
  const hits = () => away.metric('weir_relay_requests_total{result="hit"}');
  const isCached = async () => (await statusOf(away, first.path)) === 200 && (await hits()) > 0;
  await until('a cached segment', isCached);
  await until('the segment at the relay', async () => (await statusOf(relay, first.path)) === 200);
  const cut = { broadcast, from_ms: 0, to_ms: 4000 };
  await until('the cut', async () => {
    if ((await statusOf(home, first.path)) === 410) return true;
    return cluster.admin('POST', `/api/admin/channels/${name}/cut`, cut, home);
  });
  for (const server of [away, relay]) {
    await until('the purge', async () => (await statusOf(server, first.path)) === 410);
  }
  for (const node of homes.allNodes(cluster)) {
    const isListed = async () => (await node.json(`/api/nodes?channel=${name}`)).relays;
    await until(`the relay in the list of ${node.name}`, isListed);
  }
  await relay.kill('SIGTERM');
});

test('no internal header passes between a viewer and a home', async () => {
  const headers = { 'X-Weir-Relay-Host': 'forged.test', 'X-Weir-Relay-Link': 'forged' };
  const page = await until('the page', async () => {
    const answer = await away.fetch(`/${name}/feed.atom`, { headers });
    return answer.ok && answer.text();
  });
  assert.ok(page.includes(away.http) && !page.includes('forged'));
  for (const path of [`/hls/${name}/source.m3u8`, `/${name}`, `/hls/${name}/none.m3u8`]) {
    const answer = await away.fetch(path);
    await answer.text();
    assert.deepEqual(
      [...answer.headers.keys()].filter((key) => key.startsWith('x-weir-')),
      [],
    );
  }
});

/** Viewers of both modes at each node. They end with the test. */
async function viewersAt(t, nodes) {
  const connect = (node) => PictureViewer.connect(node, name, FPS);
  const viewers = await Promise.all(nodes.map(connect));
  viewers.push(...nodes.map((node) => new PartViewer(node, name)));
  t.after(() => Promise.all(viewers.map((viewer) => viewer.stop())));
  return viewers;
}

function reportGaps(t, when, viewers) {
  const gaps = viewers.map((viewer) => `${viewer.name} ${viewer.takeLongestGapMs()}`);
  t.diagnostic(`longest gaps in ms ${when}: ${gaps.join(', ')}`);
}

test('viewers of former, new and no homes miss nothing in a move, and are counted', async (t) => {
  const viewers = await viewersAt(t, homes.allNodes(cluster));
  await watchOn(viewers, 3);
  reportGaps(t, 'before the move', viewers);
  const forwarded = await leaver.metric('weir_homes_forwarded_total');
  await homes.drain(cluster, leaver);
  const forwards = async () => (await leaver.metric('weir_homes_forwarded_total')) > forwarded;
  await until('the former home to forward', forwards);
  await homes.viewsDropped(leaver);
  await watchOn(viewers, 2);
  reportGaps(t, `while ${leaver.name} leaves`, viewers);
  const isCounted = async () => {
    for (const viewer of ['ann', 'bob', 'cleo']) {
      await leaver.get(`/hls/${name}/source.m3u8?viewer=${viewer}`);
    }
    return (await home.json(`/api/streams?channel=${name}`)).streams[0].viewers >= 3;
  };
  await until('their count', isCounted, 60_000, 500);
});

test('weir replay compares each partition with its homes', async () => {
  const nameOf = ({ node }) => homes.allNodes(cluster).find((n) => n.http.endsWith(node)).name;
  // A node learns of the end of a move a little later than the controller.
  await until('a comparison with exactly the homes', async () => {
    const all = await homes.homesSettled(cluster);
    const out = await cluster.cli('replay', '--verify', '--topic', 'lifecycle', '--json');
    assert.deepEqual(
      JSON.parse(out).partitions.map((check) => check.nodes.map(nameOf).sort()),
      all.partitions.map(({ serving }) => [...serving].sort()),
    );
    return true;
  });
});

test('a backup finds the recordings of all homes, and their media', async () => {
  for (const node of [home, leaver]) {
    const found = [];
    for (let query = ''; query !== '?after=null';) {
      const ask = () => cluster.admin('GET', `/internal/recordings${query}`, undefined, node);
      const page = await until('a page of recordings', ask);
      found.push(...page.rows.map(({ id }) => id));
      query = `?after=${page.next}`;
    }
    assert.deepEqual(found, [broadcast]);
  }
  const backup = await Backup.make(cluster, cluster.dir);
  await backup.pass();
  assert.ok(filesIn(backup.target).some((file) => file.includes(broadcast)));
});

test('viewers at other nodes stay connected when a home is killed, and get no error', async (t) => {
  const worker = workerOf(cluster, name).node;
  const candidates = (await homes.homesOf(cluster, name)).filter((node) => node !== worker);
  const others = homes.allNodes(cluster).filter((node) => !candidates.includes(node));
  const viewers = await viewersAt(t, others);
  await watchOn(viewers, 2);
  reportGaps(t, 'before the kill', viewers);
  const links = await Promise.all(candidates.map((n) => n.metric('weir_edge_instant_relays')));
  const victim = candidates[links.indexOf(Math.max(...links))];
  for (const viewer of viewers) viewer.maySkip = true;
  await victim.kill();
  await watchOn(viewers, 6);
  reportGaps(t, `after the kill of ${victim.name}, with ${Math.max(...links)} links`, viewers);
});
