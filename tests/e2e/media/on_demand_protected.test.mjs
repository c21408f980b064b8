// Only viewers with the right cause encoding of a protected channel. Of the two trusted relays, one
// is the other's parent. The tests follow one broadcast.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import { mediaPlaylist } from '../lib/hls.mjs';
import { nonHomeOf } from '../lib/homes.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { total } from '../lib/metrics.mjs';
import { SMALL, statusOf, stream, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';

const CONFIG = `${SMALL}media.ladder = 72p 54p 36p\nmedia.encode = on_demand`;
const FILM_S = 300;
const SEGMENT_S = 2;
const LINGER_S = 30;
// A home reports demand every 4 s of the clock. That must stay well below LINGER_S of video.
const SPEED = 4;
const HANG_MS = 120_000;

let cluster, relays, servers, ticket, encoder, broadcast;
before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 3, { fronts: 1 });
  const pond = await studio(cluster, 'pond');
  const away = await nonHomeOf(cluster, 'pond');
  relays = await Relay.startMany(cluster, 2, { trusted: true });
  servers = [...relays, away, cluster.nodes[0]];
  await pond.must('PUT', '/audience', { audience: 'users' });
  encoder = stream(away, pond.key, FILM_S, { burst: 6, rate: SPEED });
  ({ ticket } = await pond.must('POST', '/addresses', { seconds: 3600 }));
  const { text } = await until('the source', () => playlist(cluster.nodes[0], 'source'));
  [, broadcast] = /URI="(\w+)\/source\//.exec(text);
});
after(async () => {
  encoder?.kill();
  await cluster?.stop();
});

const playlist = (server, name) => mediaPlaylist(server, `/hls/~${ticket}/pond/${name}.m3u8`);
const newest = async () => (await playlist(cluster.nodes[0], 'source')).last;
const encoded = () => total(cluster, 'weir_transcode_encoded_qualities');

/** Requests of that quality without a ticket, in both modes and rewound. */
async function knock(name) {
  for (const server of servers) {
    const stranger = watchInstant(instantUrl(server, 'pond', name));
    await stranger.closed;
    assert.match(stranger.error, /403/);
    assert.equal(await statusOf(server, `/hls/pond/${name}.m3u8`), 403);
    assert.equal(await statusOf(server, `/hls/pond/vod/${broadcast}/${name}.m3u8`), 403);
  }
}

/** Repeats `act` while the source grows by that much. The video is fast, but only two segments
 * ahead of the last `act`. No failure is tried again. */
async function during(seconds, act) {
  const deadline = Date.now() + HANG_MS;
  let segment = await newest();
  const last = segment + seconds / SEGMENT_S;
  while (segment < last) {
    assert.ok(Date.now() < deadline, `waiting for ${seconds} s of video`);
    encoder.hurry((segment + 3) * SEGMENT_S);
    await act();
    await sleep(100);
    segment = await newest();
  }
}

test('strangers start no quality', async () => {
  await during(6, () => knock('72p'));
  assert.equal(await encoded(), 0);
});

test('nor does their request for the next part of one', async () => {
  assert.equal(await statusOf(relays[0], `/hls/pond/${broadcast}/72p/part-0.0.m4s`), 403);
  assert.equal(await encoded(), 0);
});

test('viewers with the right start one, and keep it while strangers knock', async () => {
  const reload = () => Promise.all(relays.map((relay) => playlist(relay, '54p')));
  await until('the quality', async () => (await reload()) && (await encoded()) === 1);
  await during(LINGER_S + 10, async () => {
    await knock('54p');
    // Before the reload, which would resume a paused quality.
    assert.equal(await encoded(), 1);
    await reload();
  });
});

test('they also start one in instant mode', async () => {
  for (const relay of relays) {
    const viewer = watchInstant(`${instantUrl(relay, 'pond', '36p')}?ticket=${ticket}`);
    await until('a picture', () => viewer.chunks.length > 0);
    viewer.socket.close();
  }
});

test('strangers keep none from pausing', async () => {
  const deadline = Date.now() + HANG_MS;
  while ((await encoded()) > 0) {
    assert.ok(Date.now() < deadline, 'waiting for the pause');
    await during(SEGMENT_S, () => knock('54p'));
  }
});

test('a viewer who has rewound starts one', async () => {
  await until('an encoded quality', async () => {
    await playlist(relays[0], 'source'); // as before rewinding
    await statusOf(relays[0], `/hls/~${ticket}/pond/vod/${broadcast}/72p.m3u8`);
    return (await encoded()) === 1;
  });
});
