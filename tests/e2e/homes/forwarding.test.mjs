// Viewers and API requests at nodes that are no homes of their channel, also while homes move.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import * as homes from '../lib/homes.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { filesIn, segments, statusOf, stream, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { Backup } from '../lib/restore.mjs';

let cluster, name, channel, encoder, broadcast, home, leaver, away;
before(async () => {
  const options = { fronts: 2, direct: 'front nodes have no public name' };
  cluster = await Cluster.start('media.rung_height = 0', undefined, 3, options);
  [leaver] = cluster.fronts;
  let serving = [];
  for (let i = 0; !serving.includes(leaver); i++) {
    name = `river${i}`;
    serving = await homes.homesOf(cluster, name);
  }
  home = serving.find((node) => node !== leaver);
  away = await homes.nonHomeOf(cluster, name);
  channel = await studio(cluster, name);
  encoder = stream(home, channel.key, 240, { burst: 12, size: '96x54' });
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

/** Reloads the live playlist, blocking and plain by turns. `positions` has each one's next part. */
function followPlaylist(node) {
  const player = { positions: [], isStopped: false };
  const run = async () => {
    for (let query = ''; !player.isStopped; await sleep(100)) {
      const answer = await node.fetch(`/hls/${name}/source.m3u8${query}`);
      const text = await answer.text();
      // On a busy machine, a home may be unconfirmed, or far behind the requested part.
      if (answer.status >= 500 || answer.status === 400) continue;
      assert.equal(answer.status, 200, `${node.name}: ${text}`);
      const [, msn, part] = /PRELOAD-HINT.*part-(\d+)\.(\d+)/.exec(text);
      player.positions.push(1000 * Number(msn) + Number(part));
      query = query === '' ? `?_HLS_msn=${msn}&_HLS_part=${part}` : '';
    }
  };
  player.done = run();
  return player;
}

/** A node refuses the connection if its source takes long to open. */
function connectViewer(node) {
  let viewer;
  return until(`a first picture from ${node.name}`, () => {
    if (!viewer || viewer.socket.readyState === viewer.socket.CLOSED) {
      viewer = watchInstant(instantUrl(node, name, 'source'));
    }
    return viewer.chunks.length > 0 && viewer;
  });
}

test('viewers of a former, a new and no home go on during a move, and are counted', async () => {
  const others = homes.allNodes(cluster).filter((node) => node !== home);
  const viewers = await Promise.all(others.map(connectViewer));
  const players = others.map(followPlaylist);
  const allGoOn = async () => {
    const lengths = viewers.map(({ chunks }) => chunks.length);
    const newest = players.map(({ positions }) => positions.at(-1) ?? 0);
    await until('pictures', () => viewers.every(({ chunks }, i) => chunks.length > lengths[i] + 5));
    await until('parts', () => players.every(({ positions }, i) => positions.at(-1) > newest[i]));
  };
  await allGoOn();
  const forwarded = await leaver.metric('weir_homes_forwarded_total');
  await homes.drain(cluster, leaver);
  const forwards = async () => (await leaver.metric('weir_homes_forwarded_total')) > forwarded;
  await until('the former home to forward', forwards);
  await allGoOn();
  for (const player of players) player.isStopped = true;
  for (const { done, positions } of players) {
    await done;
    assert.ok(positions.every((position, i) => i === 0 || position >= positions[i - 1]));
  }
  for (const { socket, chunks } of viewers) {
    assert.ok(chunks.every(({ time }, i) => i === 0 || time > chunks[i - 1].time));
    socket.close();
  }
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
