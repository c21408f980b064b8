// The set-up asks what the site is for, and the first steps follow from the answer.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster } from '../lib/cluster.mjs';
import { PASSWORD } from '../lib/members.mjs';

let browser;
before(async () => (browser = await launch()));
after(() => browser?.close());

const link = (page, name) => page.getByRole('link', { name, exact: true });

async function openSetup(t, config = '', nodes = 1) {
  const cluster = await Cluster.start(config, undefined, nodes);
  t.after(() => cluster.stop());
  const { setup_code: code } = await cluster.admin('GET', '/api/admin/setup');
  const page = await openAs(t, browser, cluster.nodes[0], undefined, `/-/setup#${code}`);
  await page.locator('[name=name]').fill('Ada');
  await page.locator('[name=password]').fill(PASSWORD);
  return { cluster, page };
}

async function signUpFor(page, purpose) {
  await page.getByRole('radio', { name: purpose }).check();
  await page.use('Sign up');
}

async function stateOf(cluster) {
  const { settings } = await cluster.admin('GET', '/api/admin/site/settings');
  const { channels } = await cluster.admin('GET', '/api/admin/channels');
  const { private: isPrivate } = await cluster.admin('GET', '/api/admin/audience');
  const { signup, streamers, home_channel: home } = settings;
  return { isPrivate, signup, streamers, home, channels: channels.length };
}

async function walkSteps(page, ids) {
  for (const id of ids) {
    await link(page, 'Next step').click();
    await page.locator(`[data-page=${id}]`).waitFor();
  }
  await inspect(page, 'last-step');
  await link(page, 'To the studio').click();
  await page.getByRole('button', { name: 'Create a stream key' }).waitFor();
}

test('a community is open, and no purpose is chosen by default', async (t) => {
  const { cluster, page } = await openSetup(t);
  await page.use('Sign up');
  await page.getByRole('alert').getByText('Choose one of these.').waitFor();
  await inspect(page, 'no-purpose');
  await signUpFor(page, 'Community');
  await page.getByText('Your site is public').waitFor();
  const open = { isPrivate: false, signup: 'open', streamers: 'everyone', home: '', channels: 1 };
  assert.deepEqual(await stateOf(cluster), open);
  await walkSteps(page, ['site', 'pages', 'mail', 'prices']);
});

test('the site of one streamer opens on the channel, and hides Go live from others', async (t) => {
  const { cluster, page } = await openSetup(t);
  await signUpFor(page, 'One streamer');
  await page.getByText('Your site is public').waitFor();
  const own = { isPrivate: false, signup: 'open', streamers: 'chosen', home: 'ada', channels: 1 };
  assert.deepEqual(await stateOf(cluster), own);
  assert.equal(await link(page, 'Go live').count(), 1);
  const visitor = await openAs(t, browser, cluster.nodes[0], undefined, '/');
  await link(visitor, 'Channels').waitFor();
  assert.equal(await visitor.locator('a[href^="/-/go-live"]').count(), 0);
});

test('a school gets no channel until it is private, and a failure is shown', async (t) => {
  const { cluster, page } = await openSetup(t, 'accounts.signup = open', 3);
  const failure = { status: 500, json: { error: 'internal', message: 'The disk is full.' } };
  await page.route('**/api/admin/audience', (route) => route.fulfill(failure));
  await page.getByRole('radio', { name: 'School or club' }).check();
  await page.getByText('Invited people').waitFor();
  await page.use('Sign up');
  await page.getByText('the set-up is not finished').waitFor();
  assert.match(await page.locator('ol').innerText(), /Done\s+Who can watch\s+To do/);
  await inspect(page, 'setup-failed');
  const school = { signup: 'invitation', streamers: 'chosen', home: '' };
  assert.deepEqual(await stateOf(cluster), { ...school, isPrivate: false, channels: 0 });
  const { steps } = await cluster.admin('GET', '/api/admin/first-steps');
  const privacy = steps.find(({ name }) => name === 'privacy');
  assert.deepEqual([privacy.done, privacy.optional], [false, false]);

  await page.unroute('**/api/admin/audience');
  await page.use('Try again');
  await page.getByText('Your site is private').waitFor();
  assert.deepEqual(await stateOf(cluster), { ...school, isPrivate: true, channels: 1 });
  await inspect(page, 'school-steps');
  await walkSteps(page, ['site', 'pages', 'mail', 'groups']);
});

async function describeOrganisation(page, channel) {
  await page.getByRole('radio', { name: 'Organisation' }).check();
  await page.getByLabel('Name of the organisation').fill('Avon Town Council');
  await page.getByLabel('Short name').fill(channel);
}

test('an organisation gets a channel of its own name, without a chat', async (t) => {
  const { cluster, page } = await openSetup(t);
  await describeOrganisation(page, 'town hall');
  await page.use('Sign up');
  await page.locator('[name=channel][aria-invalid]').waitFor();
  await inspect(page, 'organisation');
  await page.getByLabel('Short name').fill('Council');
  await page.use('Sign up');
  await page.getByText('Your site is public').waitFor();
  const own = { isPrivate: false, signup: 'open', streamers: 'chosen', channels: 1 };
  assert.deepEqual(await stateOf(cluster), { ...own, home: 'council' });
  const { owner, settings } = await cluster.nodes[0].json('/api/channels/council');
  assert.deepEqual([owner, settings.chat_off], ['ada', true]);
  await walkSteps(page, ['site', 'pages', 'mail', 'prices']);
  const visitor = await openAs(t, browser, cluster.nodes[0], undefined, '/');
  await visitor.locator('#main').getByText('Avon Town Council').first().waitFor();
  assert.equal(await visitor.getByRole('log').count(), 0);
});

test('an organisation can correct a name that the site refuses, and keep the chat', async (t) => {
  const { cluster, page } = await openSetup(t);
  await describeOrganisation(page, 'embed');
  await page.getByRole('switch', { name: 'Let viewers chat' }).check();
  await page.use('Sign up');
  await page.getByText('the set-up is not finished').waitFor();
  await inspect(page, 'organisation-refused');
  await page.getByLabel('Short name').fill('council');
  await page.use('Try again');
  await page.getByText('Your site is public').waitFor();
  const { home, channels } = await stateOf(cluster);
  const { settings } = await cluster.nodes[0].json('/api/channels/council');
  assert.deepEqual([home, channels, Boolean(settings.chat_off)], ['council', 1, false]);
});
