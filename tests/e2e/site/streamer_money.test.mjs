// Own prices, payout details, the lists of supporters, refunds and the way back from a purchase, in
// a divided cluster with Stripe's stand-in.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { allNodes, nonHomeOf } from '../lib/homes.mjs';
import { Member, PASSWORD } from '../lib/members.mjs';
import { Relay } from '../lib/relay.mjs';
import { FakeStripe } from '../lib/stripe.mjs';

const SETTINGS = '/api/admin/site/settings';
const PHONE = { viewport: { width: 390, height: 844 } };
const folder = mkdtempSync(join(tmpdir(), 'weir-money-'));
let cluster, stripe, browser, away, mara, vera, ada;

before(async () => {
  stripe = new FakeStripe({ key: 'sk_live_weir', signing: 'whsec_weir', random: () => 0.75 });
  await stripe.open((await freePorts(1))[0]);
  writeFileSync(join(folder, 'key'), 'sk_live_weir');
  writeFileSync(join(folder, 'signing'), 'whsec_weir');
  const config = `accounts.signup = open
limits.request_ms_per_address = 0
payments.provider = stripe
payments.prices = eur 500 1000 2500
payments.url = ${stripe.url}
payments.key = ${join(folder, 'key')}
payments.signing = ${join(folder, 'signing')}`;
  cluster = await Cluster.start(config, undefined, 3, { fronts: 1, https: true });
  await until('the newest fold rules', () => cluster.admin('PUT', SETTINGS, { signup: '' }));
  mara = await Member.streamer(cluster, 'mara');
  vera = await Member.join(cluster, 'vera');
  ada = await Member.join(cluster, 'ada');
  await cluster.cli('user', 'role', 'ada', 'operator');
  away = await nonHomeOf(cluster, 'mara');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await stripe?.close();
  rmSync(folder, { recursive: true });
});

const open = (t, person, path) => openAs(t, browser, away, person, path, PHONE);
const get = (person, path) => person.askOf(away, 'GET', path);
const setPrices = (person, prices) => person.ask('PUT', '/api/channels/mara/settings', { prices });

async function everywhere(member, tiers) {
  for (const node of allNodes(cluster)) {
    await until(`${member} ${tiers} at ${node.name}`, async () => {
      const answer = await vera.askOf(node, 'GET', '/api/channels/mara/prices');
      return answer[member][0].tiers.join() === tiers.join();
    });
  }
}

async function buy(member, what, order) {
  const { location, message } = await member.order('mara', what, order);
  assert.ok(location, message);
  const paid = stripe.pay(stripe.sessions[location.split('/').at(-1)]);
  await stripe.deliver([away], 1);
  return paid;
}

test('a streamer sets prices within limits; a running subscription keeps its own', async (t) => {
  assert.match((await setPrices(mara, 'eur 300 1000 2500')).message, /allows 500 to 500/);
  await cluster.admin('PUT', SETTINGS, { own_price_min_percent: 50, own_price_max_percent: 200 });
  await everywhere('highest', [1000, 2000, 5000]);
  await everywhere('lowest', [250, 500, 1250]);
  assert.equal((await setPrices(mara, 'eur 249 1000 2500')).status, 400);
  assert.equal((await setPrices(mara, 'usd 500 1000 2500')).status, 400);
  assert.equal((await setPrices(vera, 'eur 500 1000 2500')).status, 403);
  const page = await open(t, mara, '/-/go-live/mara/money');
  await page.getByLabel(/^Tier 1/).fill('3');
  await page.keyboard.press('Enter');
  await everywhere('prices', [300, 1000, 2500]);
  await inspect(page, 'own-prices');

  const viewer = await open(t, vera, '/mara');
  await viewer.getByRole('button', { name: 'Subscribe', exact: true }).dispatchEvent('click');
  await viewer.getByRole('button', { name: '€3.00' }).waitFor();
  const plan = await buy(vera, 'subscribe', { tier: 1 });
  const charged = () => stripe.subscriptions[plan.id].items.data[0].price.unit_amount;
  const own = async () => (await get(vera, '/api/me/subscriptions')).subscriptions[0];
  const change = (tier) => vera.must('PUT', '/api/me/subscriptions/mara', { tier });
  await until('the subscription', async () => (await own())?.price);
  await setPrices(mara, 'eur 900 1800 2500');
  await everywhere('prices', [900, 1800, 2500]);
  await change(1);
  assert.deepEqual([charged(), (await own()).price.minor], [300, 300]);
  assert.deepEqual((await own()).change_prices, [900, 1800, 2500]);

  await cluster.admin('PUT', SETTINGS, { own_price_max_percent: 150 });
  await everywhere('prices', [750, 1500, 2500]);
  const stale = await vera.ask('PUT', '/api/me/subscriptions/mara', { tier: 2, minor: 1800 });
  assert.deepEqual([stale.error, charged()], ['price_changed', 300]);
  await vera.must('PUT', '/api/me/subscriptions/mara', { tier: 2, minor: 1500 });
  assert.equal(charged(), 1500);
});

