// A site of the previous release runs this build, and its new features wait for the finalization.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { Member, OPEN_SITE } from '../lib/members.mjs';
import { releasedProgram, upgradeReaches } from '../lib/released.mjs';

const CHANNEL = '/api/channels/mara';
const REQUESTS = [
  ['POST', '/api/login/code', {}],
  ['PUT', `${CHANNEL}/settings`, { chat_off: true }],
  ['PUT', `${CHANNEL}/settings`, { alert_follow_text: 'Hello {name}' }],
  ['POST', '/api/me/tokens', { name: 'bot', scopes: ['read'] }],
  ['DELETE', '/api/me/positions'],
  ['GET', `${CHANNEL}/stage`],
  ['PATCH', `${CHANNEL}/stage`, { open: true }],
  ['POST', `${CHANNEL}/stage/links`, {}],
];
/** Each with the button that opens its form. */
const FORMS = [
  ['/-/go-live/mara/alerts'],
  ['/-/go-live/mara/chat'],
  ['/-/go-live/mara/settings'],
  ['/-/go-live/mara/schedule', 'Add an event'],
  ['/-/account/tokens', 'New token'],
  ['/-/account/history'],
  ['/-/link'],
];

let cluster, node, browser, mara, deadlineMs;

async function restart(lines) {
  await node.kill('SIGTERM');
  node.program = weir;
  cluster.rewrite(node, `${OPEN_SITE}\n${lines}`);
  node.start();
  await cluster.ready();
  deadlineMs = (await upgradeReaches(cluster, 'pending')).finalize_ms;
}

