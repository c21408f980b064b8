// What generated clients rely on in /api/openapi.json: ids, subjects, credentials and types.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { weir } from '../lib/cluster.mjs';

const GOLDEN = new URL('../../golden/api/operations.txt', import.meta.url);
const api = JSON.parse(execFileSync(weir, ['node', '--help-openapi'], { maxBuffer: 1 << 24 }));
const all = Object.entries(api.paths).flatMap(([path, methods]) =>
  Object.entries(methods).map(([method, operation]) => ({
    route: `${method.toUpperCase()} ${path}`,
    ...operation,
  })),
);
const named = (id) => all.find(({ operationId }) => operationId === id);
const routesThat = (isWrong) => all.filter(isWrong).map(({ route }) => route);
const schemesOf = ({ security }) => security.flatMap(Object.keys);
const headersOf = ({ parameters }) =>
  parameters.filter((parameter) => parameter.in === 'header').map(({ name }) => name);

test('each operation has a short id of its own, and one subject', () => {
  const subjects = api.tags.map(({ name }) => name);
  const lacking = routesThat(
    ({ operationId = '', tags }) =>
      !/^[a-z][A-Za-z]{2,29}$/.test(operationId) || !subjects.includes(tags[0]),
  );
  assert.deepEqual(lacking, [], 'add them to nodes/api/openapi/operations.c');
  assert.deepEqual(
    routesThat((operation) => named(operation.operationId) !== operation),
    [],
  );
});

test('ids never change', () => {
  const golden = readFileSync(GOLDEN, 'utf8').trim().split('\n');
  const present = all.map(({ operationId, route }) => `${operationId} ${route}`);
  const lost = golden.filter((line) => !present.includes(line));
  assert.deepEqual(lost, [], 'generated clients call these');
  const added = present.filter((line) => !golden.includes(line));
  assert.deepEqual(added, [], 'add these lines to tests/golden/api/operations.txt');
});

test('a token is never sent as the cluster secret, which stays usable', () => {
  const withScheme = all.filter((operation) => schemesOf(operation).includes('secret'));
  for (const { security } of withScheme) assert.deepEqual(security, [{ secret: [] }]);
  const withoutSecret = routesThat(
    (operation) =>
      operation['x-right'] !== 'anyone' &&
      !withScheme.includes(operation) &&
      !headersOf(operation).includes('X-Weir-Secret'),
  );
  assert.deepEqual(withoutSecret, []);
});

test('operations name their scopes, and where a token is optional', () => {
  const followers = [{ token: ['read'] }, { token: ['channel'] }, { session: [] }];
  assert.deepEqual(named('listFollowers').security, followers);
  assert.deepEqual(named('listFollowers')['x-scopes'], ['read', 'channel']);
  for (const id of ['listBroadcasts', 'createTicket', 'getLivePlaylist']) {
    assert.deepEqual(named(id).security, [{}, { token: [] }, { session: [] }], id);
  }
  for (const id of ['logIn', 'getTime', 'checkHealth']) assert.deepEqual(named(id).security, []);
  assert.equal(named('changePassword')['x-login'], true);
});

test('each body has a schema, and JSON is never united with a range or a text error', () => {
  const bodiesOf = ({ requestBody, responses }) =>
    [requestBody, ...Object.values(responses)].flatMap((one) => Object.values(one?.content ?? {}));
  assert.deepEqual(
    routesThat((operation) => bodiesOf(operation).some(({ schema }) => !schema)),
    [],
  );
  assert.deepEqual(
    routesThat(({ responses }) => responses[200]?.content['application/json'] && responses[206]),
    [],
  );
  assert.deepEqual(Object.keys(api.components.responses.Error.content), ['application/json']);
});

test('headers are described', () => {
  assert.ok(headersOf(named('createClip')).includes('Idempotency-Key'));
  assert.ok(!headersOf(named('logIn')).includes('Idempotency-Key'));
  assert.ok(named('createUpload').responses[201].headers.Location);
  assert.ok(api.components.responses.Error.headers['Retry-After']);
});
