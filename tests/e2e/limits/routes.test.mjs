// Sends every route each header, path part, query value and member at its limit, and one above.
// WEIR_ROUTES is a pattern that selects routes, such as "^PUT .*schedule".
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { headerValue } from './probes.mjs';
import { Scene } from './scene.mjs';
import { Site } from './site.mjs';
import { readRoutes } from './table.mjs';
import { Trial } from './trial.mjs';

const SELECTED = new RegExp(process.env.WEIR_ROUTES ?? '');
const LANES = 8;
const IN_TURN = [
  /picture|logo|site\/cover|emotes|artwork|alerts\/(images|sounds)|thumbnail|captions\/LANGUAGE/,
  /admin\/webhooks/,
  /reports/,
  /uploads|imports/,
];
const site = new Site();
let scene;
let routes;

before(async () => {
  await site.start('test');
  scene = new Scene(site);
  const things = ['category', 'shownName', 'event', 'banned', 'grant', 'clip', 'export', 'live'];
  for (const thing of things) await scene.get(thing);
  routes = readRoutes({
    'SETTING?': (await scene.inChannel('GET', '/settings')).fields,
    'SITE_SETTING?': (await scene.admin('GET', '/site/settings')).fields,
  }).filter(({ name }) => SELECTED.test(name));
  assert.ok(routes.length > 0, 'WEIR_ROUTES selects no route');
});
after(() => site.stop());

const needsStripe = ({ path }) => /stripe|restore\/payments/.test(path);

/** Most of a trial is waiting. Those that share a thing, or replace one, run in turn. */
async function inLanes(trials, run) {
  const groupOf = ({ route }) => IN_TURN.findIndex((pattern) => pattern.test(route.path));
  const others = trials.filter((trial) => groupOf(trial) < 0);
  const queues = IN_TURN.map((_, i) => trials.filter((trial) => groupOf(trial) === i));
  const work = async (queue) => {
    while (queue.length > 0) await run(queue.shift());
  };
  await Promise.all([...queues, ...Array(LANES).fill(others)].map(work));
}

async function tryAll(t, selected, shared, run = (trial) => trial.run()) {
  const { node, relay } = shared.site;
  const trials = selected.map((route, i) => new Trial(route, shared, i));
  await inLanes(trials, async (trial) => {
    const { name } = trial.route;
    await run(trial).catch((error) => trial.findings.push(`${name}: ${error.message}`));
    assert.ok(!node.ended && !relay.ended, `a process has ended: ${trial.findings[0] ?? name}`);
  });
  await Promise.all(trials.flatMap((trial) => trial.delayed));
  const findings = trials.flatMap((trial) => trial.findings.slice(0, 3));
  assert.equal(findings.length, 0, findings.join('\n'));
  assert.ok(await node.healthy());
  t.diagnostic(`${trials.length} routes, ${trials.reduce((n, { nSent }) => n + nSent, 0)} probes`);
}

test('routes that read', (t) => {
  const reading = routes.filter((route) => route.method === 'GET' && !needsStripe(route));
  return tryAll(t, reading, scene);
});

test('answers that repeat the host have all of it, at each length', (t) => {
  const repeats =
    /^GET \/(NAME(\/clip.*|\/feed.*)?|api\/(site|oidc\/login|.*(stream-settings|multitrack)))$/;
  const selected = routes.filter(({ name }) => repeats.test(name));
  return tryAll(t, selected, scene, async (trial) => {
    for (let size = 50; size <= 300; size++) {
      const change = ({ headers }) => Object.assign(headers, { host: headerValue('host', size) });
      const probe = { name: `host of ${size} bytes`, expected: 'handled', change };
      await trial.attempt(probe, site.ways[(trial.number + size) % site.ways.length]);
    }
  });
});

test('routes that change', (t) => {
  const changing = routes.filter((route) => route.method !== 'GET' && !needsStripe(route));
  return tryAll(t, changing, scene);
});

test('routes of Stripe', async (t) => {
  const other = new Site();
  t.after(() => other.stop());
  await other.start('stripe');
  await tryAll(t, routes.filter(needsStripe), new Scene(other));
});
