// The web app's forms and lists: one Save, errors at fields, unsaved edits, pages, and Back.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openPage } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Member } from '../lib/members.mjs';

const USERS = Array.from({ length: 110 }, (_, i) => `user${100 + i}`);
let cluster, browser, node, ada;

before(async () => {
  cluster = await Cluster.start(`accounts.signup = open
payments.provider = test
payments.prices = eur 499 999 2499
limits.request_ms_per_address = 0`);
  [node] = cluster.nodes;
  await until('the newest fold rules', () => cluster.admin('GET', '/api/admin/invitations'));
  ada = await Member.join(cluster, 'ada');
  await cluster.admin('PUT', '/api/admin/users/ada/role', { role: 'operator' });
  for (const name of ['ada', 'club'])
    await cluster.admin('POST', '/api/admin/channels', { name, owner: 'ada' });
  for (const name of USERS) await cluster.admin('POST', '/api/admin/users', { name });
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (t, path, options) => openAs(t, browser, node, ada, path, options);
const textbox = (page, name) => page.getByRole('textbox', { name, exact: true });
const storedPage = async (name) => (await node.json(`/api/site/pages/${name}`)).text;

/** Does something that asks a question, and answers it. */
async function answer(page, reply, action) {
  page.removeAllListeners('dialog');
  await Promise.all([page.waitForEvent('dialog').then((dialog) => dialog[reply]()), action()]);
}

function requestsOf(page, part) {
  const urls = [];
  page.on('request', (request) => request.url().includes(part) && urls.push(request.url()));
  return urls;
}

/** Adds members to the response for `path`, with any query. */
async function amend(page, path, members) {
  const json = { ...(await ada.must('GET', path)), ...members };
  const isMeant = (url) => url.pathname === path.split('?')[0];
  await page.route(isMeant, (route) => route.fulfill({ json }));
}

/** The text that describes the focused field, once that is invalid. */
function errorAt(page, name) {
  return page.locator(`[name=${name}][aria-invalid=true]:focus`).evaluate((field) => {
    const [id] = field.getAttribute('aria-describedby').split(' ');
    return document.getElementById(id).textContent;
  });
}

test('one Save sends the edited parts, and reports the one that fails', async (t) => {
  const page = await open(t, '/-/admin/pages');
  const sent = [];
  page.on(
    'request',
    (r) =>
      r.method() === 'PUT' && r.url().includes('/pages/') && sent.push(r.url().split('/').pop()),
  );
  await textbox(page, 'Contact').fill('Our street');
  await textbox(page, 'Rules').fill('x '.repeat(25_000));
  await page.use('Save');
  await page.getByText('Only some changes were saved').waitFor();
  assert.match(await errorAt(page, 'text'), /48,000 bytes/);
  assert.equal((await textbox(page, 'Rules').inputValue()).length, 50_000);
  await textbox(page, 'Rules').fill('Be kind');
  await page.use('Save');
  await page.getByText('Saved', { exact: true }).waitFor();
  assert.deepEqual(sent, ['contact', 'rules']);
  assert.deepEqual(
    [await storedPage('contact'), await storedPage('rules')],
    ['Our street', 'Be kind'],
  );
  page.removeAllListeners('dialog'); // a question would now be declined
  await openPage(page, 'users');
});

test('links, Back and a reload ask before edits are lost', async (t) => {
  const page = await open(t, '/-/admin/users');
  await openPage(page, 'site');
  const name = textbox(page, 'Name of the site');
  await name.fill('Harbour');
  const back = () => page.evaluate(() => history.back());
  const link = () => page.locator('.page-links a[href$="/pages"]').click();
  const reload = () => page.evaluate(() => location.reload());
  for (const leave of [link, back, reload, back]) {
    await answer(page, 'dismiss', leave);
    await until('the same URL', () => page.evaluate(() => location.pathname === '/-/admin/site'));
    assert.equal(await name.inputValue(), 'Harbour');
  }
  await answer(page, 'accept', back);
  await page.locator('table.users').waitFor();
});

test('edits that stay on the screen after the question can still be saved', async (t) => {
  const page = await open(t, '/-/admin/pages?from=mail');
  await textbox(page, 'Contact').fill('Another street');
  await answer(page, 'accept', () => page.locator('.page-links a[href$="/pages"]').click());
  await page.use('Save');
  await until('the text', async () => (await storedPage('contact')) === 'Another street');
});

test('tabs and dialogs ask too, but not after the edit was taken back', async (t) => {
  const page = await open(t, '/-/account');
  const tab = () => page.getByRole('tab', { name: 'Tokens' }).click();
  await page.getByLabel('Display name').fill('Ada L.');
  await answer(page, 'dismiss', tab);
  await page.getByLabel('Display name').fill('');
  await tab();
  await page.use('New token');
  const name = page.locator('dialog[open] [name=name]');
  await name.fill('Bot');
  const escape = () => name.press('Escape');
  for (const close of [escape, escape, () => page.use('Close')]) {
    await answer(page, 'dismiss', close);
    assert.equal(await name.inputValue(), 'Bot');
  }
  await answer(page, 'accept', escape);
  await page.locator('dialog').waitFor({ state: 'detached' });
});

test("errors are at their fields, in the reader's language", async (t) => {
  const page = await open(t, '/-/go-live/ada/look', { locale: 'de' });
  await page.locator('[name=address]').fill('club');
  await page.keyboard.press('Enter');
  assert.match(await errorAt(page, 'address'), /vergeben/);
  await inspect(page, 'form-error');
  await openPage(page, 'moderators');
  await page.locator('[name=user]').fill('nobody');
  await page.keyboard.press('Enter');
  assert.match(await errorAt(page, 'user'), /Namen/);

  await page.goto(`${node.http}/-/admin/policy`);
  await page.getByPlaceholder('Kein Limit').fill('-1');
  await page.locator('[name=channels_per_user]').fill('101');
  await page.use('Speichern');
  assert.match(await errorAt(page, 'channels_per_user'), /Maximum ist 100/);
  assert.equal(await page.locator('[aria-invalid]').count(), 2);
});

test('a list survives a failed page, and Back restores it with its position', async (t) => {
  const page = await open(t, '/-/admin/users');
  const rows = page.locator('.users tbody tr');
  await page.locator('.find').fill('user');
  await rows.first().getByText('user100').waitFor();
  await page.route('**/api/admin/users?*', (route) =>
    route.fulfill({ status: 429, json: { error: 'rate_limited' } }),
  );
  await page.use('Show more');
  await page.locator('.note.err').waitFor();
  assert.equal(await rows.count(), 50);
  await page.unrouteAll();
  const asked = requestsOf(page, '/api/admin/users?');
  await page.use('Try now');
  await rows.nth(99).waitFor();
  assert.equal(asked.length, 1, 'the shown page stays as it is');
  await page.use('Show more');
  await rows.nth(109).waitFor();
  await page.evaluate(() => scrollTo(0, 5000));
  await page.locator('a.logo').dispatchEvent('click');
  await rows.first().waitFor({ state: 'detached' });
  await page.goBack();
  await until('the position', () => page.evaluate(() => scrollY === 5000));
  assert.equal(await rows.count(), 110);
  assert.equal(await page.locator('.find').inputValue(), 'user');
});

test('Save does not claim an unsent list, and logging out asks first', async (t) => {
  await ada.must('POST', '/api/admin/groups', { name: 'Choir' });
  const page = await open(t, '/-/admin/groups');
  await page.locator('.panel li', { hasText: 'Choir' }).getByRole('button').first().click();
  await page.locator('[name=list]').fill('user100');
  await page.use('Save');
  await page.locator('.toast', { hasText: 'changes to save' }).waitFor();
  assert.equal(await page.locator(':focus').innerText(), 'Add');
  await page.use('Your menu');
  await answer(page, 'dismiss', () => page.use('Log out'));
  assert.equal(await page.evaluate(async () => (await fetch('/api/me')).status), 200);
});

test('an unconfirmed address can get its link again', async (t) => {
  const page = await open(t, '/');
  await amend(page, '/api/site', { mail: true });
  await amend(page, '/api/me', { email: 'ada@example.org', verified: false });
  await page.route('**/api/me/email', (route) => route.fulfill({ json: {} }));
  await page.goto(`${node.http}/-/account`);
  await page.use('Send the link');
  await page.locator('dialog [name=password]').fill('her password');
  await inspect(page, 'link-again');
  const sent = page.waitForRequest('**/api/me/email');
  await page.locator('dialog .btn.main').click();
  assert.equal((await sent).postDataJSON().email, 'ada@example.org');
});

test('a list says that its personal part has failed, and ends with the log-in', async (t) => {
  const page = await open(t, '/');
  await amend(page, '/api/channels/club/clips', { is_partial: true });
  await page.route('**/club/clips?*personal=1', (route) =>
    route.fulfill({ status: 429, json: { error: 'rate_limited' } }),
  );
  await page.goto(`${node.http}/club/clips`);
  await page.getByText('Some entries may be missing').waitFor();

  await amend(page, '/api/me/search?q=only', { categories: [{ name: 'Only for Ada' }] });
  await page.goto(`${node.http}/-/search?q=only`);
  await page.getByText('Only for Ada').waitFor();
  await page.context().clearCookies();
  await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
  await page.getByText('Only for Ada').waitFor({ state: 'detached' });
});

test("the site's lists say when they lack a partition", async (t) => {
  for (const [path, list] of [
    ['/-/search?q=chess', '/api/me/search?q=chess'],
    ['/', '/api/me/videos'],
    ['/', '/api/streams'],
    ['/category/chess', '/api/streams'],
    ['/category/chess', '/api/me/search?q=chess'],
  ]) {
    const page = await open(t, '/healthz');
    await amend(page, list, { incomplete: true });
    await page.goto(node.http + path);
    await page.getByText('Some entries may be missing').waitFor();
    await page.close();
  }
});

test('the URL of a deleted video does not read the whole library', async (t) => {
  const page = await open(t, '/-/account');
  const asked = requestsOf(page, '/broadcasts?limit=100');
  await page.goto(`${node.http}/club/vod/${'1'.repeat(16)}`);
  await page.locator('.empty h1').waitFor();
  assert.deepEqual(asked, []);
});

test('a user who may not stream is offered no channel', async (t) => {
  const allow = (streamers) => ada.must('PUT', '/api/admin/site/settings', { streamers });
  await allow('chosen');
  t.after(() => allow('everyone'));
  const page = await openAs(t, browser, node, await Member.join(cluster, 'pupil'), '/-/account');
  await page.getByLabel('Display name').waitFor();
  assert.equal(await page.getByText('Create your channel').count(), 0);
});

async function walk(path, member, limit) {
  const pages = [];
  for (let next = ''; next !== null;) {
    const page = await ada.must('GET', `${path}limit=${limit}&after=${next}`);
    pages.push(page[member]);
    ({ next } = page);
  }
  assert.ok(pages.length > 1, path);
  return pages.flat();
}

test('payments and invitations have pages, also where several have one time', async () => {
  const grant = (user, i) =>
    cluster.admin('POST', '/api/admin/subs', { channel: i % 2 ? 'ada' : 'club', user, key: user });
  for (let i = 0; i < USERS.length; i += 10) await Promise.all(USERS.slice(i, i + 10).map(grant));
  const payments = await until('all grants', async () => {
    const found = await walk('/api/admin/payments?', 'payments', 7);
    return found.length >= USERS.length && found;
  });
  assert.deepEqual(payments.map(({ user }) => user).sort(), USERS);
  assert.equal((await walk('/api/admin/payments?channel=club&', 'payments', 7)).length, 55);
  assert.equal((await ada.must('GET', '/api/admin/payments')).payments.length, 100);
  assert.equal((await ada.ask('GET', '/api/admin/payments?after=x')).field, 'after');

  const ben = await Member.join(cluster, 'ben');
  await ben.must('POST', '/api/channels', {});
  for (const minor of [100, 200, 300]) {
    await (await ada.order('ben', 'tip', { minor })).pay();
    await ada.must('POST', '/api/admin/invitations', {});
  }
  assert.equal((await walk('/api/admin/invitations?', 'invitations', 1)).length, 3);
  const tips = async () => (await walk('/api/me/payments?', 'payments', 2)).map((p) => p.minor);
  await until('the tips', async () => String(await tips()) === '300,200,100');
});
