// /api/openapi.json is valid, and describes the answer to a valid request for each operation.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { Validator } from '@seriousme/openapi-schema-validator';
import { weir } from '../lib/cluster.mjs';
import { Scene } from '../limits/scene.mjs';
import { Site } from '../limits/site.mjs';
import { readRoutes } from '../limits/table.mjs';
import { Trial } from '../limits/trial.mjs';
import { validRequest } from '../limits/valid.mjs';
import { targetOf } from '../limits/wire.mjs';
import { Description } from './description.mjs';

// They fill the lists.
const THINGS = `category shownName banned grant payment clip export live reminder target webhook
  device report emote artwork alertImage alertSound`.split(/\s+/);
const description = new Description(weir);
const [site, stripeSite] = [new Site(), new Site()];

before(async () => {
  await site.start('test');
  await stripeSite.start('stripe');
});
after(() => Promise.all([site.stop(), stripeSite.stop()]));

async function answerOf(route, sharedScene) {
  const trial = new Trial(route, sharedScene, 0);
  const [way] = trial.site.ways;
  if (route.method === 'GET') await trial.awaitSuccess();
  const request = await validRequest(route, trial.scene, way);
  const { status, headers, text } = await way.send(request);
  assert.ok(trial.isAccepted(status), `${route.name}: ${status} ${text}`);
  if (trial.scene !== sharedScene) await trial.scene.stream?.stop();
  const type = headers['content-type'];
  return { method: route.method, path: targetOf(request), status, type, text };
}

test('a node serves what the command prints, and that is valid OpenAPI', async () => {
  const { text } = await site.ways[0].send({ method: 'GET', path: '/api/openapi.json' });
  const served = JSON.parse(text);
  assert.deepEqual(served, JSON.parse(description.text));
  assert.deepEqual(await new Validator().validate(served), { valid: true });
  for (const [name, schema] of Object.entries(served.components.schemas)) {
    assert.ok(description.ajv.validateSchema(schema), name);
  }
});

test('the comparison finds each kind of mismatch', () => {
  const request = { method: 'GET', path: '/api/time?a=b' };
  const good = { ...request, status: 200, type: 'application/json', text: '{"now_ms":1}' };
  assert.deepEqual(description.mismatches(good), []);
  const texts = ['{}', '{"now_ms":null}', '{"now_ms":1,"more":1}'].map((text) => ({ text }));
  for (const change of [...texts, { status: 201 }, { status: 404 }, { type: 'text/plain' }]) {
    assert.notDeepEqual(description.mismatches({ ...good, ...change }), [], JSON.stringify(change));
  }
});

test('a member of a request has the type that its handler reads', () => {
  const types = { flag: 'boolean', number: 'integer', texts: 'array' };
  const call = /api_(flag|number|texts)\(req, "(\w+)"/g;
  const cwd = new URL('../../../nodes/api', import.meta.url);
  const calls = String(execFileSync('grep', ['-rhE', call.source, '.'], { cwd })).matchAll(call);
  const read = new Map([...calls].map(([, kind, name]) => [name, types[kind]]));
  for (const [path, methods] of Object.entries(JSON.parse(description.text).paths)) {
    if (path.endsWith('/settings')) continue; // their rows have the types
    for (const { requestBody } of Object.values(methods)) {
      const members = requestBody?.content['application/json']?.schema.properties ?? {};
      for (const [name, { type }] of Object.entries(members)) {
        assert.equal(type, read.get(name) ?? type, `${path}: ${name}`);
      }
    }
  }
});

test('each operation answers as described', async (t) => {
  const [scene, stripeScene] = [new Scene(site), new Scene(stripeSite)];
  for (const thing of THINGS) await scene.get(thing);
  const routes = readRoutes({}).filter((route) => description.operationOf(route));
  routes.sort((a, b) => (b.method === 'GET') - (a.method === 'GET'));
  const answers = [];
  for (const route of routes) {
    const needsStripe = /stripe|restore\/payments/.test(route.path);
    answers.push(await answerOf(route, needsStripe ? stripeScene : scene));
  }
  const mismatches = answers.flatMap((answer) => description.mismatches(answer));
  assert.deepEqual([...new Set(mismatches)], []);
  const reached = new Set(answers.map((answer) => description.operationOf(answer)));
  const missed = description.operations.filter((operation) => !reached.has(operation));
  assert.deepEqual(missed, []);
  const refused = answers.filter(({ status }) => status >= 400);
  t.diagnostic(`${reached.size} operations, of which this site refuses ${refused.length}`);
});
