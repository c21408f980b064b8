// Without a quorum, instant mode shows video that no home has published yet.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { SMALL, statusOf, stream, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';

const PASSWORD = 'members of the club';
const SHOWN_S = 60;
const BEYOND_LEASE_S = 12;
let cluster, node, others, relay, river, encoder, oldSegment, protectedPlaylist;

const answers = (server, path, status) =>
  until(`${status} for ${path}`, async () => (await statusOf(server, path)) === status);

async function watchUpTo(seconds) {
  let viewer;
  await until(`second ${seconds}`, () => {
    if (!viewer || viewer.socket.readyState === viewer.socket.CLOSED) {
      viewer = watchInstant(instantUrl(node, 'river', 'source'));
    }
    return viewer.chunks.at(-1)?.time >= seconds;
  });
  viewer.socket.close();
}

before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = none\nrelay.steering = no`);
  [node, ...others] = cluster.nodes;
  relay = await Relay.start(cluster, { trusted: true });
  const club = await studio(cluster, 'club');
  const { playlist } = await club.record(4);
  await club.must('PUT', '/audience', { audience: 'password', password: PASSWORD });
  const { ticket } = await club.must('POST', '/ticket', { password: PASSWORD });
  protectedPlaylist = playlist.replace('/hls/', `/hls/~${ticket}/`);
  river = await studio(cluster, 'river');
  encoder = stream(node, river.key, 180, { burst: 5, rate: 20, size: '96x54' });
  oldSegment = `/hls/river/${(await river.live(4)).broadcast}/source/seg-1.m4s`;
  for (const path of [oldSegment, protectedPlaylist]) await until(path, () => relay.get(path));
});

after(() => {
  encoder?.kill();
  return cluster?.stop();
});

test('by default, a relay without a quorum serves only public video', async () => {
  await Promise.all(others.map((other) => other.kill()));
  await answers(relay, protectedPlaylist, 503);
  encoder.hurry(SHOWN_S - BEYOND_LEASE_S);
  await watchUpTo(SHOWN_S);
  await answers(relay, oldSegment, 200);
  await answers(relay, '/readyz/viewers', 200);
  assert.equal(await statusOf(relay, protectedPlaylist), 503);
});

test('a cut that waits for the quorum counts from what instant mode has shown', async () => {
  const cut = until('the cut', () =>
    cluster.adminOnce('POST', '/api/admin/channels/river/cut', { seconds: 10 }),
  );
  for (const other of others) other.start();
  const { cuts } = await cut;
  assert.ok(cuts.at(-1).to_ms >= (SHOWN_S - 1) * 1000, JSON.stringify(cuts));
  await answers(relay, oldSegment, 200);
});

test('cuts reach the relay again', async () => {
  await river.must('POST', '/cut', { from_ms: 0, to_ms: 4000 });
  await answers(relay, oldSegment, 410);
  await answers(relay, protectedPlaylist, 200);
});
