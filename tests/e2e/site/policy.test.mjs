// The operator's rules, set on the page of a running site, and its first steps.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Member, PASSWORD } from '../lib/members.mjs';
import { Person } from '../lib/people.mjs';
import { knownEverywhere } from '../lib/room.mjs';

const SETTINGS = '/api/admin/site/settings';
const PHONE = { viewport: { width: 390, height: 844 } };
let cluster, browser, ada, ben;

before(async () => {
  cluster = await Cluster.start(`payments.provider = test
payments.prices = eur 499 999 2499
payments.share = 60
media.quota_mib = 900
limits.request_ms_per_address = 0`);
  await until('the newest fold rules', () => cluster.admin('PUT', SETTINGS, { signup: '' }));
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function everywhere(wanted) {
  for (const node of cluster.nodes) {
    await until(`${JSON.stringify(wanted)} at ${node.name}`, async () => {
      const { settings } = await cluster.admin('GET', SETTINGS, undefined, node);
      return Object.entries(wanted).every(([name, value]) => settings[name] === value);
    });
  }
}

async function set(values) {
  await ada.must('PUT', SETTINGS, values);
  await everywhere(values);
}

const signUp = (name) =>
  new Person(cluster).ask('POST', '/api/signup', { name, password: PASSWORD });
const open = (t, person, path) => openAs(t, browser, cluster.nodes[0], person, path, PHONE);

async function stepsDone() {
  const { steps } = await ada.must('GET', '/api/admin/first-steps');
  return steps.filter((step) => step.done).map((step) => step.name);
}

test('a new site leads to its setup, and then to the first steps', async (t) => {
  const visitor = await open(t, undefined, '/');
  await visitor.getByText('This site has no operator yet').waitFor();
  await inspect(visitor, 'no-operator');
  const { setup_code } = await cluster.admin('GET', '/api/admin/setup');
  ada = await Member.join(cluster, 'ada', { setup_code });
  for (const node of cluster.nodes) {
    await until('the role', async () => (await ada.askOf(node, 'GET', SETTINGS)).status === 200);
  }
  assert.deepEqual(await stepsDone(), ['prices']);
  const page = await open(t, ada, '/-/go-live');
  await page.getByText('Steps left to set up your site: 4').waitFor();
  await page.getByRole('link', { name: 'First steps' }).click();
  await page.getByRole('link', { name: 'Choose who may sign up' }).waitFor();
  await inspect(page, 'first-steps');
  await set({ name: 'Harbour School' });
  assert.deepEqual(await stepsDone(), ['look', 'prices']);
});

test('the file decides who signs up until the page does, and again afterwards', async (t) => {
  assert.equal((await signUp('early')).error, 'closed');
  const page = await open(t, ada, '/-/admin/access');
  const mode = page.getByLabel('Who may sign up');
  assert.equal(await mode.locator(':checked').innerText(), 'Default: Nobody');
  await mode.selectOption('open');
  await page.use('Save');
  await everywhere({ signup: 'open', streamers: '' });
  await inspect(page, 'policy-people');
  ben = await Member.join(cluster, 'ben');
  assert.ok((await stepsDone()).includes('signup'));
  await page.reload();
  assert.equal(await mode.inputValue(), 'open');
  await mode.selectOption('');
  await page.use('Save');
  await everywhere({ signup: '' });
  assert.equal((await signUp('late')).error, 'closed');
  assert.match((await ada.ask('PUT', SETTINGS, { signup: 'provider' })).message, /oidc.issuer/);
  assert.equal((await ben.ask('PUT', SETTINGS, { signup: 'open' })).status, 403);
  assert.equal((await ben.ask('GET', '/api/admin/first-steps')).status, 403);
});

test('an operator chooses who streams, and sets quotas', async (t) => {
  await set({ streamers: 'chosen' });
  assert.equal((await ben.ask('POST', '/api/channels', {})).error, 'streamers_chosen');
  const page = await open(t, ada, '/-/admin/channels');
  await page.use('New channel');
  await page.getByLabel('Owner').fill('Ben');
  await page.use('Save');
  await knownEverywhere(cluster, 'ben');
  assert.ok((await stepsDone()).includes('channel'));

  const quota = async () => (await ben.must('GET', '/api/channels/ben/storage')).quota_mib;
  assert.equal(await quota(), 900);
  await set({ streamers: '', channels_per_user: '2', quota_mib: '0' });
  assert.equal(await quota(), 0);
  await ben.must('POST', '/api/channels', { name: 'ben_two' });
  assert.equal((await ben.ask('POST', '/api/channels', { name: 'ben_three' })).error, 'limit');
});

test('streamers choose from the list of categories', async (t) => {
  const choose = (category) => ben.ask('POST', '/api/channels/ben', { category });
  await ada.must('PUT', SETTINGS, { categories: ' Maths \r\n\r\nmaths\r\nÉtudes' });
  await everywhere({ categories: 'Maths\nÉtudes' });
  assert.equal((await choose('MATHS')).category, 'Maths');
  assert.equal((await choose('Chess')).category, 'Chess');
  await set({ category_choice: 'listed' });
  assert.equal((await choose('Poker')).error, 'category');
  const keeps = async () => (await choose('Chess')).status === 200;
  await until('a category that has left the list', keeps);
  const page = await open(t, ben, '/-/go-live/ben');
  const list = page.locator('select[name=category]');
  assert.equal(await list.inputValue(), 'Chess');
  await list.selectOption('Études');
  await list.locator('xpath=ancestor::form').getByText('Save').click();
  const shown = async () => (await ben.must('GET', '/api/channels/ben')).category;
  await until('the category', async () => (await shown()) === 'Études');
  assert.equal((await ada.ask('PUT', SETTINGS, { categories: 'x'.repeat(65) })).status, 400);
});

test('prices and the share change without a restart', async (t) => {
  const page = await open(t, ada, '/-/admin/prices');
  await page.getByText('The prices of the configuration file apply.').waitFor();
  await page.getByLabel('Tier 1').fill('3,50');
  await page.getByLabel('Add a currency').selectOption('jpy');
  for (const tier of [1, 2, 3]) await page.locator(`[name=jpy${tier}]`).fill(`${tier}00`);
  await page.getByLabel('The streamer’s share').fill('80');
  await page.use('Save');
  await everywhere({ prices: 'eur 350 999 2499, jpy 100 200 300', share_percent: '80' });
  await inspect(page, 'policy-prices');
  await (await ada.order('ben', 'subscribe', { tier: 1 })).pay();
  const owed = async () => (await ben.must('GET', '/api/channels/ben/earnings')).owed.eur?.minor;
  assert.equal(await until('the payment', owed), 280);

  await page.use('Use the file’s prices');
  await everywhere({ prices: '' });
  const { payments } = await cluster.nodes[1].json('/api/site');
  assert.deepEqual(payments.prices, [{ currency: 'eur', digits: 2, tiers: [499, 999, 2499] }]);
  for (const prices of ['eur 4.99 9.99 24.99', 'eur 5 10 25', 'xyz 499 999 2499', '€'.repeat(30)]) {
    assert.equal((await ada.ask('PUT', SETTINGS, { prices })).error, 'malformed', prices);
  }
});

test('the staff sees how many reports are open', async (t) => {
  await ben.must('POST', '/api/reports', { channel: 'ben_two', user: 'ada', reason: 'Rude' });
  const page = await open(t, ada, '/-/admin/subscriptions');
  await page.use('Administration');
  await page.getByRole('link', { name: 'Moderation (1)' }).waitFor();
  await page.getByRole('listitem').filter({ hasText: 'ada in the channel ben' }).waitFor();
  await inspect(page, 'all-subscriptions');
  await page.getByLabel('Name of a channel').fill('ben_two');
  await page.getByText('Nobody yet.').waitFor();
});
