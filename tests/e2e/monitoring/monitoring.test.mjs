// Metrics, the players' reports, and the alert rules and the dashboard in a real Prometheus.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, playerState } from '../lib/browser.mjs';
import { Cluster, freePorts, top, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { workerOf } from '../lib/media.mjs';
import { Member, PASSWORD } from '../lib/members.mjs';
import { counted, samplesOf, total } from '../lib/metrics.mjs';
import { Mailbox, Person } from '../lib/people.mjs';
import { dashboardRows, dashboardVariable, Prometheus, withVariables } from './prometheus.mjs';
import { publish } from '../lib/stream.mjs';
import { FakeStripe } from '../lib/stripe.mjs';
import { undisturbed } from '../lib/time/undisturbed.mjs';

const CASES = join(top, 'tests/e2e/monitoring/alert_cases.yml');
/** Their names are in use, and promtool would prefer seconds. */
const OTHER_UNITS = [
  'weir_broker_produce_us',
  'weir_cluster_clock_skew_ms',
  'weir_disk_full_hours',
  'weir_loop_pause_max_microseconds',
  'weir_start_time_ms',
  'weir_transcode_commit_us',
];

const folder = mkdtempSync(join(tmpdir(), 'weir-monitoring-'));
let cluster, stripe, mailbox, prometheus, browser, encoder, fresh, mara, vera;

const promtool = (args, input) =>
  spawnSync(process.env.PROMTOOL ?? 'promtool', args, { input, encoding: 'utf8' });

async function countersOf(node) {
  return (await samplesOf(node)).filter((s) => s.type !== 'gauge').map((s) => s.series);
}

before(async () => {
  const [mailPort, stripePort] = await freePorts(2);
  mailbox = await Mailbox.open(mailPort);
  stripe = new FakeStripe({ key: 'sk_live_weir', signing: 'whsec_weir', random: Math.random });
  await stripe.open(stripePort);
  writeFileSync(join(folder, 'key'), 'sk_live_weir');
  writeFileSync(join(folder, 'signing'), stripe.signing);
  const config = `accounts.signup = open
media.ladder = none
mail.server = smtp://127.0.0.1:${mailPort}
mail.from = weir@example.org
payments.provider = stripe
payments.prices = eur 499 999 2499
payments.url = ${stripe.url}
payments.key = ${join(folder, 'key')}
payments.signing = ${join(folder, 'signing')}`;
  cluster = await Cluster.start(config, undefined, 3, { https: true });
  fresh = await Promise.all(cluster.nodes.map(countersOf));
  [prometheus, browser] = await Promise.all([Prometheus.start(cluster), launch()]);
});

after(async () => {
  await Promise.all([browser?.close(), encoder?.stop(), prometheus?.stop()]);
  await cluster?.stop();
  await Promise.all([mailbox?.close(), stripe?.close()]);
  rmSync(folder, { recursive: true });
});

test('log-ins, mails, payments and notifications are counted once', async (t) => {
  mara = await Member.streamer(cluster, 'mara');
  vera = await Member.join(cluster, 'vera', { email: 'vera@example.org' });
  await vera.must('POST', '/api/verify', {
    code: await mailbox.code('vera@example.org', 'verify'),
  });
  await counted(cluster, 'weir_mails_total{result="sent"}');

  const guest = new Person(cluster);
  await guest.ask('POST', '/api/login', { name: 'vera', password: 'another one' });
  await guest.must('POST', '/api/login', { name: 'vera', password: PASSWORD });
  for (const result of ['succeeded', 'refused']) {
    const series = `weir_logins_total{method="password",result="${result}"}`;
    assert.equal(await total(cluster, series), 1);
  }

  const pay = async (what, order) => {
    const { location } = await vera.order('mara', what, order);
    return stripe.pay(stripe.sessions[location.split('/').at(-1)]);
  };
  await pay('subscribe', {});
  const tip = await pay('tip', { minor: 1000, currency: 'eur' });
  await stripe.deliver(cluster.nodes, 2);
  stripe.refund(tip);
  await stripe.deliver(cluster.nodes, 2);
  const webhooks = (result) => total(cluster, `weir_payments_webhooks_total{result="${result}"}`);
  for (const kind of ['subscription', 'tip', 'refund']) {
    const booked = await total(cluster, `weir_payments_booked_total{kind="${kind}"}`);
    // A node that gives up waiting for its record can't count it.
    const mayBeUncounted = booked === 0 && (await webhooks('failed')) > 0;
    assert.ok(booked === 1 || mayBeUncounted, `${kind}: ${booked}`);
  }
  const refused = await webhooks('refused');
  await guest.ask('POST', '/api/payments/stripe', { type: 'invoice.paid' });
  assert.equal(await webhooks('refused'), refused + 1);
  await counted(cluster, 'weir_payments_webhooks_total{result="succeeded"}');
  await counted(cluster, 'weir_payments_provider_requests_total{result="succeeded"}');

  await vera.must('PUT', '/api/me/notifications', { live_email: true });
  await vera.must('PUT', '/api/channels/mara/follow');
  const { stream_key: key } = await mara.must('POST', '/api/channels/mara/key');
  encoder = publish(`${cluster.nodes[0].rtmp}/${key}`, undefined, 'testsrc2=size=160x90:rate=15');
  await counted(cluster, 'weir_notifications_total{transport="mail",result="sent"}');
  await (await vera.chat(t, 'mara')).send('good evening');
});

test('both certificates have their end, and that of the nodes includes its authority', async () => {
  const endOf = (what) =>
    Date.parse(new X509Certificate(readFileSync(cluster.pem(what, 'n1'))).validTo) / 1000;
  const samples = await samplesOf(cluster.nodes[0]);
  const metric = (use) =>
    samples.find((s) => s.series === `weir_tls_certificate_end_seconds{use="${use}"}`).value;
  assert.equal(metric('nodes'), Math.min(endOf('cert'), endOf('ca')));
  assert.ok(metric('viewers') > Date.now() / 1000);
});

// --- Players ---

/** Of the owner's channel. A busy node may miss the second that it has for its part. */
function figures(owner, missing = 0) {
  return until(`the figures without ${missing} nodes`, async () => {
    const answer = await owner.must('GET', `/api/channels/${owner.name}/playback`);
    return answer.nodes_missing === missing && answer;
  });
}

async function plays(page, seconds = 1) {
  let last = await playerState(page);
  let played = 0;
  await until('playing', async () => {
    const now = await playerState(page);
    if (now.frames > last.frames) played += Math.min(0.2, Math.max(0, now.time - last.time));
    last = now;
    return played > seconds;
  });
}

/** Runs in the page, until it has stood still for a second. Returns the player's mode at that time,
 * and the seconds that it has played since its last jump or change of the mode. */
async function awaitStandstill() {
  const STEPS_MAX = 200; // far beyond the player's longest buffer
  const position = () => document.querySelector('video').currentTime;
  for (let still = 0, steps = 0; still < 10; steps++) {
    if (steps === STEPS_MAX) return undefined;
    const last = position();
    await new Promise((done) => setTimeout(done, 100));
    still = position() === last ? still + 1 : 0;
  }
  const { dataset, played } = document.querySelector('video');
  const last = played.length - 1;
  return { mode: dataset.mode, steadyS: last < 0 ? 0 : played.end(last) - played.start(last) };
}

/** Stops the stream's worker until the page stands still. undefined: the node has replaced the
 * worker before the player's buffer was empty. */
async function stall(page) {
  const { pid } = workerOf(cluster, 'mara');
  process.kill(pid, 'SIGSTOP');
  try {
    const standstill = await page.evaluate(awaitStandstill);
    assert.ok(standstill || workerOf(cluster, 'mara').pid !== pid, 'it plays without a worker');
    return standstill;
  } finally {
    try {
      process.kill(pid, 'SIGCONT');
    } catch (e) {
      assert.equal(e.code, 'ESRCH'); // its node has replaced it
    }
  }
}

/** Loads the page, and makes it stall in this mode. On a busy machine, the player may first change
 * its mode, lengthen its buffer, or jump ahead. The wait after a jump is no stall. */
function stallInMode(page, url, mode) {
  return undisturbed(async () => {
    await page.goto(url);
    await plays(page);
    const standstill = await stall(page);
    if (!standstill) return { disturbance: 'a new worker has begun before the buffer was empty' };
    if (standstill.mode !== mode) return { disturbance: `the player has left the mode ${mode}` };
    return { disturbance: standstill.steadyS < 0.5 && 'the player has jumped before the stall' };
  });
}

/** A hidden page reports at once. The headless browser never hides one by itself. */
function setHidden(page, hidden) {
  return page.evaluate((value) => {
    Object.defineProperty(document, 'hidden', { value, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'));
  }, hidden);
}

for (const [mode, node] of [
  ['instant', 1],
  ['hls', 2],
]) {
  test(`a stall in the mode ${mode} lowers the share; the report names no viewer`, async (t) => {
    const at = cluster.nodes[node];
    await until('the stream', () => liveReady(at, 'mara'));
    const page = await openAs(t, browser, at, vera, '/healthz');
    const requests = [];
    // The headers of a request that outlives its page may never be known.
    page.on('requestfinished', (r) => r.url().endsWith('/api/playback') && requests.push(r));
    await page.evaluate((on) => localStorage.setItem('weir.instant', on), mode === 'instant');
    const stalled = `weir_player_stalled_seconds_total{mode="${mode}"}`;
    const earlier = await total(cluster, stalled);
    const starts = await total(cluster, 'weir_player_start_seconds_count');
    await stallInMode(page, `${at.http}/mara`, mode);
    await plays(page, 0.3);
    await setHidden(page, true);
    await setHidden(page, false);
    await counted(cluster, stalled, earlier);
    await counted(cluster, 'weir_player_start_seconds_count', starts);
    const { stall_free: share } = await figures(mara);
    assert.ok(share !== null && share < 0.9999);

    await until('a complete request', () => requests.length > 0);
    const members = /^(channel|mode|viewing_ms|stalled_ms|stalls|errors|start_ms|qualities)$/;
    for (const request of requests) {
      const { cookie, authorization, referer } = await request.allHeaders();
      assert.deepEqual([cookie, authorization, referer].filter(Boolean), []);
      for (const name of Object.keys(request.postDataJSON())) assert.match(name, members);
    }
  });
}

test('streamers and operators see the sum of all nodes; others see nothing', async (t) => {
  const [n1] = cluster.nodes;
  const seconds = (what) => total(cluster, `weir_player_${what}_seconds_total`);
  await until('equal sums', async () => {
    const { viewing_ms: viewing, stalled_ms: stalled } = await figures(mara);
    const ms = [await seconds('viewing'), await seconds('stalled')].map((s) => Math.round(s * 1e3));
    assert.deepEqual([viewing, stalled], ms);
    return true;
  });
  assert.equal((await vera.ask('GET', '/api/channels/mara/playback')).status, 403);
  assert.equal((await mara.ask('GET', '/api/admin/playback')).status, 403);
  assert.equal((await n1.fetch('/internal/playback')).status, 401);
  await vera.must('POST', '/api/channels', {});
  assert.equal((await figures(vera)).stall_free, null);

  await cluster.admin('PUT', '/api/admin/users/vera/role', { role: 'operator' });
  await until('the role', async () => (await vera.askOf(n1, 'GET', '/api/me')).role === 'operator');
  for (const [person, path] of [
    [vera, '/-/admin/nodes'],
    [mara, '/-/go-live'],
  ]) {
    const page = await openAs(t, browser, n1, person, path);
    if (person === mara) await page.use('Statistics');
    await page
      .locator('#playback')
      .getByText(/^\d\d?\.\d{3}%$/)
      .waitFor();
    await page.getByText('Below the goal of 99.99%').waitFor();
    if (person === vera) await inspect(page, 'playback');
    await page.close();
  }
});

test('bad reports get a reason, and one address soon has to pause', async () => {
  const post = (report) =>
    cluster.nodes[0].fetch('/api/playback', { method: 'POST', body: JSON.stringify(report) });
  const bad = await post({ channel: 'vera', mode: 'hls', viewing_ms: 1e9 });
  assert.deepEqual([bad.status, (await bad.json()).error], [400, 'malformed']);
  assert.equal((await post({ channel: 'x'.repeat(600) })).status, 413);

  const ignored = () => total(cluster, 'weir_player_reports_total{result="ignored"}');
  const earlier = await ignored();
  const unknown = { channel: 'nobody', mode: 'recording' };
  for (const report of [unknown, { channel: 'vera', mode: 'hls' }]) {
    await until('an answer', async () => (await post(report)).ok, 300_000, 1000);
  }
  assert.equal(await ignored(), earlier + 2);

  const worst = { channel: 'vera', mode: 'recording', viewing_ms: 120_000, stalled_ms: 120_000 };
  await until('an answer', async () => (await post(worst)).ok, 300_000, 1000);
  const refused = await post(worst);
  assert.equal(refused.status, 429);
  assert.ok(Number(refused.headers.get('retry-after')) >= 30);
  assert.equal((await figures(vera)).stalled_ms, 120_000);
});

// --- Prometheus ---

test('a busy node has no counter that it lacked at its start', async () => {
  await publish(`${cluster.nodes[1].rtmp}/wrong`, 1).done;
  await counted(cluster, 'weir_auth_failures_total{port="rtmp"}');
  for (const [i, node] of cluster.nodes.entries()) {
    assert.deepEqual((await countersOf(node)).sort(), fresh[i].sort());
  }
});

test('promtool accepts the metrics, and each alert passes its cases', async () => {
  await cluster.admin('POST', '/api/admin/relays', { name: 'r1', public: 'http://127.0.0.1:9' });
  const page = await (await cluster.nodes[0].get('/metrics')).text();
  const findings = promtool(['check', 'metrics'], page).stderr.trim().split('\n');
  const isAboutUnit = (line) => OTHER_UNITS.includes(line.split(' ')[0]) && /unit/.test(line);
  assert.deepEqual(
    findings.filter((line) => !isAboutUnit(line)),
    [],
  );

  const { status, stdout, stderr } = promtool(['test', 'rules', CASES]);
  assert.equal(status, 0, stdout + stderr);
  const cases = readFileSync(CASES, 'utf8');
  const manual = readFileSync(join(top, 'docs/reference/runbook.md'), 'utf8');
  for (const { name } of await prometheus.alertRules()) {
    assert.ok(cases.includes(`alertname="${name}"`), `${name} has no case`);
    assert.ok(manual.includes(`\`${name}\``), `${name} has no remedy`);
  }
});

/** A busy node may miss a scrape, which hides its series until the next one. */
function firstSeries(query) {
  return until(`a series for ${query}`, async () => (await prometheus.query(query))[0]);
}

/** Each part must match, too: `or` would hide one that does not. Returns the first series. */
async function assertMatches(query) {
  for (const part of query.match(/\b(?:(?:weir|process)_\w+|up\b)(?:\{[^}]*\})?/g))
    await firstSeries(part);
  return firstSeries(query);
}

/** With `bool`, a comparison keeps the series for which it is false. */
const unfiltered = (query) => query.replace(/ (==|[<>]=?) /g, ' $1 bool ');

test('every query of the alerts and of the dashboard finds series', async () => {
  await cluster.cli('log', 'groups', 'archive', '--set', 'chat=begin');
  const rules = await prometheus.alertRules();
  assert.ok(rules.length > 0);
  // Both sides of an `unless` then have series, whose labels must match.
  for (const { query } of rules)
    await assertMatches(unfiltered(query).replace(/ unless /g, ' and '));

  const [, metric, label] = /^label_values\((\w+), (\w+)\)$/.exec(dashboardVariable('job').query);
  const job = (await firstSeries(metric)).metric[label];
  for (const panel of dashboardRows().flat()) {
    // No alert fires here. problems.test.mjs covers that panel.
    if (panel.title === 'Firing alerts') continue;
    for (const { expr, legendFormat = '' } of panel.targets) {
      const first = await assertMatches(unfiltered(withVariables(expr, job)));
      if (expr.includes('group_left (name)')) assert.match(first.metric.name, /^[nr]\d$/);
      for (const [, name] of legendFormat.matchAll(/\{\{(\w+)\}\}/g)) {
        assert.ok(name in first.metric, `${panel.title} has no label ${name}`);
      }
    }
  }
});

test('a killed node raises an alert, and the figures say that it is missing', async () => {
  await cluster.nodes[2].kill();
  const isRaised = async () => (await prometheus.query('ALERTS{alertname="WeirDown"}')).length > 0;
  await until('the alert', isRaised);
  await figures(mara, 1);
});