before(async () => {
  const prepare = (one) => void (one.program = releasedProgram());
  cluster = await Cluster.start(OPEN_SITE, undefined, 1, { prepare });
  [node] = cluster.nodes;
  mara = await Member.streamer(cluster, 'mara');
  await restart('');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function send([method, path, body]) {
  const headers = { Authorization: `Bearer ${mara.token}` };
  const response = await fetch(node.http + path, { method, headers, body: JSON.stringify(body) });
  return { status: response.status, ...(await response.json()) };
}

const site = () => send(['GET', '/api/site']);
const open = (t, path, options) => openAs(t, browser, node, mara, path, options);
const noteOn = (page) => page.getByRole('status').filter({ hasText: 'Not available until' });

function requestsOf(page, path) {
  const seen = [];
  page.on('request', (request) => new URL(request.url()).pathname === path && seen.push(request));
  return seen;
}

async function hasGauges(isOpen, seconds) {
  const text = await (await node.get('/metrics')).text();
  return (
    text.includes(`\nweir_upgrade_open ${isOpen}\n`) &&
    text.includes(`\nweir_upgrade_finalize_timestamp_seconds ${seconds}\n`)
  );
}

test('a refusal has the cause and the time, beside its released status and code', async () => {
  assert.ok(deadlineMs > Date.now());
  for (const request of REQUESTS) {
    const { status, error, cause, finalize_ms, message } = await send(request);
    assert.deepEqual(
      [status, error, cause, finalize_ms],
      [503, 'unavailable', 'not_finalized', deadlineMs],
      request[1],
    );
    assert.match(message, /once the upgrade is finalized with `weir cluster finalize`$/);
  }
  assert.deepEqual((await site()).waiting, { versions: ['0.6'], finalize_ms: deadlineMs });
  await until('the gauges', () => hasGauges(1, Math.floor(deadlineMs / 1000)));
});

test('the commands of both versions fail for good, and this one names the time', async () => {
  const words = ['channel', 'set', 'mara', 'chat_off', 'on', '--config', node.config];
  const run = (program) => promisify(execFile)(program, words);
  await assert.rejects(run(weir), { code: 1, stderr: /automatically at \d{4}-.* UTC/ });
  await assert.rejects(run(releasedProgram()), { code: 1, stderr: /once the upgrade is final/ });
});

test('each form names the time before anything is sent', async (t) => {
  const page = await open(t, '/');
  const year = String(new Date(deadlineMs).getFullYear());
  for (const [path, button] of FORMS) {
    await page.goto(node.http + path);
    if (button) await page.use(button);
    await noteOn(page).filter({ hasText: year }).waitFor();
    assert.equal(await noteOn(page).count(), 1, path);
  }
  await page.goto(node.http + FORMS[0][0]);
  await noteOn(page).waitFor();
  await inspect(page, 'waiting-alerts');
});

test('the forms of 0.5 have a note only while that version waits too', async (t) => {
  const page = await open(t, '/');
  const waiting = { versions: ['0.5', '0.6'], finalize_ms: deadlineMs };
  const json = { ...(await site()), waiting };
  await page.goto(`${node.http}/-/go-live/mara/look`);
  await page.locator('[name=shown_name]').waitFor();
  assert.equal(await noteOn(page).count(), 0);
  await page.route('**/api/site', (route) => route.fulfill({ json }));
  for (const [path, count] of [
    ['/-/go-live/mara/look', 2],
    ['/-/go-live/mara/alerts', 2],
    ['/-/go-live/mara/collections', 1],
    ['/-/go-live/mara/schedule', 1],
    ['/-/account/groups', 1],
  ]) {
    await page.goto(node.http + path);
    await until(`the notes of ${path}`, async () => (await noteOn(page).count()) === count);
  }
});

test('a form that is sent anyway is sent once, and says why in its language', async (t) => {
  const page = await open(t, '/-/go-live/mara/chat', { locale: 'de' });
  await page.getByRole('status').filter({ hasText: 'Erst ab' }).waitFor();
  const sent = requestsOf(page, `${CHANNEL}/settings`);
  await page.locator('label:has([name=chat_off])').click();
  await page.use('Speichern');
  await page.getByRole('alert').filter({ hasText: 'Erst ab' }).waitFor();
  assert.equal(sent.length, 1);
});

test('a page asks nothing until the stated time, and its note goes away then', async (t) => {
  const page = await open(t, '/');
  await page.clock.install();
  const asked = requestsOf(page, '/api/site');
  await page.goto(`${node.http}/-/link`);
  await noteOn(page).waitFor();
  const count = asked.length;
  const finalized = { ...(await site()), waiting: undefined, idempotency_keys: true };
  await page.route('**/api/site', (route) => route.fulfill({ json: finalized }));
  await page.clock.fastForward('23:00:00');
  assert.equal(await noteOn(page).count(), 1);
  assert.equal(asked.length, count);
  await page.clock.fastForward('01:01:00');
  await noteOn(page).waitFor({ state: 'detached' });
});

test('a page that reaches a node of 0.5 says that the time is unknown', async (t) => {
  const page = await open(t, '/');
  await page.route('**/api/site', (route) =>
    route.fulfill({ json: { signup: 'open', mail: false } }),
  );
  await page.goto(`${node.http}/-/link`);
  await noteOn(page).filter({ hasText: 'operator has finished' }).waitFor();
});

test('without a time, the note names the operator, and ends with the finalization', async (t) => {
  await restart('cluster.finalize_after_ms = 0');
  const { cause, finalize_ms } = await send(REQUESTS[0]);
  assert.deepEqual([cause, finalize_ms], ['not_finalized', null]);
  await until('the gauges', () => hasGauges(1, 0));
  const page = await open(t, FORMS[0][0]);
  await noteOn(page).filter({ hasText: 'operator has finished' }).waitFor();

  await cluster.cli('cluster', 'finalize');
  await upgradeReaches(cluster, 'finalized');
  await until('the end of the note', async () => {
    await page.keyboard.press('Shift');
    return (await noteOn(page).count()) === 0;
  });
  assert.equal((await site()).waiting, undefined);
  await until('the gauges', () => hasGauges(0, 0));
  for (const request of REQUESTS) {
    await until(request[1], async () => (await send(request)).status < 300);
  }
});
