// Each field of /api/openapi.json refuses what its schema excludes, and names the broken rule.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Scene } from '../limits/scene.mjs';
import { Site } from '../limits/site.mjs';
import { lookUp, needsOwnScene, validRequest } from '../limits/valid.mjs';
import { invalidValues, routesWithFields } from './values.mjs';

/** Other statuses that released versions give, by "METHOD PATH FIELD RULE". */
const EXCEPTIONS = [
  [/admin\/channels (name|owner) required/, 201], // an operator's own name is the default
  [/payouts minor required/, 409],
  [/earnings\/entries tier/, 200],
  [/oembed format/, 501],
  [/oidc\/return/, 303],
  [/personal.ics code/, 403],
  [/payments\/test order/, 404],
  [/admin\/users reuse/, 201], // only read for the name of a deleted user
  [/unsubscribe code/, 400],
  [/subscriptions\/NAME minor/, 200], // only read by Stripe
  [/ running type/, 200], // only read during a protected broadcast
];

async function loopOf(scene) {
  await scene.get('finished');
  return { loop: true, recordings: [await scene.get('broadcast')] };
}

/** Fields that make a handler read another one, or allow its whole range. */
const COMPANIONS = [
  [/ minutes$/, loopOf],
  [/reports ticket$/, async (scene) => ({ offset: 0, user: await scene.get('other') })],
];

const site = new Site();
before(() => site.start('test'));
after(() => site.stop());

function isRefusal({ status, headers, text }, error) {
  if (status !== 400) return false;
  if (headers['content-type'].startsWith('text/plain')) return text.startsWith(`${error.field}: `);
  const failure = JSON.parse(text);
  return isDeepStrictEqual(failure, { ...failure, ...error });
}

async function send(route, scene, name, value) {
  const request = await validRequest(route, scene, site.ways[0]);
  const companions = await lookUp(COMPANIONS, `${route.name} ${name}`)?.(scene);
  Object.assign(request[route.place], companions, { [name]: value });
  if (value === undefined) delete request[route.place][name];
  return site.ways[0].send(request);
}

test('each field refuses other types, and values beyond its limits', async (t) => {
  const shared = new Scene(site);
  const findings = [];
  let nSent = 0;
  for (const route of routesWithFields(await site.must('GET', '/api/openapi.json'))) {
    const scene = needsOwnScene(route) ? new Scene(site) : shared;
    for (const field of route.fields) {
      for (const [value, error] of invalidValues(field, route.place)) {
        const name = `${route.name} ${field.name} ${error.rule}`;
        const answer = await send(route, scene, field.name, value);
        const status = lookUp(EXCEPTIONS, name);
        nSent++;
        if (status ? answer.status === status : isRefusal(answer, { field: field.name, ...error }))
          continue;
        findings.push(`${name}: ${answer.status} ${answer.text.slice(0, 200)}`);
      }
    }
    if (scene !== shared) await scene.stream?.stop();
  }
  t.diagnostic(`${nSent} requests`);
  assert.deepEqual(findings, []);
  assert.ok(nSent > 500);
});
