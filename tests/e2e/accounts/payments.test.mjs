// Paid subscriptions, with a stand-in for Stripe.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { clickTool, launch } from '../lib/browser.mjs';
import { Chat } from '../lib/chat.mjs';
import { Cluster, freePorts, sleep, until } from '../lib/cluster.mjs';
import { Person, signUpReady } from '../lib/people.mjs';
import { logInAs } from '../lib/site.mjs';
import { FakeStripe } from '../lib/stripe.mjs';

const key = 'sk_live_weir';
const signing = 'whsec_weir';
let cluster, stripe, browser, folder, mara;
const people = {};

/** Numbers that are the same in every run. */
function seeded(seed) {
  let x = seed;
  return () => {
    x = (Math.imul(x, 1_103_515_245) + 12_345) & 0x7fffffff;
    return x / 0x80000000;
  };
}

before(async () => {
  const [port] = await freePorts(1);
  stripe = new FakeStripe({ key, signing, random: seeded(7), managed: true });
  await stripe.open(port);
  folder = mkdtempSync(join(tmpdir(), 'weir-payments-'));
  writeFileSync(join(folder, 'key'), `${key}\r\n`);
  writeFileSync(join(folder, 'signing'), signing);
  cluster = await Cluster.start(
    [
      'accounts.signup = open',
      'limits.request_ms_per_address = 0',
      'payments.provider = stripe',
      'payments.prices = eur 499 999 2499, JPY 700 1400 3500',
      `payments.url = ${stripe.url}`,
      `payments.key = ${join(folder, 'key')}`,
      `payments.signing = ${join(folder, 'signing')}`,
    ].join('\n'),
  );
  await signUpReady(cluster);
  mara = await signUp('mara');
  await mara.must('POST', '/api/channels', {});
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await stripe?.close();
  await cluster?.stop();
  rmSync(folder, { recursive: true });
});

const subs = async (user, node) =>
  (await cluster.admin('GET', `/api/admin/subs?user=${user}`, undefined, node)).subs;
const plans = (user) =>
  Object.values(stripe.subscriptions).filter((s) => s.metadata.weir_user === user);
const balances = (node) => cluster.admin('GET', '/api/admin/ledger/balances', undefined, node);

async function signUp(name) {
  const person = new Person(cluster);
  await person.must('POST', '/api/signup', { name, password: 'correct horse battery' });
  people[name] = person;
  return Object.assign(person, { name });
}

/** Buys without a browser. */
async function buy(person, more = {}, what = 'subscribe') {
  const { location } = await person.must('POST', `/api/channels/mara/${what}`, {
    key: `${person.name}-0123456789abcdef-${what}`,
    ...more,
  });
  assert.equal((await fetch(location, { method: 'POST', redirect: 'manual' })).status, 303);
}

const tip = (person, more) => buy(person, more, 'tip');

test('a viewer buys a subscription on the page; each report comes three times, to random nodes, while one is killed', async (t) => {
  const viewer = await signUp('vera');
  const chat = await Chat.open(cluster.nodes[1].ws, { room: 'mara' });
  const context = await browser.newContext({
    viewport: { width: 1300, height: 850 },
    locale: 'en-GB',
  });
  t.after(() => context.close());
  await logInAs(context, viewer, cluster.nodes[0]);
  const page = await context.newPage();
  await page.goto(`${cluster.nodes[0].https}/mara`);
  await page.getByRole('button', { name: 'Subscribe' }).click();
  await page.getByText('Tier 2').click();
  await page.getByRole('button', { name: 'Pay €9.99 a month' }).click();
  await page.getByRole('button', { name: 'Pay', exact: true }).click(); // at Stripe
  await page.getByText('Thank you for your support').waitFor();

  const victim = cluster.nodes[2];
  const delivery = stripe.deliver(cluster.nodes);
  await victim.kill();
  await sleep(1000);
  victim.start();
  await delivery;
  await chat.wait((m) => m.type === 'notice' && m.text === 'vera subscribed at tier 2');
  for (const node of cluster.nodes) {
    const [sub] = await until(
      'the subscription',
      async () => (await subs('vera', node))[0] && subs('vera', node),
    );
    assert.deepEqual([sub.tier, sub.months_total, sub.gift], [2, 1, false]);
  }
  const { other_currencies: others, balances_minor: dollars } = await balances();
  assert.deepEqual(others.eur, { 'provider:stripe': 999, 'channel:mara': -699, platform: -300 });
  assert.deepEqual(dollars, {});
  await page.getByLabel('Message', { exact: true }).fill('thanks');
  await page.keyboard.press('Enter');
  const said = await chat.wait((m) => m.type === 'message' && m.text === 'thanks');
  assert.deepEqual(
    said.badges.map((b) => [b.kind, b.tier]),
    [['sub', 2]],
  );
  assert.equal(chat.received.filter((m) => m.type === 'notice').length, 1);

  await page.goto(`${cluster.nodes[0].https}/-/account/subscriptions`);
  await page.getByText('renews by').waitFor();
  await page.getByText('€9.99 a month').waitFor();
  await page.getByLabel('Tier of mara').selectOption('3');
  await page.getByText('Tier 3, 1 month').waitFor();
  await page.getByText('€24.99 a month').waitFor();
  await stripe.deliver(cluster.nodes);
  await chat.wait((m) => m.type === 'notice' && m.text === 'vera subscribes at tier 3 now');
  await page.getByRole('button', { name: 'Card and invoices' }).click();
  await page.waitForURL(`${stripe.url}/portal/*`);
  await page.goBack();
  await page.getByRole('button', { name: 'Stop' }).click();
  await page.getByRole('button', { name: 'Keep it' }).waitFor();
  await page.getByText('ends ').waitFor();
  assert.equal(Object.values(stripe.subscriptions)[0].cancel_at_period_end, true);
});

