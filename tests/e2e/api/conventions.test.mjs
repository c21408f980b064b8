// Every route of /api/openapi.json treats errors, pages, names and unknown fields alike.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { weir } from '../lib/cluster.mjs';
import { Scene } from '../limits/scene.mjs';
import { Site } from '../limits/site.mjs';
import { readRoutes } from '../limits/table.mjs';
import { Trial } from '../limits/trial.mjs';
import { validRequest } from '../limits/valid.mjs';
import { Description } from './description.mjs';

const JSON_TYPE = 'application/json';
const UNKNOWN = 'colour';
/** These need a site with Stripe, or have a body that is not theirs to define. */
const OF_OTHERS = /stripe|restore\/payments/;
/** These name unknown fields only there. */
const ONLY_IN_HEADER = /\/(playback|views|api\/export)$/;

const description = new Description(weir);
const routes = readRoutes({}).filter(
  (route) => route.path.startsWith('/api/') && description.operationOf(route),
);
const site = new Site();
const scene = new Scene(site);
let node;
let relay;

before(async () => {
  await site.start('test');
  await scene.get('channel');
  [node, , relay] = site.ways;
});
after(() => site.stop());

const isJson = ({ headers }) => headers['content-type'] === JSON_TYPE;

test('a client that asks for JSON gets every error as JSON with a code', async () => {
  const findings = [];
  const accept = `${JSON_TYPE}, text/plain, */*`;
  const { token } = await scene.admin('POST', `/users/${scene.name}/tokens`); // it changes nothing
  const query = { limit: 0, after: '?', order: '?', url: '?' };
  const secretless = await node.send({
    method: 'GET',
    path: '/api/admin/users',
    headers: { accept },
  });
  assert.equal(JSON.parse(secretless.text).error, 'unauthorized');
  for (const { name, right, method, path } of routes) {
    const headers = right === 'anyone' ? { accept } : { accept, authorization: `Bearer ${token}` };
    for (const NAME of [scene.name, 'nobody']) {
      for (const way of [node, relay]) {
        const answer = await way.send({ method, path, parts: { NAME }, query, headers });
        const hasCode = isJson(answer) && /^[a-z_]+$/.test(JSON.parse(answer.text).error ?? '');
        if (answer.status >= 400 && !hasCode) findings.push(`${name}, ${way.name}: ${answer.text}`);
      }
    }
  }
  assert.deepEqual(findings, []);
});

test("other clients get the released text, also from a relay's cache", async () => {
  const request = { method: 'GET', path: `/api/channels/${scene.name}/clips`, query: { limit: 0 } };
  const accepts = [JSON_TYPE, '*/*', 'Application/JSON;q=0.5', `${JSON_TYPE};q=0, */*;q=1`];
  for (const way of [node, relay]) {
    const answers = [];
    for (const accept of accepts) answers.push(await way.send({ ...request, headers: { accept } }));
    assert.deepEqual(answers.map(isJson), [true, false, true, false]);
    const failure = { error: 'malformed', message: answers[1].text.trim() };
    assert.deepEqual(JSON.parse(answers[0].text), failure);
    for (const { headers } of answers) assert.equal(headers.vary, 'Accept');
  }
});

test('every paged list takes a limit from 1 to 1000, and ends without a next', async () => {
  await scene.get('clip');
  await scene.get('banned');
  const paged = routes.filter(
    ({ method, members }) => method === 'GET' && members.some((m) => /^(after|limit)$/.test(m)),
  );
  assert.ok(paged.length > 20);
  for (const route of paged.filter(({ path }) => !OF_OTHERS.test(path))) {
    assert.ok(route.members.includes('limit'), route.name);
    const request = await validRequest(route, scene, node);
    const get = (more) => node.send({ ...request, query: { ...request.query, ...more } });
    const isLarger = route.path.endsWith('/invitations'); // it has always taken 5,000
    assert.equal((await get({ limit: 1001 })).status, isLarger ? 200 : 400, route.name);
    assert.equal((await get({ limit: 1 })).status, 200, route.name);
    const { status, text } = await get({ limit: 1000 });
    assert.equal(status, 200, `${route.name}: ${text}`);
    const isEndless = route.path.endsWith('/dates');
    assert.equal(Boolean(JSON.parse(text).next), isEndless, route.name);
  }
});

test('a live channel is live in any letter case', async () => {
  const streamer = new Scene(site);
  await streamer.get('cue');
  for (const way of [node, relay]) {
    const query = { channel: streamer.name.toUpperCase() };
    const { text } = await way.send({ method: 'GET', path: '/api/streams', query });
    assert.equal(JSON.parse(text).streams[0]?.channel, streamer.name);
  }
  await streamer.stream.stop();
});

