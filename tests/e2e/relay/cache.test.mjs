// Video, the page and the API through a relay.
import assert from 'node:assert/strict';
import { get } from 'node:http';
import { text as textOf } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { bytesOf, segments, SMALL, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { picture } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

const LIVE = '/hls/river/source.m3u8';
let cluster, node, relay, river, encoder, broadcast;

/** What a client can tell of an answer. */
async function seen(hop, path, headers = {}) {
  const answer = await hop.fetch(path, { headers: { 'accept-encoding': 'identity', ...headers } });
  const names = ['cache-control', 'content-type', 'content-range', 'etag'];
  const body = Buffer.from(await answer.arrayBuffer());
  return { status: answer.status, fields: names.map((name) => answer.headers.get(name)), body };
}

/** A playlist may move between the two requests. */
function isSame(path, headers, status = 200) {
  return until(`the node's ${path} at the relay`, async () => {
    const relayed = await seen(relay, path, headers);
    assert.deepEqual(relayed, await seen(node, path, headers));
    assert.equal(relayed.status, status);
    return relayed;
  });
}

const hasStatus = (path, status, headers) =>
  until(`${status} for ${path}`, async () => (await seen(relay, path, headers)).status === status);

before(async () => {
  const config = `${SMALL}media.rung_height = 0\naccounts.signup = open`;
  // Without a public address, the page takes that of the request.
  cluster = await Cluster.start(config, undefined, 1, { plain: true, direct: true });
  [node] = cluster.nodes;
  relay = await Relay.start(cluster);
  river = await studio(cluster, 'river');
  encoder = publish(`${node.rtmp}/${river.key}`, 0, 'testsrc2=size=160x90:rate=15');
  ({ broadcast } = await until('the broadcast', async () => {
    return (await node.json('/api/channels/river/broadcasts')).broadcasts[0];
  }));
});

after(async () => {
  await encoder?.stop();
  await cluster?.stop();
});

test('live playlists and their segments are those of the node', async () => {
  const text = await until('a segment', async () => {
    const { body } = await isSame(LIVE);
    return String(body).match(/seg-/g)?.length >= 2 && String(body);
  });
  let part = 0; // the relay keeps each answer for longer than the node does
  await until('the same reload', async () => {
    const path = `${LIVE}?_HLS_part=${part++}&junk&_HLS_msn=0`;
    const [relayed, own] = await Promise.all([seen(relay, path), seen(node, path)]);
    assert.deepEqual(relayed, own);
    return relayed.status === 200;
  });
  await isSame(`/hls/river/${text.match(/.*seg-.*/g).at(-1)}`);
  await isSame(`/hls/river/${/MAP:URI="(.+)"/.exec(text)[1]}`, { range: 'bytes=4-11' }, 206);
});

test('ffmpeg plays a recording, whose segments then come from the cache', async () => {
  await encoder.stop();
  const master = `/hls/river/vod/${broadcast}.m3u8`;
  await until('its end', async () => {
    return (await isSame(`/hls/river/vod/${broadcast}/source.m3u8`)).body.includes('ENDLIST');
  });
  const args = ['-v', 'error', '-xerror', '-i', relay.http + master, '-f', 'null', '-'];
  const player = new Child('ffmpeg', args, { stdio: ['ignore', 'ignore', 'pipe'] });
  assert.equal((await player.ended).code, 0, player.err);
  const all = await segments(relay, master);
  assert.ok(all.length > 0);
  await until('hits only', async () => {
    const served = await node.metric('weir_edge_media_total');
    await Promise.all(all.map(({ path }) => bytesOf(relay, `${path}?${Math.random()}`)));
    return (await node.metric('weir_edge_media_total')) === served;
  });
});

test('an export is downloaded whole and in ranges', async () => {
  const { pathname } = new URL(await river.exported(broadcast), node.http);
  assert.ok((await isSame(pathname)).body.length > 20_000);
  await isSame(pathname, { range: 'bytes=1000-' }, 206);
});

test('the page has the address of the relay, and its files are compressed', async () => {
  const html = String(await bytesOf(relay, '/river'));
  assert.ok(html.includes(`${relay.http}/river`), html);
  const other = await new Promise((done, fail) => {
    get(`${relay.http}/river`, { headers: { host: 'other.test' } }, done).on('error', fail);
  });
  assert.match(await textOf(other), /"http:\/\/other\.test\/river"/);
  const script = await relay.get(/src="(\/assets\/[^"]+)"/.exec(html)[1]);
  assert.equal(script.headers.get('content-encoding'), 'gzip');
  assert.equal(await script.text(), String(await bytesOf(node, new URL(script.url).pathname)));
  for (const path of ['/internal/views', '/api/admin/users']) {
    const { status } = await seen(relay, path, { 'x-weir-secret': cluster.secret });
    assert.ok(status === 401 || status === 404, `${path}: ${status}`);
  }
});

test('a member of the staff logs in, uploads, and alone sees a suspended channel', async () => {
  const headers = { origin: relay.http };
  const write = (method, path, makeBody) =>
    until(`${method} ${path}`, async () => {
      const answer = await relay.fetch(path, { method, headers, body: makeBody() });
      assert.ok(answer.ok, await answer.text());
      return answer;
    });
  let name = 'sam'; // a try that has timed out may have taken its name
  const signedUp = await write('POST', '/api/signup', () =>
    JSON.stringify({ name: (name += 'x'), password: 'correct horse' }),
  );
  [headers.cookie] = signedUp.headers.get('set-cookie').split(';');
  await write('PUT', '/api/me/picture', () => picture(1, '640x640'));
  await isSame(`/api/users/${name}/picture`);
  await hasStatus('/api/me', 200, headers);
  await hasStatus('/api/me', 401);

  const [{ path }] = await segments(relay, `/hls/river/vod/${broadcast}.m3u8`);
  await cluster.admin('PUT', '/api/admin/channels/river/suspension', {});
  await hasStatus(path, 404);
  assert.notEqual((await seen(relay, path, headers)).status, 200);
  await cluster.admin('PUT', `/api/admin/users/${name}/role`, { role: 'staff' });
  await hasStatus(path, 200, headers);
  assert.notEqual((await seen(relay, path)).status, 200);
});
