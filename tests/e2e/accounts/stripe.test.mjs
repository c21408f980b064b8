// What Stripe does beside the plain purchase: declined cards, late invoices, failed refunds, tax,
// test mode and shared accounts. And the subscriptions of deleted and suspended users and channels.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { restartAll } from '../lib/homes.mjs';
import { Member, PASSWORD } from '../lib/members.mjs';
import { CURRENT, FakeStripe, OLD } from '../lib/stripe.mjs';
import { typeProblems } from './stripe_types.mjs';

const folder = mkdtempSync(join(tmpdir(), 'weir-stripe-'));
let stripe, trial, cluster, other;

async function openStripe(key) {
  let turn = 0;
  const random = () => (turn++ * 0.618) % 1;
  const account = new FakeStripe({ key, signing: `whsec_${key}`, random, managed: true });
  await account.open((await freePorts(1))[0]);
  writeFileSync(join(folder, key), key);
  writeFileSync(join(folder, account.signing), account.signing);
  account.config = `accounts.signup = open
limits.request_ms_per_address = 0
payments.provider = stripe
payments.prices = eur 499 999 2499, sek 4900 9900 24900, isk 70000 140000 350000
payments.url = ${account.url}
payments.key = ${join(folder, key)}
payments.signing = ${join(folder, account.signing)}`;
  return account;
}

before(async () => {
  stripe = await openStripe('sk_live_weir');
  trial = await openStripe('sk_test_weir');
  cluster = await Cluster.start(stripe.config);
  await Member.streamer(cluster, 'mara');
});
after(async () => {
  await Promise.all([cluster?.stop(), other?.stop()]);
  await Promise.all([stripe?.close(), trial?.close()]);
  rmSync(folder, { recursive: true });
});

/** To the first node, which has then folded everything. */
async function deliver(account = stripe, { nodes } = cluster) {
  await account.deliver(nodes.slice(0, 1), 2);
}

async function begin(member, channel, order = {}, account = stripe) {
  const what = order.minor ? 'tip' : 'subscribe';
  const { location, message } = await member.order(channel, what, order);
  assert.ok(location, message);
  return account.sessions[location.split('/').at(-1)];
}

/** Returns Stripe's subscription, once every node knows it. */
async function subscribe(member, channel, order = {}, account = stripe) {
  const sub = account.pay(await begin(member, channel, order, account));
  await deliver(account, member.cluster);
  for (const node of member.cluster.nodes) {
    await until('the subscription', () => ownSub(member, channel, node));
  }
  return sub;
}

async function ownSub(member, channel = 'mara', node = member.cluster.nodes[0]) {
  const { subscriptions } = await member.askOf(node, 'GET', '/api/me/subscriptions');
  return subscriptions.find((s) => s.channel === channel && s.expires_ms > Date.now());
}

const change = (member, body) =>
  member.askOf(member.cluster.nodes[0], 'PUT', '/api/me/subscriptions/mara', body);

async function balances(site = cluster) {
  return (await site.admin('GET', '/api/admin/ledger/balances')).other_currencies.eur ?? {};
}

/** Returns a function that gives the change of these accounts since now. */
async function watch(...accounts) {
  const first = await balances();
  return async () => {
    await deliver();
    const now = await balances();
    return accounts.map((account) => (now[account] ?? 0) - (first[account] ?? 0));
  };
}

test('a higher tier needs its payment, and an old invoice undoes nothing', async () => {
  const vera = await Member.join(cluster, 'vera');
  const sub = await subscribe(vera, 'mara');
  sub.own.declines = true;
  assert.equal((await change(vera, { tier: 3 })).error, 'declined');
  await deliver();
  assert.equal((await ownSub(vera)).tier, 1);

  sub.own.declines = false;
  const month = stripe.nextMonth(sub);
  assert.equal((await change(vera, { tier: 3 })).status, 200);
  assert.equal((await change(vera, { renews: false })).status, 200);
  await deliver();
  stripe.fail(month);
  await deliver();
  assert.equal((await change(vera, { tier: 2 })).error, 'unpaid');
  stripe.settle(month);
  await deliver();
  const { tier, renews, months_total: months } = await ownSub(vera);
  assert.deepEqual([tier, renews, months], [3, false, 2]);
  assert.equal(sub.items.data[0].price.unit_amount, 2499);
});