async function capitalise(route, request, { things }) {
  const kinds = ['user', 'other', 'channel', 'otherChannel'];
  const names = await Promise.all(kinds.map((kind) => things.get(kind)));
  for (const values of [request.parts, request[route.place]]) {
    for (const [member, value] of Object.entries(values)) {
      if (names.includes(value) && member !== 'q') values[member] = value.toUpperCase();
    }
  }
}

/** Returns what is wrong. */
async function tryWithCapitalsAndUnknown(route) {
  const trial = new Trial(route, scene, 0);
  const isChange = route.method !== 'GET';
  if (!isChange) await trial.awaitSuccess();
  const request = await validRequest(route, trial.scene, node);
  await capitalise(route, request, trial.scene);
  if (isChange) request[route.place][UNKNOWN] = 1;
  let answer = await node.send(request);
  const isStrict = answer.status === 400 && answer.text.includes(UNKNOWN);
  if (isStrict) {
    delete request[route.place][UNKNOWN];
    answer = await node.send(request);
  }
  if (trial.scene !== scene) await trial.scene.stream?.stop();
  const { status, headers, text } = answer;
  if (!trial.isAccepted(status)) return [`${route.name}: ${status} ${text}`];
  if (status >= 400) return [];
  const expected = isChange && !isStrict ? UNKNOWN : undefined;
  const named = [headers['weir-ignored-fields']];
  if (isJson(answer) && text !== '' && !ONLY_IN_HEADER.test(route.path)) {
    named.push(JSON.parse(text).ignored_fields?.join());
  }
  const type = headers['content-type'];
  const mismatches = description.mismatches({ ...route, status, type, text });
  if (named.every((names) => names === expected)) return mismatches;
  return [`${route.name}: it names ${JSON.stringify(named)}`];
}

test('every route takes names in capitals, and a change names its unknown fields', async () => {
  const findings = [];
  const own = routes.filter(({ path }) => !OF_OTHERS.test(path));
  own.sort((a, b) => (b.method === 'GET') - (a.method === 'GET'));
  for (const route of own) findings.push(...(await tryWithCapitalsAndUnknown(route)));
  assert.deepEqual(findings, []);
});

test('the names of unknown fields are bounded, and stay text', async () => {
  const streamer = new Scene(site);
  const path = `/api/channels/${await streamer.get('channel')}`;
  const many = Array.from({ length: 40 }, (_, i) => [`${i}`.padStart(2, 'a') + 'é'.repeat(99), i]);
  const body = {
    'a\r\nSet-Cookie: "b"': 1,
    title: 'Rivers',
    ...Object.fromEntries(many.slice(0, 10)),
  };
  const query = Object.fromEntries(many.map((_, i) => [i === 0 ? 'category' : `p${i}`, 1]));
  const headers = await streamer.credentials();
  const answer = await relay.send({ method: 'POST', path, query, body, headers });
  const { title, ignored_fields: names } = JSON.parse(answer.text);
  assert.equal(title, 'Rivers');
  assert.deepEqual([names.length, names[0], names[11]], [16, 'a??Set-Cookie: "b"', 'category']);
  assert.equal(names[1], `a0${'é'.repeat(31)}`);
  assert.deepEqual(
    answer.headers['weir-ignored-fields'].split(', ').map(decodeURIComponent),
    names,
  );
  assert.match(answer.headers['access-control-expose-headers'], /Weir-Ignored-Fields/);
});

function assertWait({ headers }, leastS, mostS) {
  const seconds = Number(headers['retry-after']);
  assert.ok(seconds >= leastS && seconds <= mostS, `Retry-After: ${seconds}`);
  assert.equal(headers['access-control-allow-origin'], '*');
  assert.equal(headers['access-control-expose-headers'], '*');
}

test('a 429 tells pages of any origin when its limit ends', async () => {
  const streamer = new Scene(site);
  await streamer.get('user');
  const headers = await streamer.credentials();
  const request = { method: 'PUT', path: '/api/me/shown-name', headers };
  const began = Date.now();
  let answer;
  for (let i = 0; i <= 20; i++) {
    answer = await relay.send({ ...request, body: { shown_name: `Name ${i}` } });
  }
  assert.equal(answer.status, 429);
  assertWait(answer, 3599 - (Date.now() - began) / 1000, 3601);
  assertWait(answer, JSON.parse(answer.text).retry_ms / 1000, Infinity);
});

test('so does the 503 of a relay that has lost its cluster', async () => {
  await site.node.kill('SIGKILL');
  const answer = await relay.send({ method: 'GET', path: '/api/me' });
  assert.equal(answer.status, 503);
  assertWait(answer, 1, 1);
});
