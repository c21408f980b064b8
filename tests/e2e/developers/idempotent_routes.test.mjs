// Each change that needs a right replays its first response, over every way into the site.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { Scene } from '../limits/scene.mjs';
import { Site } from '../limits/site.mjs';
import { readRoutes } from '../limits/table.mjs';
import { lookUp, needsSecret, REFUSALS, validRequest } from '../limits/valid.mjs';

/** Their repeats fail the check of the token or the role. */
const ENDS_ITS_RIGHT = /^(POST \/api\/(logout|me\/password)|DELETE \/api\/me)$/;

const site = new Site();
before(() => site.start('test'));
after(() => site.stop());

const essenceOf = ({ status, headers, text }) => [status, headers.location, text];

async function checkRoute(route, way) {
  const scene = new Scene(site);
  const request = await validRequest(route, scene, way);
  request.headers['idempotency-key'] = randomUUID();
  const first = await way.send(request);
  const repeat = await way.send(request);
  await scene.stream?.stop();
  const statuses = [first, repeat].map(({ headers }) => headers['idempotency-status']);
  if (route.name === 'PATCH /api/channels/NAME/uploads/ID') {
    assert.equal(statuses[0], 'ignored');
  } else if (first.status === lookUp(REFUSALS, route.name)) {
    assert.deepEqual(statuses, ['free', 'free']);
  } else if (ENDS_ITS_RIGHT.test(route.name)) {
    assert.ok(first.status < 400 && repeat.status >= 400, `${first.text} ${repeat.text}`);
  } else {
    assert.ok(first.status < 400, first.text);
    assert.deepEqual(essenceOf(repeat), essenceOf(first));
    assert.deepEqual(statuses, ['stored', 'replayed']);
  }
}

test('each change replays its status, body and Location', async (t) => {
  const routes = readRoutes({}).filter(
    ({ method, right }) => method !== 'GET' && !['anyone', 'relay'].includes(right),
  );
  const findings = [];
  for (const [i, route] of routes.entries()) {
    const ways = site.ways.filter((way) => !way.redirects && !(way.isRelay && needsSecret(route)));
    await checkRoute(route, ways[i % ways.length]).catch((error) =>
      findings.push(`${route.name}: ${error.message}`),
    );
  }
  t.diagnostic(`${routes.length} routes`);
  assert.deepEqual(findings, []);
  assert.ok(routes.length > 100);
});