test('renewals, a refund, a chargeback, a failed payment and an end arrive in any order', async () => {
  const buyers = await Promise.all(['ann', 'ben', 'cleo', 'dan', 'eve'].map(signUp));
  for (const person of buyers) await buy(person, { tier: 1, currency: 'jpy' });
  const [ann, ben, cleo, dan, eve] = buyers.map(({ name }) => plans(name)[0]);
  stripe.settle(stripe.nextMonth(ann));
  stripe.refund(stripe.chargeOf(ben));
  stripe.dispute(stripe.chargeOf(cleo));
  stripe.end(dan.id);
  const unpaid = stripe.nextMonth(eve);
  unpaid.created = unpaid.lines.data[0].period.start;
  stripe.fail(unpaid);
  await stripe.deliver(cluster.nodes);
  const [node] = cluster.nodes;
  const of = async (name) =>
    (await until(name, async () => (await subs(name, node))[0] && subs(name, node)))[0];
  await until(
    'all entries',
    async () => (await balances(node)).other_currencies.jpy?.['provider:stripe'] === 700 * 4,
  );
  const day = 86_400_000;
  const left = async (name) =>
    Math.max(0, Math.round(((await of(name)).expires_ms - Date.now()) / day));
  assert.deepEqual(await Promise.all(buyers.map(({ name }) => left(name))), [61, 0, 0, 0, 37]);
  assert.equal((await of('ann')).months_total, 2);
  assert.equal((await cluster.admin('GET', '/api/admin/ledger/check')).balanced, true);
});

test('partial refunds, inquiries and disputes that are won leave the books equal to the money at Stripe', async () => {
  const before = (await balances()).other_currencies.eur;
  const buyers = await Promise.all(['olga', 'paul', 'quin', 'rosa'].map(signUp));
  for (const person of buyers) await buy(person);
  const [part, all, won, asked] = buyers.map(({ name }) => stripe.chargeOf(plans(name)[0]));
  for (const amount of [1, 133]) {
    for (const one of [part, all]) stripe.refund(one, amount);
    await stripe.deliver(cluster.nodes, 1);
  }
  stripe.refund(all);
  stripe.win(stripe.dispute(won));
  stripe.dispute(asked, 'warning_needs_response');
  stripe.refund(stripe.charge(100)); // of another shop
  await stripe.deliver(cluster.nodes, 1);
  const want = {
    'provider:stripe': 3 * 499 - 134,
    'channel:mara': -(3 * 349 - 93),
    platform: -(3 * 150 - 41),
  };
  await until('the balances', async () => {
    const { eur } = (await balances()).other_currencies;
    return Object.entries(want).every(
      ([account, minor]) => eur[account] - before[account] === minor,
    );
  });
  assert.deepEqual(
    await Promise.all(
      buyers.map(async ({ name }) => (await subs(name))[0].expires_ms > Date.now()),
    ),
    [true, false, false, true],
  );
  assert.equal(
    (await people.paul.ask('POST', '/api/channels/mara/subscribe', { key: '0123456789abcdef' }))
      .error,
    'subscribed',
  );
});