test('only the user and the operators see payout details', async (t) => {
  const details = 'Mara Öst\nDE89 3704 0044 0532 0130 00';
  const put = (body) => mara.ask('PUT', '/api/me/payout', body);
  assert.equal((await put({ details })).error, 'password_required');
  assert.equal((await put({ details: 'é'.repeat(501), password: PASSWORD })).status, 400);
  const page = await open(t, mara, '/-/go-live/mara/payout');
  await page.getByLabel('Payout details').fill(details);
  await page.locator('[name=password]').fill(PASSWORD);
  await page.keyboard.press('Enter');
  await until('the details', async () => (await get(mara, '/api/me/payout')).details === details);
  assert.equal((await get(vera, '/api/me/payout')).details, '');
  assert.equal((await get(vera, '/api/admin/users/mara/payout')).status, 403);
  assert.equal((await get(mara, '/api/me/export')).payout.details, details);
  const records = await cluster.cli('log', 'consume', '--format=json', 'private');
  assert.match(records, /payee/);
  const plain = ['3704 0044', Buffer.from('3704 0044').toString('hex')];
  assert.ok(plain.every((text) => !records.includes(text)));

  const admin = await open(t, ada, '/-/admin/payouts');
  await admin.use('Payout details');
  await admin.getByText('DE89 3704').waitFor();
  await inspect(admin, 'payee');
  assert.equal((await put({ details: '', password: PASSWORD })).details, '');
});

test('a streamer pages through followers and subscribers', async (t) => {
  const names = ['ann', 'bob', 'cem', 'dia', 'eli'];
  for (const name of names) {
    await (await Member.join(cluster, name)).must('PUT', '/api/channels/mara/follow');
  }
  await buy(vera, 'subscribe', { tier: 1, to: 'ann', anonymous: true });
  async function all(what) {
    const found = [];
    for (let next = ''; next !== null;) {
      const answer = await get(mara, `/api/channels/mara/${what}?limit=2&after=${next}`);
      assert.ok(answer[what].length <= 2);
      found.push(...answer[what].map((x) => x.user));
      ({ next } = answer);
    }
    return found.sort().join();
  }
  await until('the followers', async () => (await all('followers')) === names.join());
  await until('the subscribers', async () => (await all('subscribers')) === 'ann,vera');
  for (const what of ['followers', 'subscribers']) {
    assert.equal((await get(vera, `/api/channels/mara/${what}`)).status, 403);
    assert.equal((await get(mara, `/api/channels/mara/${what}?after=%21`)).status, 400);
  }
  await vera.must('PUT', '/api/channels/mara/follow');
  await vera.must('PUT', '/api/me/shown-name', { shown_name: 'Вера' });
  for (const node of allNodes(cluster)) {
    const list = async () => (await mara.askOf(node, 'GET', '/api/channels/mara/followers')).data;
    await until('the shown name', async () => (await list()).includes('Вера'));
  }
  const page = await open(t, mara, '/-/go-live/mara/supporters');
  for (const name of ['Followers', 'Subscribers']) {
    await page.getByRole('region', { name }).getByText('Вера @vera').waitFor();
  }
  await page.getByRole('region', { name: 'Followers' }).getByText('eli').waitFor();
  await page.getByRole('region', { name: 'Subscribers' }).getByText('Gift').waitFor();
  await inspect(page, 'supporters');
});

