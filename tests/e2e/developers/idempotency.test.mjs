// A change with an Idempotency-Key acts once on three nodes and a relay, also if one is killed.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import { SMALL, stored } from '../lib/recording.mjs';
import { Relay, UNCHECKED } from '../lib/relay.mjs';

const CHANNEL = '/api/channels/alice';
const COLLECTIONS = `${CHANNEL}/collections`;

const deliveries = []; // to the webhook's receiver, which responds when a test says so
const receiver = createServer((request, response) => deliveries.push(response));
let cluster, relay, alice, webhook;

/** Returns the token of the log-in, which has all scopes. */
async function signUp(name) {
  const [{ inner }] = cluster.nodes;
  const body = JSON.stringify({ name, password: 'correct horse' });
  const { headers } = await fetch(`${inner}/api/signup`, { method: 'POST', body });
  return /weir_session=([^;]+)/.exec(headers.get('set-cookie'))[1];
}

before(async () => {
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${receiver.address().port}`;
  const config = [SMALL, UNCHECKED, 'accounts.signup = open', `webhooks.hosts = ${host}`];
  cluster = await Cluster.start(config.join('\n'));
  relay = await Relay.start(cluster);
  alice = await signUp('alice');
  await cluster.create('/api/admin/channels', { name: 'alice', owner: 'alice' });
  const hook = await cluster.create(`${CHANNEL}/webhooks`, { url: `http://${host}/` });
  webhook = `${CHANNEL}/webhooks/${hook.id}`;
});

after(async () => {
  receiver.closeAllConnections();
  receiver.close();
  await cluster?.stop();
});

const change = (method, path, body, token = alice) => ({
  method,
  path,
  body,
  token,
  key: randomUUID(),
});

async function send(server, { method, path, body, token, key }, signal) {
  const response = await fetch(server.inner + path, {
    method,
    headers: { authorization: `Bearer ${token}`, ...(key && { 'idempotency-key': key }) },
    body: body && JSON.stringify(body),
    signal,
  });
  const { status, headers } = response;
  const text = await response.text();
  const json = headers.get('content-type') === 'application/json' ? JSON.parse(text) : {};
  return { status, headers, text, json, keyStatus: headers.get('idempotency-status') };
}

/** Repeats a request as the manual advises. */
function sendToEnd(server, request) {
  return until(`an outcome of ${request.path}`, async () => {
    const response = await send(server, request);
    const isFinal = ['stored', 'replayed', 'unknown'].includes(response.keyStatus);
    if (isFinal || (response.status < 500 && response.keyStatus !== 'running')) return response;
    throw new Error(response.text);
  });
}

const summaryOf = ({ status, json, keyStatus }) => [status, json.error, keyStatus];

async function tokenNames(server) {
  const { json } = await sendToEnd(server, { method: 'GET', path: '/api/me/tokens', token: alice });
  return json.tokens.map(({ name }) => name);
}

async function restart(node) {
  node.start();
  await cluster.ready();
  await cluster.settled();
}

test('parallel repeats at all nodes and a relay act once, and get one response', async () => {
  assert.equal((await relay.json('/api/site')).idempotency_keys, true);
  const request = change('POST', '/api/me/tokens', { name: 'parallel' });
  const servers = Array(5)
    .fill([...cluster.nodes, relay])
    .flat();
  const responses = await Promise.all(servers.map((server) => sendToEnd(server, request)));
  const firsts = responses.filter(({ keyStatus }) => keyStatus === 'stored');
  assert.equal(firsts.length, 1);
  for (const response of responses) {
    assert.deepEqual([response.status, response.text], [201, firsts[0].text]);
    const replayed = response.headers.get('idempotent-replayed');
    assert.equal(replayed, response === firsts[0] ? null : 'true');
    assert.equal(response.headers.get('access-control-expose-headers'), '*');
  }
  assert.equal((await tokenNames(relay)).filter((name) => name === 'parallel').length, 1);

  const texts = [firsts[0].json.token, request.key, 'parallel'];
  const samples = texts.map((text) => ({ path: text, bytes: Buffer.from(text) }));
  assert.deepEqual(stored(cluster.dir, samples), ['parallel']);
});

test('a key belongs to one user, one token and one request', async () => {
  const [n1, n2] = cluster.nodes;
  const request = change('POST', COLLECTIONS, { title: 'Talks', description: 'All' });
  const first = await sendToEnd(n1, request);
  const same = { key: `"${request.key}"`, body: { description: 'All', title: 'Talks' } };
  assert.equal((await send(n2, { ...request, ...same })).text, first.text);

  const { token } = await cluster.create('/api/admin/users/alice/tokens', { scopes: ['channel'] });
  for (const other of [{ body: { title: 'Other' } }, { path: `${COLLECTIONS}?a=1` }, { token }]) {
    const response = await send(n2, { ...request, ...other });
    assert.deepEqual(summaryOf(response), [422, 'key_reused', 'refused']);
  }
  for (const key of ['""', '"open', 'a'.repeat(256), 'é']) {
    assert.deepEqual(summaryOf(await send(n2, { ...request, key })), [400, 'malformed', 'refused']);
  }
  const ofBob = change('POST', '/api/me/tokens', {}, await signUp('bob'));
  assert.equal((await send(n2, { ...ofBob, key: request.key })).keyStatus, 'stored');
  assert.equal((await send(n2, change('POST', '/api/verify', { code: 'a' }))).keyStatus, 'ignored');
});

