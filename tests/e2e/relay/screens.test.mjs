// No public screen keeps asking a node on a site with relays. The pages' node is no home.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch } from '../lib/browser.mjs';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { bytesOf, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { picture } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';
import { PageRecording } from './page_recording.mjs';

/** Four minutes of a page's time. */
const STEPS_S = [...Array(5).fill(3), ...Array(7).fill(32)];
const PICTURE = /\/(picture\b|emotes\/|artwork\/|thumb\.jpg)/;
const FACE = 'img[src*="/users/river/picture"]';
const CALM = 'img[src$="/calm.svg"]';
let cluster, node, relay, river, lake, broadcast, clip, streams, browser;

before(async () => {
  const configOf = (name) => (name === 'n1' ? 'node.home = no' : '');
  const config = 'media.ladder = none\nhomes.lost_ms = 1h\nlimits.request_ms_per_address = 0';
  const direct = 'front nodes have no public name';
  cluster = await Cluster.start(config, undefined, 1, { fronts: 1, configOf, direct });
  [node] = cluster.nodes;
  relay = await Relay.start(cluster);
  river = await studio(cluster, 'river');
  lake = await studio(cluster, 'lake');
  await lake.must('POST', '', { category: 'Boats' });
  const bay = await studio(cluster, 'bay');
  await bay.must('POST', '', { category: 'Birds' }); // the home page omits a single category
  streams = [lake, bay].map(({ key }) =>
    publish(`${node.rtmp}/${key}`, undefined, 'testsrc2=size=160x90:rate=15'),
  );
  for (const path of ['/emotes/wave', '/artwork/banner', '/artwork/offline']) {
    await river.must('PUT', path, picture(1));
  }
  await until(
    'a face',
    async () => (await river.owner.api('PUT', '/api/me/picture', picture(1))).ok,
  );
  ({ broadcast } = await river.record(12));
  ({ clip } = await river.must('POST', '/clips', { title: 'Rapids', broadcast }));
  const chat = await Chat.open(node.ws, { token: river.owner.token, room: 'river' });
  await chat.must('send', { text: ':wave:' });
  await chat.close();
  await until('a thumbnail', () => bytesOf(relay, '/hls/lake/thumb.jpg'));
  await until('steering', async () => (await node.json('/api/nodes')).relays);
  browser = await launch();
});
after(async () => {
  await browser?.close();
  for (const stream of streams ?? []) await stream.stop();
  await cluster?.stop();
});

/** The page's clock stands still from the start, so it waits for its relay on any machine. */
async function open(t, path, { user, prepare } = {}) {
  const context = await browser.newContext({ viewport: { width: 1440, height: 1400 } });
  t.after(() => context.close());
  if (user) {
    const { token } = await cluster.create(`/api/admin/users/${user.name}/tokens`, {
      scopes: ['session'],
    });
    const cookies = Object.entries({ weir_session: token, weir_user: user.name });
    await context.addCookies(cookies.map(([name, value]) => ({ name, value, url: node.http })));
  }
  const page = await context.newPage();
  const serverOf = ({ port }) => (Number(port) === relay.ports.http ? 'relay' : 'node');
  const recording = await PageRecording.start(page, 'river', serverOf);
  await prepare?.(page);
  await recording.pause();
  await page.goto(node.http + path);
  await until('steering', () => askedOf(recording, 'relay').includes('GET /readyz'));
  return recording;
}

function askedOf({ requests }, server) {
  return requests.filter(({ to }) => to === server).map(({ what }) => what);
}

function stepUntil(recording, what, isDone) {
  return until(what, async () => {
    await recording.step(1);
    return isDone();
  });
}

function untilShown(recording, selector) {
  const isLoaded = (images) => images.some((img) => img.naturalWidth > 0);
  return stepUntil(recording, selector, () =>
    recording.page.locator(selector).evaluateAll(isLoaded),
  );
}

/** What the page asks of the server more than twice, from now on. */
async function repeatedAt(recording, server) {
  recording.requests = [];
  for (const seconds of STEPS_S) await recording.step(seconds);
  const asked = askedOf(recording, server);
  return [...new Set(asked)].filter((one) => asked.filter((what) => what === one).length > 2);
}

// Each row has the screen, its address, its pictures, and requests that its relay must get.
for (const [screen, pathOf, pictures, expected] of [
  ['the home page', () => '/', ['.card .pic img', '.pool img'], [/streams\?order/, /categories/]],
  ['a category', () => '/category/Boats', ['.card .pic img'], [/category=Boats/]],
  ['a recording', () => `/river/vod/${broadcast}`, [FACE], [/broadcasts\/ID\?/, /ID\/chat\?/]],
  ['a clip', () => `/river/clip/${clip}`, [FACE], [/clips\/ID\?/]],
  ['an embedded stream', () => '/embed/lake', [], [/channel=lake&shared/]],
  ['an embedded offline channel', () => '/embed/river', [FACE], [/channel=NAME&shared/]],
  ['an embedded recording', () => `/embed/river/${broadcast}`, [FACE], [/broadcasts\/ID\?/]],
  ['an embedded clip', () => `/embed/river/clip-${clip}`, [FACE], [/clips\/ID\?/]],
  ['a waiting embed', () => `/embed/river/${broadcast}?autoplay=0`, [FACE], [/timeline\?/]],
  ['an offline channel', () => '/river', [FACE, '.banner', '.own img', '.emote'], [/NAME\?shared/]],
]) {
  test(`${screen} gets its pictures and refreshes from the relay`, async (t) => {
    const recording = await open(t, pathOf());
    for (const selector of pictures) await untilShown(recording, selector);
    for (const pattern of expected) {
      const isAsked = () => askedOf(recording, 'relay').some((what) => pattern.test(what));
      await stepUntil(recording, String(pattern), isAsked);
    }
    assert.deepEqual(
      askedOf(recording, 'node').filter((what) => PICTURE.test(what)),
      [],
    );
    assert.deepEqual(await repeatedAt(recording, 'node'), []);
  });
}

