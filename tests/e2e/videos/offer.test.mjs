// What an offer reveals, at homes, at a node that is none, and at a relay.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { allNodes } from '../lib/homes.mjs';
import { bytesOf, statusOf, stream } from '../lib/recording.mjs';
import { Relay, UNCHECKED } from '../lib/relay.mjs';
import { account } from '../lib/room.mjs';
import { H264, makeFile, uploader } from '../uploads/upload.mjs';

const API = '/api/channels/club';
const CONFIG = `${UNCHECKED}
media.ladder = none
payments.provider = test
payments.prices = eur 499 999 2499`;
const AUDIENCES = {
  paid: { audience: 'subscribers', tier: 2 },
  open: { audience: 'public' },
  unlisted: { audience: 'unlisted' },
  secret: { audience: 'password', password: 'open sesame' },
  draft: undefined,
};
const ids = {};
let cluster, club, servers, clip;

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 3, { fronts: 1 });
  club = await uploader(cluster, 'club');
  const film = await makeFile(
    cluster.dir,
    'f.mp4',
    `-f lavfi -i testsrc2=size=160x90:rate=5 -t 8 ${H264}`,
  );
  for (const [title, audience] of Object.entries(AUDIENCES)) {
    ids[title] = await club.send(film, { metadata: { title } });
    await club.ended(ids[title]);
    if (audience) await club.must('PUT', `/audience/${ids[title]}`, audience);
  }
  const range = { broadcast: ids.paid, from_ms: 0, to_ms: 6000, title: 'Goal' };
  clip = (await club.must('POST', '/clips', range)).clip;
  servers = [...allNodes(cluster), await Relay.start(cluster)];
});
after(() => cluster?.stop());

const thumbnail = (id) => `${API}/offer/${id}/thumb.jpg`;
const read = async (server, path) => (await fetch(server.http + API + path)).json();
const offerOf = (server, id) => read(server, `/offer?broadcast=${id}`);
const showPreviews = (isOn) => club.must('PUT', '/settings', { paywall_preview: isOn });

/** Until each server has passed the assertions. */
async function everywhere(check) {
  for (const server of servers) await until(server.http, () => check(server).then(() => true));
}

async function showsOnlyPrices(server) {
  const offer = await offerOf(server, ids.paid);
  assert.deepEqual([offer.video_tier, offer.preview], [2, undefined]);
  assert.deepEqual(offer.prices[0].tiers, [499, 999, 2499]);
  assert.equal((await offerOf(server, 'live')).videos, undefined);
  assert.equal((await read(server, `/offer?clip=${clip}`)).preview, undefined);
  assert.deepEqual((await read(server, '/clips')).clips, []);
  assert.equal(await statusOf(server, thumbnail(ids.paid)), 404);
}

test('previews exist only while the owner allows them, and open no video', async () => {
  await everywhere(showsOnlyPrices);
  await showPreviews(true);
  await everywhere(async (server) => {
    const { preview } = await offerOf(server, ids.paid);
    assert.deepEqual([preview.title, preview.locked, preview.tier], ['paid', true, 2]);
    assert.equal(await statusOf(server, preview.thumbnail), 200);
    const [listed] = (await read(server, '/clips')).clips;
    assert.deepEqual([listed.title, listed.by, listed.thumbnail], ['Goal', '', preview.thumbnail]);
    assert.deepEqual((await read(server, `/offer?clip=${clip}`)).preview, listed);
    for (const path of [preview.playlist, listed.download, `/hls/club/${ids.paid}/preview-2.jpg`]) {
      assert.equal(await statusOf(server, path), 403, path);
    }
  });
  await showPreviews(false);
  await everywhere(showsOnlyPrices);
});

test('a channel for subscribers shows only what a subscription opens', async () => {
  await showPreviews(true);
  await club.must('PUT', '/audience', { audience: 'subscribers' });
  await everywhere(async (server) => {
    const { videos } = await offerOf(server, 'live');
    assert.deepEqual(
      videos.map(({ title, tier }) => `${title} ${tier}`),
      ['open 1', 'paid 2'],
    );
    assert.equal(await statusOf(server, thumbnail(ids.open)), 200);
    for (const id of [ids.secret, ids.draft, '0123456789abcdef', 'nonsense']) {
      const offer = await offerOf(server, id);
      assert.deepEqual([offer.video_tier, offer.preview], [null, undefined]);
      assert.equal(await statusOf(server, thumbnail(id)), 404);
    }
  });
  await club.must('PUT', `/broadcasts/${ids.open}/details`, { date: '2011-05-05' });
  await everywhere(async (server) => {
    const titles = async (query) =>
      (await offerOf(server, `live${query}`)).videos.map(({ title }) => title);
    assert.deepEqual(await titles('&order=date'), ['paid', 'open']);
    assert.deepEqual(await titles(''), ['open', 'paid']);
  });
  await club.must('POST', '/bulk/trash', { broadcasts: [ids.open] });
  await everywhere(async (server) => {
    assert.equal((await offerOf(server, ids.open)).preview, undefined);
    assert.equal(await statusOf(server, thumbnail(ids.open)), 404);
  });
});

test('the thumbnail of a running stream stays the same', async (t) => {
  const [node] = cluster.nodes;
  const encoder = stream(node, club.key, 120, { burst: 2, size: '64x36' });
  t.after(() => encoder.kill());
  const path = await until(
    'a preview',
    async () => (await offerOf(node, 'live')).preview?.thumbnail,
  );
  const first = await until('its thumbnail', () => bytesOf(node, path));
  const { ticket } = await club.must('POST', '/ticket', { broadcast: 'live' });
  const newest = () => bytesOf(node, `/hls/~${ticket}/club/thumb.jpg`);
  encoder.hurry(30);
  await until('a newer picture', async () => !first.equals(await newest()));
  assert.deepEqual(await bytesOf(node, path), first);
});

test('a private site and a channel for guests show no offer to visitors', async () => {
  const refuses = async (server) => {
    assert.equal(await statusOf(server, `${API}/offer?broadcast=${ids.paid}`), 403);
    assert.equal(await statusOf(server, thumbnail(ids.paid)), 403);
  };
  const user = await account(cluster, 'uma');
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  await everywhere(refuses);
  await everywhere(async (server) => {
    const headers = { authorization: `Bearer ${user.token}` };
    for (const path of [`${API}/offer?broadcast=${ids.paid}`, thumbnail(ids.paid)]) {
      assert.equal((await fetch(server.http + path, { headers })).status, 200);
    }
  });
  for (const server of servers) await refuses(server); // no cache has kept the user's responses
  await club.must('PUT', '/audience', { audience: 'invited', guests: [] });
  await cluster.admin('PUT', '/api/admin/audience', { private: false });
  await everywhere(refuses);
});

test('only the owner names tiers, with text that passes the gate', async () => {
  for (const tier1_name of ['x'.repeat(31), `a${'\u0301'.repeat(12)}`]) {
    const answer = await club.ask('PUT', '/settings', { tier1_name });
    assert.deepEqual([answer.status, answer.field], [400, 'tier1_name']);
  }
  const editor = await account(cluster, 'edda');
  await club.must('PUT', '/roles/edda', { role: 'editor' });
  for (const change of [{ tier1_name: 'Mine' }, { paywall_preview: false }]) {
    assert.equal((await club.ask('PUT', '/settings', change, editor)).status, 403);
  }
  await club.must('PUT', '/settings', { tier3_name: ' 金 ', tier3_text: 'One\ntwo' });
  const { tiers } = await club.must('GET', '/offer');
  assert.deepEqual(tiers[2], { name: '金', text: 'One two', emotes: 0 });
});