test('a change of tier does not bring a refunded month back', async () => {
  const rita = await Member.join(cluster, 'rita');
  stripe.refund(stripe.chargeOf(await subscribe(rita, 'mara', { tier: 3 })));
  await deliver();
  await until('the end', async () => !(await ownSub(rita)));
  assert.equal((await change(rita, { tier: 2 })).error, 'unpaid');
});

test('a first payment that fails gives a former subscriber nothing', async () => {
  const finn = await Member.join(cluster, 'finn');
  stripe.end((await subscribe(finn, 'mara')).id);
  await deliver();
  for (const node of cluster.nodes) {
    await until('the end', async () => !(await ownSub(finn, 'mara', node)));
  }
  const sub = stripe.subscribe(await begin(finn, 'mara', { tier: 3 }));
  const invoice = stripe.nextMonth(sub, 'subscription_create');
  for (const version of [OLD, CURRENT]) {
    stripe.report('invoice.payment_failed', invoice, version);
    stripe.report('customer.subscription.updated', sub, version);
  }
  await deliver();
  assert.equal(await ownSub(finn), undefined);
});

test('an end that was set in the portal is shown, and can be taken back', async () => {
  const pia = await Member.join(cluster, 'pia');
  const sub = await subscribe(pia, 'mara');
  await pia.must('POST', '/api/me/subscriptions/mara/payment');
  stripe.cancelInPortal(sub);
  await deliver();
  assert.equal((await ownSub(pia)).renews, false);
  assert.equal((await change(pia, { renews: true })).status, 200);
  await deliver();
  assert.deepEqual([sub.cancel_at, (await ownSub(pia)).renews], [null, true]);
});

