// What a relay answers without the cluster is what a node would answer.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { bytesOf, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { picture } from '../lib/room.mjs';

const ORIGIN = 'https://club.example';
const PART = '/hls/river/00000000000000a1/source/part-1.0.m4s';
let cluster, node, relay, river;

before(async () => {
  cluster = await Cluster.start('limits.request_ms_per_address = 0', undefined, 1, {
    plain: 'it has one node',
    direct: true,
  });
  [node] = cluster.nodes;
  relay = await Relay.start(cluster);
  river = await studio(cluster, 'river');
});
after(() => cluster?.stop());

async function preflight(hop, method, path) {
  const headers = {
    origin: ORIGIN,
    'access-control-request-method': method,
    'access-control-request-headers': 'cmcd-request',
  };
  const answer = await hop.fetch(path, { method: 'OPTIONS', headers });
  await answer.arrayBuffer();
  const fields = [...answer.headers].filter(([name]) => /^(access-control-|allow$)/.test(name));
  const sets = fields.map(([name, value]) => [name, new Set(value.split(', '))]);
  return { status: answer.status, ...Object.fromEntries(sets) };
}

async function forwardedBy(run) {
  const before = await relay.metric('weir_relay_forwarded_total');
  await run();
  return (await relay.metric('weir_relay_forwarded_total')) - before;
}

test('preflights for video and for all of the API stay at the relay', async () => {
  const { paths } = await node.json('/api/openapi.json');
  const requests = [['GET', PART]];
  for (const [pattern, operations] of Object.entries(paths)) {
    if (!pattern.startsWith('/api/') || pattern.startsWith('/api/relay/')) continue;
    const path = pattern.replaceAll(/\{\w+\}/g, 'river');
    const methods = Object.keys(operations).filter((key) => key !== 'parameters');
    requests.push(...methods.map((method) => [method.toUpperCase(), path]));
  }
  assert.ok(requests.length > 200);
  const forwarded = [];
  for (const request of requests) {
    const expected = await preflight(node, ...request);
    const n = await forwardedBy(async () => {
      assert.deepEqual(await preflight(relay, ...request), expected, request.join(' '));
    });
    if (n > 0) forwarded.push(request.join(' '));
  }
  assert.deepEqual(forwarded, []);
});

test('a node answers the preflights that a relay does not know as open', async () => {
  for (const request of [
    ['PUT', PART],
    ['GET', '/river'],
    ['GET', '/api/of/a/later/version'],
    ['PATCH', '/api/streams'],
  ]) {
    const expected = await preflight(node, ...request);
    const compare = async () => assert.deepEqual(await preflight(relay, ...request), expected);
    assert.equal(await forwardedBy(compare), 1, request.join(' '));
  }
});

const asOwner = (...request) => river.owner.api(...request);
const asOperator = (method, path, body) =>
  node.fetch(path, { method, body, headers: { 'x-weir-secret': cluster.secret } });

// Relays keep these for five minutes, so only a purge changes them in time.
for (const [path, ask, changed = path] of [
  ['/api/users/river/picture', asOwner, '/api/me/picture'],
  ['/api/channels/river/emotes/wave', asOwner],
  ['/api/channels/river/artwork/banner', asOwner],
  ['/api/site/logo', asOperator, '/api/admin/site/logo'],
]) {
  const change = (method, body) =>
    until(`${method} ${changed}`, async () => (await ask(method, changed, body)).ok);
  const wholePurges = async () =>
    (await relay.metric('weir_relay_purges_total{scope="channel"}')) +
    (await relay.metric('weir_relay_purges_total{scope="all"}'));

  test(`${path} is replaced and removed at once, without a purge of video`, async () => {
    const purges = await wholePurges();
    let earlier;
    for (const size of ['112x112', '128x96']) {
      await change('PUT', picture(1, size));
      const stored = await bytesOf(node, path);
      assert.notDeepEqual(stored, earlier);
      await until('the new picture', async () => stored.equals(await bytesOf(relay, path)));
      earlier = stored;
    }
    await change('DELETE');
    await until('its end', async () => (await relay.fetch(path)).status === 404);
    assert.equal(await wholePurges(), purges);
  });
}

test('pages of other origins can read why a range or a condition has failed', async () => {
  const path = '/api/users/river/picture';
  assert.ok((await asOwner('PUT', '/api/me/picture', picture(1))).ok);
  await until('the picture', () => bytesOf(relay, path));
  for (const [status, field] of [
    [416, { range: 'bytes=9999999-' }],
    [412, { 'if-match': '"other"' }],
  ]) {
    for (const hop of [node, relay]) {
      const answer = await hop.fetch(path, { headers: { origin: ORIGIN, ...field } });
      assert.equal(answer.status, status);
      assert.equal(answer.headers.get('access-control-allow-origin'), '*', hop.name);
    }
  }
});

const SHARED = 'public, max-age=1, stale-while-revalidate=0';
const STATES = [
  '/api/streams?channel=river&',
  ...['', '/goal', '/schedule', '/broadcasts'].map((rest) => `/api/channels/river${rest}?`),
];
const LISTS = ['/api/streams?order=viewers&limit=24&', '/api/categories?'];

async function stateAt(hop, path, headers) {
  const answer = await hop.fetch(path, { headers });
  const body = await answer.json();
  delete body.now_ms;
  const [caching, origin] = ['cache-control', 'access-control-allow-origin'].map((name) =>
    answer.headers.get(name),
  );
  return { status: answer.status, caching, origin, body };
}

test('public state has a lifetime only on request, and only without credentials', async () => {
  for (const path of [...STATES, ...LISTS]) {
    const plain = await stateAt(node, path);
    assert.doesNotMatch(plain.caching, /public/, path);
    for (const hop of [node, relay]) {
      const expected = { status: 200, caching: SHARED, origin: '*', body: plain.body };
      assert.deepEqual(await stateAt(hop, `${path}shared=1`), expected, path);
    }
    for (const [query, headers] of [
      ['&ticket=a', {}],
      ['', { cookie: `weir_session=${river.owner.token}` }],
      ['', { 'x-weir-secret': cluster.secret }],
    ]) {
      const { caching } = await stateAt(node, `${path}shared=1${query}`, headers);
      assert.doesNotMatch(caching, /public/, path + query);
    }
  }
});

test('a relay shows changes of that state, and nothing of a protected channel', async () => {
  const title = async () => (await stateAt(relay, '/api/channels/river?shared=1')).body.title;
  await river.must('POST', '', { title: 'High water' });
  await until('the title', async () => (await title()) === 'High water');
  await river.must('PUT', '/audience', { audience: 'users' });
  for (const path of STATES) {
    await until(path, async () => (await stateAt(relay, `${path}shared=1`)).status === 403);
  }
});