test('the start and the end of a broadcast send no open page to a node', async (t) => {
  const pond = await cluster.channel('pond');
  const recording = await open(t, '/pond');
  const hasAsked = (text) => () => askedOf(recording, 'relay').some((what) => what.includes(text));
  await stepUntil(recording, 'a refresh', hasAsked('channel=pond&shared'));
  await untilShown(recording, CALM);
  recording.requests = [];
  const live = publish(`${node.rtmp}/${pond.key}`, undefined, 'testsrc2=size=160x90:rate=15');
  t.after(() => live.stop());
  await stepUntil(recording, 'the timeline', hasAsked('/timeline'));
  await cluster.admin('POST', '/api/admin/channels/pond/end', {});
  await stepUntil(recording, 'the past broadcasts', hasAsked('/broadcasts?'));
  await untilShown(recording, `${CALM}[src*=":${relay.ports.http}/"]`);
  const ofBroadcasts = askedOf(recording, 'node').filter((what) => what.includes('/broadcasts'));
  assert.deepEqual(ofBroadcasts, []);
});

test('the relay keeps those refreshes, and forwards none', async () => {
  const past = `/api/channels/river/broadcasts/${broadcast}`;
  const forwarded = await relay.metric('weir_relay_forwarded_total');
  for (const path of [
    '/api/streams?order=viewers&category=Boats&limit=200&shared=1',
    '/api/categories?shared=1',
    `${past}?shared=1`,
    `${past}/chat?from_ms=0&to_ms=10000&history=30&shared=1`,
    `/api/channels/river/clips/${clip}?shared=1`,
    '/api/users/lake/picture?optional=1',
  ]) {
    assert.match((await relay.get(path)).headers.get('cache-control'), /max-age=1\b/, path);
  }
  assert.equal(await relay.metric('weir_relay_forwarded_total'), forwarded);
});

test('a node delivers the pictures that the relay fails to', async (t) => {
  const isBroken = (url) => Number(url.port) === relay.ports.http && PICTURE.test(url.pathname);
  const prepare = (page) => page.route(isBroken, (route) => route.abort());
  const recording = await open(t, '/river', { prepare });
  for (const selector of [FACE, '.banner', '.emote']) await untilShown(recording, selector);
});

test('a recording that becomes protected leaves the page and the relay', async (t) => {
  const recording = await open(t, `/river/vod/${broadcast}`);
  const players = () => recording.page.locator('video').count();
  await stepUntil(recording, 'the player', players);
  await river.must('PUT', `/audience/${broadcast}`, { audience: 'invited' });
  await stepUntil(recording, 'the refusal', async () => (await players()) === 0);
  for (const rest of [`broadcasts/${broadcast}`, `broadcasts/${broadcast}/chat`, `clips/${clip}`]) {
    await assertOnlyForOwner(`/api/channels/river/${rest}?shared=1`);
  }
});

async function assertOnlyForOwner(path) {
  await until(path, async () => (await relay.fetch(path)).status === 403);
  const headers = { authorization: `Bearer ${river.owner.token}` };
  const own = await relay.fetch(path, { headers });
  assert.deepEqual([own.status, own.headers.get('cache-control')], [200, 'private, no-store']);
  assert.equal((await relay.fetch(path)).status, 403, path);
}

test("a user's list with hidden recordings is not asked for at each refresh", async (t) => {
  const recording = await open(t, '/river', { user: lake.owner });
  await recording.page.getByRole('tab', { name: 'Videos' }).dispatchEvent('click');
  const isAsked = () => askedOf(recording, 'node').some((what) => what.endsWith('personal=1'));
  await stepUntil(recording, 'the personal list', isAsked);
  const repeated = await repeatedAt(recording, 'node');
  assert.deepEqual(
    repeated.filter((what) => what.includes('/api/channels/')),
    [],
  );
});

test('a private site shares no list, and shows its pictures to a user', async (t) => {
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  await assertOnlyForOwner('/api/streams?limit=24&shared=1');
  await assertOnlyForOwner('/api/categories?shared=1');
  const recording = await open(t, '/', { user: river.owner });
  for (const selector of [FACE, '.card .pic img']) await untilShown(recording, selector);
  const repeated = await repeatedAt(recording, 'relay');
  assert.deepEqual(
    repeated.filter((what) => !/steer|time/.test(what)),
    [],
  );
});
