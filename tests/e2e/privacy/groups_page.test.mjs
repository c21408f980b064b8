// The guide "Stream to a class" in a browser, on a private site.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, pressOn } from '../lib/browser.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { openProvider } from '../lib/provider.mjs';
import { SMALL, studio } from '../lib/recording.mjs';
import { account } from '../lib/room.mjs';

const PASSWORD = 'correct horse';
const PHONE = { viewport: { width: 360, height: 1500 } };
let cluster, node, browser, provider, channel, ann, link;

before(async () => {
  const [port] = await freePorts(1);
  const config = `${SMALL}accounts.signup = closed
oidc.issuer = http://127.0.0.1:${port}
oidc.client = weir
oidc.secret = secret
oidc.name = School`;
  cluster = await Cluster.start(config, undefined, 1);
  [node] = cluster.nodes;
  provider = await openProvider(port, {
    client_id: 'weir',
    client_secret: 'secret',
    redirect_uris: [node.http, node.https].map((origin) => `${origin}/api/oidc/return`),
  });
  browser = await launch();
  channel = await studio(cluster, 'mara');
  ann = await account(cluster, 'ann');
  await account(cluster, 'bob');
  await cluster.admin('POST', '/api/admin/users/bob/password', { password: PASSWORD });
  await cluster.admin('PUT', '/api/admin/site/settings', { group_signup: 'owners' });
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
});
after(async () => {
  await browser?.close();
  await provider?.close();
  await cluster?.stop();
});

async function enter(page, name) {
  await page.locator('[name=name], [name=login]').fill(name);
  await page.locator('[name=password]').fill(PASSWORD);
  await page.keyboard.press('Enter');
}

async function reachesChannel(page) {
  await page.waitForURL('**/mara');
  assert.equal(await page.evaluate(async () => (await fetch('/api/channels/mara')).status), 200);
}

test('a teacher makes a group and a link, pastes a list, and chooses the group', async (t) => {
  const page = await openAs(t, browser, node, channel.owner, '/-/account/groups', PHONE);
  await page.getByLabel('Name of the group').fill('Class 5a');
  await page.use('Create a group');
  await page.getByLabel('Number of people').fill('3');
  await page.use('Create a link');
  link = (await page.getByLabel('Link', { exact: true }).inputValue()).slice(node.http.length);
  await page.getByLabel('User names').fill('Name\tLogin\nA. A.\tann\nB. B.\tbobb\nC. C.\t');
  await page.use('Add');
  await page.getByText('Line 4').waitFor();
  await inspect(page, 'group');
  const buffer = Buffer.from('\ufeffUsername\r\nAnn\r\n', 'utf16le');
  await page.setInputFiles('[type=file]', { name: 'class.csv', mimeType: 'text/csv', buffer });
  await page.getByRole('heading', { name: '1 member' }).waitFor();
  await page.getByText('with another account or a newer link').waitFor();

  await page.goto(`${node.http}/-/go-live/mara/audience`);
  const form = page.locator('form', { has: page.getByLabel('Who may watch') });
  await form.getByLabel('Who may watch').selectOption('invited');
  await pressOn(form.getByLabel('Class 5a'), 'Space');
  await form.getByLabel('Names of invited users').fill('x@example.org\nnobody');
  await page.use('Save');
  await form.getByText('Line 2').waitFor();
  await inspect(page, 'group-audience');
  await form.getByLabel('Names of invited users').fill('Username\n@Ann');
  await page.use('Save');
  await page.getByText('Saved', { exact: true }).waitFor();
  const { guests, groups } = await channel.must('GET', '/audience');
  assert.deepEqual([guests, groups.length], [['ann'], 1]);

  await form.getByLabel('Names of invited users').fill('ann\nbob');
  await page.use('Save');
  await page.getByRole('dialog').getByText('Class 5a, bob, ann').waitFor();
});

test('the link signs a pupil up', async (t) => {
  const page = await openAs(t, browser, node, undefined, link, PHONE);
  await page.getByRole('heading', { name: 'Join Class 5a' }).waitFor();
  await inspect(page, 'join');
  await enter(page, 'cat');
  await reachesChannel(page);
});

test('the link logs a pupil in', async (t) => {
  const page = await openAs(t, browser, node, undefined, link);
  await pressOn(page.locator('a[href^="/-/login"]'));
  await page.locator('[autocomplete=current-password]').waitFor();
  await enter(page, 'bob');
  await reachesChannel(page);
});

test('the link signs a pupil up with SSO', async (t) => {
  const page = await openAs(t, browser, node, undefined, link);
  await page.route(/fonts\.googleapis/, (route) => route.abort()); // of the provider's own pages
  await pressOn(page.getByRole('link', { name: 'School' }));
  await page.locator('[name=login]').waitFor();
  await enter(page, 'dan');
  await page.use('Continue');
  await page.use('Sign up');
  await reachesChannel(page);
});

test('a used link shows no form, and a member can leave', async (t) => {
  const late = await openAs(t, browser, node, undefined, link);
  await late.getByText('This link is used up.').waitFor();
  assert.equal(await late.locator('form').count(), 0);
  const page = await openAs(t, browser, node, ann, '/-/account/groups');
  await page.use('Leave');
  await page.getByText('You are not in any group.').waitFor();
});

test('a new link opens the channel that admits the group', async (t) => {
  const { owner } = await studio(cluster, 'nora');
  await cluster.create('/api/admin/channels', { name: 'physics', owner: 'nora' });
  const { id } = await cluster.admin('POST', '/api/admin/groups', { name: '6b', owner: 'nora' });
  const audience = { audience: 'invited', groups: [id] };
  await cluster.admin('PUT', '/api/admin/channels/physics/audience', audience);
  const page = await openAs(t, browser, node, owner, '/-/account/groups', PHONE);
  await page.locator('li', { hasText: '6b' }).getByRole('button').click();
  const field = page.getByLabel('Channel that it opens');
  await until('the channel', async () => (await field.inputValue()) === 'physics');
});