test('a viewer finds their tips and gifts, the newest first', async (t) => {
  await buy(vera, 'tip', { minor: 250, text: '<b>Thanks</b>' });
  const { payments } = await get(vera, '/api/me/payments');
  assert.deepEqual(
    payments.map((p) => [p.kind, p.minor, p.to ?? p.text]),
    [
      ['tip', 250, '<b>Thanks</b>'],
      ['gift', 750, 'ann'],
    ],
  );
  assert.deepEqual((await get(mara, '/api/me/payments')).payments, []);
  const page = await open(t, vera, '/-/account/payments');
  await page.getByText('<b>Thanks</b>').waitFor();
  await inspect(page, 'tips-and-gifts');
});

test('an operator finds a payment and refunds it; the staff may not', async (t) => {
  const tim = await Member.join(cluster, 'tim');
  const charge = await buy(tim, 'tip', { minor: 1234 });
  const grant = { channel: 'mara', user: 'tim', key: 'stripe:only-a-name' };
  await cluster.admin('POST', '/api/admin/subs', grant);
  const refunds = '/api/admin/channels/mara/refunds';
  await cluster.cli('user', 'role', 'tim', 'staff');
  assert.equal((await get(tim, '/api/admin/payments')).status, 403);
  assert.equal((await tim.askOf(away, 'POST', refunds, { of: grant.key })).status, 403);
  assert.equal((await ada.must('POST', refunds, { of: grant.key })).refunded_minor, 499);
  assert.equal((await get(ada, '/api/admin/payments?channel=mara')).payments[0].provider, 'manual');

  const page = await open(t, ada, '/-/admin/payments');
  const rows = page.getByRole('region', { name: 'Payments' }).getByRole('listitem');
  await rows.filter({ hasText: 'Gift for ann' }).waitFor();
  await inspect(page, 'payments');
  await page.getByLabel('Name of the payer').fill('tim');
  await until('the payments of tim', async () => (await rows.count()) === 2);
  await rows.filter({ hasText: '€12.34' }).getByRole('button').click();
  await page.getByLabel('Reason').fill('A typing error');
  await inspect(page, 'refund');
  await page.use('Refund €12.34');
  await rows.filter({ hasText: '€12.34 refunded' }).waitFor();
  assert.equal(charge.amount_refunded, 1234);
});

test('a buyer returns only to this site, and is not sold a missing video', async (t) => {
  const uma = await Member.join(cluster, 'uma');
  const id = '0123456789abcdef';
  for (const page of ['//example.org', `vod/${id}/..`, `vod/${id}?x`, 'vod/../../../-/admin']) {
    assert.equal((await uma.order('mara', 'subscribe', { page })).error, 'malformed', page);
  }
  const order = { key: id, minor: 500, page: `clip/${id}` };
  const stranger = { origin: 'https://example.org', authorization: `Bearer ${uma.token}` };
  const { location } = await uma.askOf(away, 'POST', '/api/channels/mara/tip', order, stranger);
  const back = new URL(stripe.sessions[location.split('/').at(-1)].success_url);
  assert.notEqual(back.origin, stranger.origin);
  assert.equal(back.pathname, `/mara/clip/${id}`);

  const relay = await Relay.start(cluster);
  await mara.must('PUT', '/api/channels/mara/audience', { audience: 'subscribers' });
  const recording = `/mara/vod/${id}`;
  for (const node of allNodes(cluster)) {
    await until(`the lock and the relay at ${node.name}`, async () => {
      const { relays } = await ada.askOf(node, 'GET', '/api/admin/relays');
      const { status } = await uma.askOf(node, 'GET', '/api/channels/mara');
      return relays?.length === 1 && status === 403;
    });
  }
  const page = await openAs(t, browser, relay, uma, recording, PHONE);
  await page.getByText('A subscription alone does not unlock this video.').waitFor();
  assert.equal(await page.getByRole('button', { name: 'a month' }).count(), 0);
});