test('of two purchases that were open together, one renews; it can be stopped after the other has ended', async () => {
  const sam = await signUp('sam');
  for (const tier of [3, 1]) await buy(sam, { tier, key: String(tier).repeat(16) });
  await stripe.deliver(cluster.nodes);
  const stopped = plans('sam').filter((s) => s.cancel_at_period_end);
  assert.equal(stopped.length, 1);
  await until(
    'both months',
    async () => (await subs('sam'))[0].expires_ms > Date.now() + 60 * 86_400_000,
  );
  stripe.end(stopped[0].id);
  await stripe.deliver(cluster.nodes);
  await until(
    'the other tier',
    async () => (await subs('sam'))[0].tier === 4 - Number(stopped[0].metadata.weir_tier),
  );
  await sam.must('PUT', '/api/me/subscriptions/mara', { renews: false });
  assert.deepEqual(
    plans('sam').map((s) => s.cancel_at_period_end),
    [true, true],
  );
});

test('a gift is paid once and ends by itself', async () => {
  const [giver, guest] = await Promise.all(['gina', 'hugo'].map(signUp));
  await buy(giver, { to: ' Hugo ' });
  await stripe.deliver(cluster.nodes);
  const [sub] = await until('the gift', async () => (await subs('hugo'))[0] && subs('hugo'));
  assert.deepEqual([sub.gift, sub.by, sub.months_total], [true, 'gina', 1]);
  const {
    subscriptions: [own],
  } = await guest.must('GET', '/api/me/subscriptions');
  assert.deepEqual([own.plan, own.renews], [false, false]);
});

test('gifts to the room reach those who chat; tips show their text, which the streamer can delete', async (t) => {
  const [node] = cluster.nodes;
  const [giver, ...guests] = await Promise.all(['jane', 'kim', 'lee'].map(signUp));
  for (const guest of guests) {
    const { token } = await guest.must('POST', '/api/me/tokens', { name: 'chat' });
    const chat = await Chat.open(node.ws, { room: 'mara', token });
    await until('a message', async () => (await chat.send('hello')).offset);
    await chat.close();
  }
  await buy(giver, { count: 2, anonymous: true });
  await stripe.deliver(cluster.nodes);
  await mara.must('PUT', '/api/channels/mara/goal', {
    title: 'A new oar',
    minor: 2000,
    currency: 'eur',
  });
  await tip(giver, { minor: 500, currency: 'eur', text: 'for <b>tea</b>' });
  await stripe.deliver(cluster.nodes);
  for (const { name } of guests) {
    const [sub] = await until('the gift', async () => (await subs(name))[0] && subs(name));
    assert.deepEqual([sub.gift, sub.by, sub.months_total], [true, '', 1]);
  }
  const context = await browser.newContext({
    viewport: { width: 1300, height: 850 },
    locale: 'en-GB',
  });
  t.after(() => context.close());
  await logInAs(context, mara, node);
  const page = await context.newPage();
  await page.goto(`${node.https}/mara`);
  await page.getByText('€5.00 of €20.00').waitFor();
  await page.getByText('Somebody gifted 2 tier 1 subscriptions to the room').waitFor();
  const line = page.locator('.message', { hasText: 'jane tipped 5.00 EUR: for <b>tea</b>' });
  await clickTool(line, 'Delete');
  await page.getByText('message deleted').waitFor();
  await page.reload();
  await page.getByText('message deleted').waitFor();

  const { length: before } = Object.values(stripe.charges);
  const charges = Object.values(stripe.charges).slice(before - 2);
  stripe.refund(charges[0], 499 + 10);
  await stripe.deliver(cluster.nodes);
  await until(
    'the end of one gift',
    async () =>
      (await Promise.all(guests.map(({ name }) => subs(name)))).filter(
        ([s]) => s.expires_ms > Date.now(),
      ).length === 1,
  );
  const atStripe = async () => (await balances()).other_currencies.eur['provider:stripe'];
  const dispute = stripe.dispute(charges[0]);
  await stripe.deliver(cluster.nodes, 1);
  for (const charge of charges) stripe.refund(charge); // reported before the win
  await stripe.deliver([node], 1);
  const refunded = await atStripe();
  stripe.win(dispute);
  await stripe.deliver([node], 1);
  assert.equal(await atStripe(), refunded);
  for (const { name } of guests)
    await until('the end', async () => (await subs(name))[0].expires_ms <= Date.now());
  assert.equal((await cluster.admin('GET', '/api/admin/ledger/check')).balanced, true);
});