test('bank debits are not offered for subscriptions; a refusal says what is wrong', async (t) => {
  const rolf = await Member.join(cluster, 'rolf');
  const { form } = (await begin(rolf, 'mara')).own;
  for (const method of ['sepa_debit', 'ideal', 'us_bank_account']) {
    assert.ok(Object.values(form.excluded_payment_method_types).includes(method));
  }
  for (const order of [
    { minor: 200, currency: 'sek' },
    { minor: 70_050, currency: 'isk' },
  ]) {
    const { status, error } = await rolf.order('mara', 'tip', order);
    assert.deepEqual([status, error], [400, 'amount']);
  }
  const key = 'the-same-key-for-another-amount';
  for (const minor of [500, 600]) await begin(rolf, 'mara', { minor, key });
  stripe.key = 'sk_live_rotated';
  t.after(() => (stripe.key = 'sk_live_weir'));
  assert.match((await rolf.order('mara', 'tip', { minor: 500 })).message, /site's key/);
});

test('a subscription runs on while its bank debit is under way', async () => {
  const dirk = await Member.join(cluster, 'dirk');
  const sub = stripe.subscribe(await begin(dirk, 'mara'));
  sub.items.data[0].current_period_end -= 33 * 86_400;
  stripe.settle(stripe.nextMonth(sub, 'subscription_create'));
  await deliver();
  assert.equal(await ownSub(dirk), undefined);
  const debit = stripe.nextMonth(sub);
  await deliver();
  assert.equal((await ownSub(dirk)).months_total, 1);
  stripe.settle(debit);
  await deliver();
  assert.equal((await ownSub(dirk)).months_total, 2);
});

test('tax is not shared, and a refund that fails is booked back', async () => {
  const sub = await subscribe(await Member.join(cluster, 'tess'), 'mara', { tier: 2 });
  const moved = await watch('provider:stripe', 'channel:mara', 'tax', 'platform');
  const paid = [1199, -699, -200, -300];
  sub.own.taxPercent = 20;
  stripe.settle(stripe.nextMonth(sub));
  assert.deepEqual(await moved(), paid);

  const charge = stripe.chargeOf(sub);
  const part = stripe.refund(charge, 600);
  assert.equal((await moved())[0], 599);
  const rest = stripe.refund(charge);
  assert.deepEqual(await moved(), [0, 0, 0, 0]);
  stripe.failRefund(part);
  assert.equal((await moved())[0], 600);
  stripe.failRefund(rest);
  assert.deepEqual(await moved(), paid);
  stripe.failRefund(stripe.refund(charge));
  assert.deepEqual(await moved(), paid);

  const disputed = stripe.refund(charge, 100);
  await deliver();
  const dispute = stripe.dispute(charge);
  await deliver();
  stripe.failRefund(disputed);
  assert.deepEqual(await moved(), [0, 0, 0, 0]);
  stripe.win(dispute);
  assert.deepEqual(await moved(), paid);
  stripe.refund(charge);
  assert.deepEqual(await moved(), [0, 0, 0, 0]);
  assert.equal((await cluster.admin('GET', '/api/admin/ledger/check')).balanced, true);
});

test('refunds whose long ids begin alike are each booked once', async () => {
  const charge = stripe.chargeOf(await subscribe(await Member.join(cluster, 'lona'), 'mara'));
  const moved = await watch('provider:stripe');
  const start = 'evt_'.padEnd(48, '0');
  let events;
  for (const total of [100, 200]) {
    stripe.refund(charge, 100);
    events = [...stripe.events];
    for (const event of events) event.id = start + event.id;
    assert.deepEqual(await moved(), [-total]);
  }
  // An older node books them under this id.
  stripe.events.push(...events.map((event) => ({ ...event, id: start })));
  assert.deepEqual(await moved(), [-200]);
});

const REFUNDS = '/api/admin/channels/mara/refunds';

async function paymentsOf({ name }) {
  return (await cluster.admin('GET', `/api/admin/payments?user=${name}`)).payments;
}

/** Returns a function that refunds a payment as a new operator. */
async function refunder(name) {
  const operator = await Member.join(cluster, name);
  await cluster.cli('user', 'role', name, 'operator');
  return ({ key }) => operator.ask('POST', REFUNDS, { of: key, reason: 'A mistake' });
}

test("an operator's refund returns the rest of each kind of purchase, once", async (t) => {
  const refund = await refunder('olga');
  const paula = await Member.join(cluster, 'paula');
  for (const name of ['quin', 'ravi']) {
    const room = await (await Member.join(cluster, name)).chat(t, 'mara');
    await room.must('send', { text: 'hello' });
    await room.sees('message', { user: name });
  }
  const moved = await watch('provider:stripe', 'channel:mara', 'platform');
  const charges = [stripe.chargeOf(await subscribe(paula, 'mara'))];
  for (const order of [{ count: 2 }, { to: 'quin' }, { minor: 1000, anonymous: true }]) {
    charges.push(stripe.pay(await until('the order', () => begin(paula, 'mara', order))));
    await deliver();
  }
  stripe.refund(charges[3], 300);
  await deliver();
  const payments = await paymentsOf(paula);
  assert.deepEqual(payments.map((p) => [p.kind, p.count, p.to, p.minor, p.refunded_minor]).sort(), [
    ['gift', 1, 'quin', 499, 0],
    ['gift', 2, '', 998, 0],
    ['subscription', 1, '', 499, 0],
    ['tip', 1, '', 1000, 300],
  ]);
  for (const query of ['', '?channel=mara']) {
    const all = await cluster.admin('GET', `/api/admin/payments${query}`);
    assert.deepEqual(all.payments.slice(0, 4), payments);
  }
  assert.equal((await paula.ask('POST', REFUNDS, { of: payments[0].key })).status, 403);
  const room = payments.find((p) => p.count === 2);
  for (const key of ['', 'stripe:pi_0', `${room.key}#0`, `${room.key}#1`]) {
    assert.equal((await refund({ key })).status, 404, key);
  }

  stripe.invoicePayments = () => ({ data: [{ payment: { payment_intent: 'p'.repeat(200) } }] });
  const withLongId = await refund(payments.find((p) => p.kind === 'subscription'));
  delete stripe.invoicePayments;
  assert.match(withLongId.message, /an id that is too long/);

  for (const payment of payments) {
    for (const answer of await Promise.all([refund(payment), refund(payment)])) {
      assert.equal(answer.refunded_minor, payment.minor, answer.message);
    }
  }
  assert.ok(charges.every((charge) => charge.amount_refunded === charge.amount));
  assert.deepEqual(await moved(), [0, 0, 0]);
  await until('the end', async () => !(await ownSub(paula)));
  assert.equal((await cluster.admin('GET', '/api/admin/ledger/check')).balanced, true);
  const { actions } = await cluster.admin('GET', '/api/admin/actions');
  const { action, by, user, reason } = actions.find((a) => a.target === payments[0].key);
  assert.deepEqual([action, by, user, reason], ['refund_payment', 'olga', '', 'A mistake']);
});

test('a refund that is interrupted, fails or is refused leaves the books right', async (t) => {
  t.after(() => (stripe.intercept = () => undefined));
  const refund = await refunder('omar');
  const sam = await Member.join(cluster, 'sam');
  const moved = await watch('provider:stripe');
  const charge = stripe.pay(await begin(sam, 'mara', { minor: 1000 }));
  await deliver();
  const [tip] = await paymentsOf(sam);
  async function interrupt() {
    stripe.intercept = (req) => (req.url.startsWith('/v1/refunds?') ? [500, {}] : undefined);
    assert.equal((await refund(tip)).error, 'provider');
    stripe.intercept = () => undefined;
    assert.deepEqual([charge.refunded, (await paymentsOf(sam))[0].refunded_minor], [true, 0]);
  }
  async function fail() {
    assert.deepEqual(await moved(), [0]);
    stripe.failRefund(charge.own.refunds.at(-1));
    assert.deepEqual(await moved(), [1000]);
  }
  await interrupt();
  await fail(); // the event has booked it
  await interrupt();
  assert.equal((await refund(tip)).refunded_minor, 1000);
  await fail();
  assert.equal(charge.own.refunds.length, 2);

  stripe.dispute(charge);
  assert.equal((await refund(tip)).error, 'refund_refused');
  assert.deepEqual(await moved(), [0]);
});

test('a deletion ends every subscription, also after failures and on open pages', async (t) => {
  const dora = await Member.streamer(cluster, 'dora');
  const fans = [await Member.join(cluster, 'fan_a'), await Member.join(cluster, 'fan_b')];
  const open = await begin(await Member.join(cluster, 'fan_c'), 'dora');
  const [stuck, next] = [await subscribe(fans[0], 'dora'), await subscribe(fans[1], 'dora')];
  const [own, unrelated] = [await subscribe(dora, 'mara'), await subscribe(fans[0], 'mara')];
  stripe.intercept = (req) => (req.url.endsWith(stuck.id) ? [500, { error: {} }] : undefined);
  t.after(() => (stripe.intercept = () => undefined));

  await dora.must('DELETE', '/api/me', { password: PASSWORD, channels: true });
  await until('the other plans', () => own.ended_at && next.ended_at);
  assert.equal(stuck.status, 'active');
  stripe.intercept = () => undefined;
  await until('the plan that failed', () => stuck.ended_at);
  await until('its end in the books', async () => !(await ownSub(fans[0], 'dora')));

  await until('the closed channel', async () => {
    return (await cluster.nodes[0].json('/api/channels/dora')).closed;
  });
  const late = stripe.pay(open);
  await deliver();
  assert.deepEqual([late.status, unrelated.status], ['canceled', 'active']);
});

test('a suspension stops the renewals of a user and of a channel', async () => {
  const sven = await Member.streamer(cluster, 'sven');
  const fan = await Member.join(cluster, 'fan_d');
  const [theirs, own] = [await subscribe(fan, 'sven'), await subscribe(sven, 'mara')];
  await cluster.admin('PUT', '/api/admin/channels/sven/suspension', {});
  await until('the stop', async () => !(await ownSub(fan, 'sven')).renews);
  assert.deepEqual([theirs.cancel_at_period_end, own.cancel_at_period_end], [true, false]);
  await cluster.admin('PUT', '/api/admin/users/sven/suspension', {});
  await until('the other stop', () => own.cancel_at_period_end);

  await cluster.admin('DELETE', '/api/admin/channels/sven', {});
  await deliver();
  assert.equal(theirs.ended_at, null);
  await cluster.admin('DELETE', '/api/admin/trash/channels/sven', {});
  await until('the end', () => theirs.ended_at);
  assert.equal(own.ended_at, null);
});

test('thin events are booked, and only once beside their snapshots', async (t) => {
  const theo = await Member.join(cluster, 'theo');
  const moved = await watch('provider:stripe');
  const sub = stripe.pay(await begin(theo, 'mara'));
  stripe.refund(stripe.pay(await begin(theo, 'mara', { minor: 1000 })), 100);
  const snapshots = stripe.events;
  stripe.events = snapshots.map((event) => stripe.thin(event));
  t.after(() => (stripe.intercept = () => undefined));
  stripe.intercept = () => [500, {}];
  assert.equal(await stripe.send(stripe.events[0], cluster.nodes[0]), 503);
  stripe.intercept = () => undefined;
  assert.deepEqual(await moved(), [1399]);

  stripe.settle(stripe.nextMonth(sub));
  snapshots.push(...stripe.events);
  stripe.events = stripe.events.map((event) => ({ ...stripe.thin(event), snapshot_event: null }));
  const stray = { ...stripe.events[0], related_object: { url: '/v1/../pay' } };
  assert.equal(await stripe.send(stray, cluster.nodes[0]), 400);
  assert.deepEqual(await moved(), [1898]);
  stripe.events = snapshots;
  assert.deepEqual(await moved(), [1898]);
});

test('a subscription follows each status', async () => {
  const pippa = await Member.join(cluster, 'pippa');
  const sub = await subscribe(pippa, 'mara');
  const active = { runs: true, renews: true, paused: false };
  const halted = { runs: false, renews: false, paused: true };
  for (const [type, state, expected] of [
    ['paused', { status: 'paused' }, halted],
    ['resumed', { status: 'active' }, active],
    ['updated', { pause_collection: { behavior: 'void' } }, { ...halted, runs: true }],
    ['updated', { status: 'past_due', pause_collection: null }, active],
    ['updated', { status: 'unpaid' }, halted],
    ['updated', { status: 'trialing' }, active],
    ['updated', { status: 'paused' }, halted],
  ]) {
    stripe.report(`customer.subscription.${type}`, Object.assign(sub, state));
    await deliver();
    const { subscriptions } = await pippa.askOf(cluster.nodes[0], 'GET', '/api/me/subscriptions');
    const [{ renews, paused, expires_ms: end }] = subscriptions;
    assert.deepEqual({ runs: end > Date.now(), renews, paused }, expected, JSON.stringify(state));
  }
  assert.equal((await change(pippa, { renews: true })).error, 'subscription_paused');
  await cluster.settled();
  await subscribe(pippa, 'mara', { tier: 2 });
  assert.equal((await ownSub(pippa)).renews, true);
});

test('a dispute counts only if money was withdrawn', async () => {
  const detlef = await Member.join(cluster, 'detlef');
  const charge = stripe.chargeOf(await subscribe(detlef, 'mara'));
  const moved = await watch('provider:stripe');
  for (const status of ['prevented', 'won', 'under_review']) stripe.dispute(charge, status);
  assert.deepEqual(await moved(), [0]);
  assert.ok(await ownSub(detlef));
  stripe.dispute(charge, 'prevented', true);
  assert.deepEqual(await moved(), [-499]);
});

test('payments whose long ids begin alike are distinct, and a cut key stays valid', async () => {
  const [lars, lena] = [await Member.join(cluster, 'lars'), await Member.join(cluster, 'lena')];
  const moved = await watch('provider:stripe');
  const tip = async (member, id) => {
    const charge = stripe.pay(await begin(member, 'mara', { minor: 100 }));
    stripe.events.at(-1).data.object.payment_intent = id;
    return Object.assign(charge, { payment_intent: id });
  };
  for (const size of [92, 107, 108, 254]) {
    await tip(lars, `${'pi_'.padEnd(size, '0')}a`);
    stripe.refund(await tip(lars, `${'pi_'.padEnd(size, '0')}b`), 10);
  }
  assert.deepEqual(await moved(), [760]);

  const cut = 'pi_'.padEnd(92, '1'); // as an older node has booked it
  await tip(lars, cut);
  assert.deepEqual(await moved(), [860]);
  stripe.refund(await tip(lars, `${cut}a`), 10);
  await tip(lena, `${cut}b`);
  assert.deepEqual(await moved(), [950]);
});

test('missed events are fetched after an outage, and no earlier one counts again', async (t) => {
  const mia = await Member.join(cluster, 'mia');
  const moved = await watch('provider:stripe');
  const unknown = stripe.pay(await begin(mia, 'mara', { minor: 300 }));
  stripe.history.pop(); // too old to be listed, so its refund can never be booked
  stripe.refund(unknown);
  const sub = stripe.pay(await begin(mia, 'mara'));
  stripe.refund(stripe.pay(await begin(mia, 'mara', { minor: 1000 })), 100);
  stripe.history.push(...stripe.history.splice(-2).reverse());
  for (let i = 0; i < 30; i++) stripe.report('invoice.paid', { id: stripe.id('in') });
  stripe.cancelInPortal(sub);
  stripe.events = [];

  let failures = 4;
  t.after(() => (stripe.intercept = () => undefined));
  stripe.intercept = ({ url }) =>
    url.includes('starting_after') && failures-- > 0 ? [500, {}] : undefined;
  await restartAll(cluster, {});
  await until('the last event', async () => (await ownSub(mia))?.renews === false, 120_000);
  await until('the early refund', async () => (await moved())[0] === 1399);
});

test('test money is owed to nobody, and does not hinder a real subscription', async () => {
  other = await Cluster.start(trial.config, undefined, 1);
  await Member.streamer(other, 'mara');
  const tom = await Member.join(other, 'tom');
  await subscribe(tom, 'mara', { tier: 3 }, trial);
  trial.refund(trial.pay(await begin(tom, 'mara', { minor: 1000 }, trial)));
  await deliver(trial, other);
  const testMoney = { 'test:provider:stripe': 2499, 'test:channel:mara': -1749 };
  assert.deepEqual(await balances(other), { ...testMoney, 'test:platform': -750 });
  assert.equal((await change(tom, { tier: 2 })).status, 200);

  await restartAll(other, { config: stripe.config });
  await other.settled();
  assert.equal((await ownSub(tom)).renews, false);
  assert.equal((await change(tom, { renews: false })).status, 200);
  await deliver();
  const real = stripe.pay(await begin(tom, 'mara'));
  await deliver(stripe, other);
  assert.deepEqual([(await ownSub(tom)).renews, real.cancel_at_period_end], [true, false]);
  assert.equal((await balances(other))['channel:mara'], -349);
});

test('of two sites with one account, only the seller books', async () => {
  const untouched = await balances(other);
  const moved = await watch('provider:stripe');
  const tom = await Member.join(cluster, 'tom');
  const sub = stripe.pay(await begin(tom, 'mara'));
  stripe.refund(stripe.pay(await begin(tom, 'mara', { minor: 1000 })), 100);
  stripe.refund(stripe.chargeOf(sub), 99);
  const events = [...stripe.events];
  assert.deepEqual(await moved(), [1300]);
  stripe.events = events;
  await deliver(stripe, other);
  assert.deepEqual(await balances(other), untouched);

  delete sub.metadata.weir_site; // as earlier versions have sold it
  stripe.settle(stripe.nextMonth(sub));
  assert.deepEqual(await moved(), [1799]);
});

test("requests, answers and events have the types of Stripe's packages", () => {
  const route = 'POST checkout/sessions';
  const wrong = [
    { version: CURRENT, route, form: { mode: 'rent', payment_method_types: { 0: 'card' } } },
    { version: CURRENT, route: 'POST products', form: { active: 'yes' } },
    { version: CURRENT, event: { type: 'charge.refunded', data: { object: { invoice: 'in_1' } } } },
  ];
  const problems = typeProblems([...stripe.traffic, ...trial.traffic, ...wrong]);
  assert.deepEqual(
    problems.map((problem) => problem.replace(`${CURRENT} `, '')),
    [
      `${route}.mode can't be "rent"`,
      `${route}.payment_method_types is unknown`,
      `POST products.active can't be "yes"`,
      'POST products.name is missing',
      'charge.refunded.data.object.invoice is unknown',
    ],
  );
});