test('a pass repeats the request of its log-in from another origin', async () => {
  const [n1, n2] = cluster.nodes;
  const post = (path, body, headers) =>
    fetch(n1.inner + path, {
      method: 'POST',
      headers: { origin: n1.inner, ...headers },
      body: JSON.stringify(body),
    });
  const cookie = `weir_session=${await signUp('erin')}`;
  const { pass } = await (await post('/api/me/pass', {}, { cookie })).json();
  await cluster.create('/api/admin/channels', { name: 'erin', owner: 'erin' });
  const request = change('POST', '/api/channels/erin/collections', { title: 'Talks' }, pass);
  const first = await post(request.path, request.body, { cookie, 'idempotency-key': request.key });
  const repeat = await send(n2, request);
  assert.deepEqual([repeat.keyStatus, repeat.text], ['replayed', await first.text()]);
  assert.equal(repeat.headers.get('access-control-allow-origin'), '*');
});

test('an error that has stored nothing frees the key', async () => {
  const request = change('POST', COLLECTIONS, {});
  assert.deepEqual(summaryOf(await send(relay, request)), [400, 'malformed', 'free']);
  const corrected = await send(cluster.nodes[2], { ...request, body: { title: 'Corrected' } });
  assert.deepEqual(summaryOf(corrected), [201, undefined, 'stored']);
});

test('a repeated PUT or DELETE does not undo a later change', async () => {
  const [n1, n2] = cluster.nodes;
  await cluster.user('carol');
  const put = change('PUT', `${CHANNEL}/bans/carol`, {});
  const remove = change('DELETE', put.path);
  const isBanned = async () => {
    const bans = { method: 'GET', path: `${CHANNEL}/bans`, token: alice };
    return (await send(n1, bans)).text.includes('carol');
  };
  await sendToEnd(n1, put);
  await sendToEnd(n1, remove);
  assert.equal((await send(n2, put)).keyStatus, 'replayed');
  assert.equal(await isBanned(), false);
  await sendToEnd(n1, { ...put, key: randomUUID() });
  assert.equal((await send(n2, remove)).keyStatus, 'replayed');
  assert.equal(await isBanned(), true);
});

test('a request whose client has gone runs on, and its repeat gets the response', async () => {
  const [n1, n2] = cluster.nodes;
  const request = change('POST', `${webhook}/test`);
  const client = new AbortController();
  const lost = assert.rejects(send(n1, request, client.signal));
  await until('the delivery', () => deliveries.length === 1);
  client.abort();
  await lost;
  const early = await send(n2, request);
  assert.deepEqual(summaryOf(early), [409, 'in_progress', 'running']);
  assert.equal(early.headers.get('retry-after'), '1');
  deliveries.pop().end();
  assert.deepEqual(summaryOf(await sendToEnd(n2, request)), [200, undefined, 'replayed']);
  assert.equal(deliveries.length, 0);
});

test('after kill -9, responses survive, and no request acts twice', async (t) => {
  const [n1, n2] = cluster.nodes;
  const inTheMiddle = change('POST', `${webhook}/test`);
  const lost = assert.rejects(send(n1, inTheMiddle));
  await until('the delivery', () => deliveries.length === 1);

  const requests = Array.from({ length: 24 }, (_, i) =>
    change('POST', '/api/me/tokens', { name: `killed ${i}` }),
  );
  const firsts = [];
  for (const request of requests) {
    firsts.push(send(n1, request).catch(() => undefined));
    await (firsts.length === 1 ? firsts[0] : sleep(2));
  }
  await n1.kill();
  await lost;

  const repeats = await Promise.all(requests.map((request) => sendToEnd(n2, request)));
  const names = await tokenNames(n2);
  for (const [i, repeat] of repeats.entries()) {
    const first = await firsts[i];
    const n = names.filter((name) => name === requests[i].body.name).length;
    if (first?.keyStatus === 'stored') assert.equal(repeat.text, first.text);
    if (repeat.status !== 201) assert.equal(repeat.json.error, 'unknown_outcome');
    assert.ok(repeat.status === 201 ? n === 1 : n <= 1, `${n} tokens after ${repeat.text}`);
  }
  t.diagnostic(repeats.map(({ keyStatus }) => keyStatus).join(' '));
  const unknown = await sendToEnd(n2, inTheMiddle);
  assert.deepEqual(summaryOf(unknown), [409, 'unknown_outcome', 'unknown']);
  assert.equal(deliveries.splice(0).length, 1);
  await restart(n1);
});

test('a node that stops in the middle of a request stores its response', async () => {
  const [n1, n2] = cluster.nodes;
  const request = change('POST', `${webhook}/test`);
  const first = send(n1, request).catch(() => undefined);
  await until('the delivery', () => deliveries.length === 1);
  await n1.kill('SIGTERM');
  assert.equal(n1.process.exitCode, 0);
  await first;
  assert.equal((await sendToEnd(n2, request)).keyStatus, 'replayed');
  assert.equal(deliveries.splice(0).length, 1);
  await restart(n1);
});

test('deleting an account erases its keys', async () => {
  const [n1] = cluster.nodes;
  await sendToEnd(n1, change('POST', '/api/me/tokens', {}, await signUp('dora')));
  const hasKeys = async () => (await cluster.cli('views', 'dump', 'attempt_*')).includes('dora');
  assert.equal(await hasKeys(), true);
  await cluster.admin('DELETE', '/api/admin/users/dora', {});
  await until('the erasure', async () => !(await hasKeys()));
});