test('reports with a wrong signature, and purchases of what is not sold, are refused', async () => {
  const [node] = cluster.nodes;
  const forged = await fetch(`${node.http}/api/payments/stripe`, {
    method: 'POST',
    body: '{"type":"invoice.paid"}',
    headers: { 'stripe-signature': `t=${Math.floor(Date.now() / 1000)},v1=${'0'.repeat(64)}` },
  });
  assert.equal(forged.status, 400);
  const person = await signUp('ivan');
  const order = (body) =>
    person.ask('POST', '/api/channels/mara/subscribe', { key: '0123456789abcdef', ...body });
  assert.equal((await order({ tier: 4 })).error, 'malformed');
  assert.equal((await order({ currency: 'usd' })).error, 'malformed');
  assert.equal((await order({ to: 'nobody_here' })).error, 'to');
  assert.equal((await order({ count: 50 })).error, 'room');
  assert.equal(
    (
      await (
        await signUp('nora')
      ).ask('POST', '/api/channels/mara/tip', { key: '0123456789abcdef', minor: 99 })
    ).error,
    'amount',
  );
  assert.equal(
    (
      await people.ann.ask('POST', '/api/channels/mara/subscribe', {
        key: '0123456789abcdef',
        tier: 2,
      })
    ).error,
    'subscribed',
  );
  assert.equal(
    (await person.ask('PUT', '/api/me/subscriptions/mara', { renews: false })).error,
    'not_found',
  );
  assert.equal((await people.ann.ask('PUT', '/api/me/subscriptions/mara', {})).error, 'malformed');
});

test('the streamer sees a statement that matches the ledger, and the operator notes a payout', async (t) => {
  const [node] = cluster.nodes;
  const context = await browser.newContext({
    viewport: { width: 1300, height: 850 },
    locale: 'en-GB',
  });
  t.after(() => context.close());
  await logInAs(context, mara, node);
  const page = await context.newPage();
  const {
    other_currencies: { eur, jpy },
  } = await balances();
  const money = (currency, minor, digits) =>
    new Intl.NumberFormat('en', { style: 'currency', currency }).format(minor / 10 ** digits);
  await page.goto(`${node.https}/-/go-live/mara/earnings`);
  for (const text of [money('eur', -eur['channel:mara'], 2), money('jpy', -jpy['channel:mara'], 0)])
    await page.getByText(text).first().waitFor();
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Download the entries' }).click(),
  ]);
  await page.getByRole('button', { name: 'Subscriptions, Tier 2' }).click();
  await page.getByRole('dialog').getByText('vera').waitFor();
  await page.getByRole('button', { name: 'Close' }).click();
  const rows = readFileSync(await file.path(), 'utf8')
    .trim()
    .split('\r\n')
    .slice(1)
    .map((row) => row.slice(1, -1).split('","'));
  const sum = (currency) =>
    rows.filter((r) => r[4] === currency).reduce((n, r) => n + Number(r[5]), 0);
  assert.equal(sum('JPY'), -jpy['channel:mara']);
  assert.equal(Math.round(sum('EUR') * 100), -eur['channel:mara']);

  await cluster.admin('PUT', '/api/admin/users/mara/role', { role: 'operator' });
  await page.goto(`${node.https}/-/admin/payouts`);
  const line = page.getByRole('listitem').filter({ hasText: '¥' });
  await line.getByRole('button', { name: 'Record a payout' }).click();
  await page.getByLabel('Reference').fill('P-0412');
  await page.getByRole('button', { name: 'Save' }).click();
  await line.waitFor({ state: 'detached' });
  assert.equal((await balances()).other_currencies.jpy['channel:mara'], 0);
  assert.match(await cluster.cli('ledger', 'verify'), /^balanced: \d+ entries/);
  assert.match(
    await cluster.cli('ledger', 'export'),
    /^[-0-9]+,\d+,\d+,payout,mara,,paid_out,jpy,-\d+,$/m,
  );
  assert.match(
    await cluster.cli('ledger', 'export'),
    /,refund,mara,cleo,platform,jpy,210,stripe:dp_\d+$/m,
  );
  assert.match(await cluster.cli('ledger', 'balances'), /^paid_out +-\d+ jpy$/m);
});
