// The cookies of a log-in, a server on a sibling name, and the page around a new password.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { launch, openAs, openTab } from '../lib/browser.mjs';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { publicCertificate, publicName } from '../lib/names.mjs';
import { Relay, UNCHECKED } from '../lib/relay.mjs';

const BROWSER = { 'user-agent': 'Mozilla/5.0' };
const NEW_PASSWORD = 'eleven noisy swallows';

let cluster, node, relay, browser, eve;
before(async () => {
  cluster = await Cluster.start(`${OPEN_SITE}\n${UNCHECKED}`);
  [node] = cluster.nodes;
  relay = await Relay.start(cluster, { https: true });
  browser = await launch();
  eve = await Member.streamer(cluster, 'eve');
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const userAt = async (at, headers) =>
  (await (await fetch(`${at.http}/api/me`, { headers })).json()).user;
const userOf = (page) => page.evaluate(async () => (await (await fetch('/api/me')).json()).user);

async function chatUserAt(at, headers) {
  const chat = await Chat.open(at.ws, { tls: { origin: at.http, headers } });
  await chat.ask('color', { color: '' });
  await chat.close();
  return chat.received.find(({ type }) => type === 'authed')?.user;
}

async function logIn(page, name) {
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Password').fill(PASSWORD);
  await page.use('Log in');
  await page.getByRole('button', { name: 'Your menu' }).waitFor();
}

async function say(page, text) {
  await page.getByLabel('Message', { exact: true }).fill(text);
  await page.keyboard.press('Enter');
  await page.locator('.message', { hasText: text }).waitFor();
}

test('the cookies have their attributes, and a log-out deletes all', async () => {
  const user = new Member(cluster);
  const login = { name: 'eve', password: PASSWORD };
  const lines = ({ headers }) => headers['set-cookie'].map((line) => line.replace(/=[^;]*/, ''));
  const expected = (age) =>
    ['__Host-', ''].flatMap((prefix) => [
      `${prefix}weir_session; Path=/; Max-Age=${age}; HttpOnly; SameSite=Lax; Secure`,
      `${prefix}weir_user; Path=/; Max-Age=${age}; SameSite=Lax; Secure`,
    ]);
  assert.deepEqual(lines(await user.must('POST', '/api/login', login)), expected(30 * 86_400));
  assert.deepEqual(lines(await user.must('POST', '/api/logout', {})), expected(0));
  const plain = await fetch(`${node.inner}/api/login`, {
    method: 'POST',
    body: JSON.stringify(login),
  });
  assert.doesNotMatch(plain.headers.get('set-cookie'), /__Host-|Secure/);
  const [cookie] = plain.headers.get('set-cookie').split(';');
  assert.equal(await userAt({ http: node.inner }, { ...BROWSER, cookie }), 'eve');
  assert.equal(await userAt(node, { ...BROWSER, cookie }), undefined);
  // A proxy that ends TLS, but is not in http.trusted_proxies.
  const proxy = {
    http: node.inner.replace('http:', 'https:'),
    ws: `${node.inner.replace('http:', 'ws:')}/chat`,
  };
  assert.equal(await chatUserAt(proxy, { ...BROWSER, cookie }), 'eve');
});

test('a refusal names the cookie that is missing or ambiguous', async () => {
  const plain = `weir_session=${eve.token}`;
  const cases = [
    [{ ...BROWSER, cookie: plain }, /__Host-weir_session is missing/],
    [{ cookie: `${plain}; weir_session=x` }, / weir_session was sent with different/],
    [{ cookie: `__Host-${plain}; __Host-weir_session=x` }, /__Host-weir_session was sent/],
  ];
  for (const path of ['/api/me', '/api/admin/subs']) {
    for (const [headers, expected] of cases) {
      const answer = await fetch(node.http + path, { headers });
      assert.equal(answer.status, 401);
      assert.match((await answer.json()).message, expected);
    }
  }
});

test('from a browser, the cookie without the prefix counts only for an older log-in', async () => {
  const ann = await Member.join(cluster, 'ann');
  // This is the record that an older version writes for a log-in.
  const older = await cluster.create('/api/admin/users/ann/tokens', { scopes: ['session'] });
  const program = await eve.must('POST', '/api/me/tokens', { scopes: ['account', 'chat'] });
  const plain = ({ token }) => `weir_session=${token}`;
  const cases = [
    [BROWSER, plain(older), 'ann'],
    [BROWSER, plain(eve), undefined],
    [BROWSER, plain(program), undefined],
    [BROWSER, `${plain(older)}; ${plain(eve)}`, undefined],
    [BROWSER, `${plain(eve)}; ${ann.cookie}`, 'ann'],
    [BROWSER, `${plain(older)}; ${eve.cookie}`, 'eve'],
    [{}, plain(eve), 'eve'],
    [{}, `${plain(eve)}; ${plain(eve)}`, 'eve'],
    [BROWSER, `${eve.cookie}; ${eve.cookie}`, 'eve'],
  ];
  for (const at of [node, relay]) {
    for (const [i, [client, cookie, user]] of cases.entries()) {
      assert.equal(await userAt(at, { ...client, cookie }), user, `${at.name} ${i}`);
      assert.equal(await chatUserAt(at, { ...client, cookie }), user, `chat of ${at.name} ${i}`);
    }
  }
  assert.equal(
    (await eve.ask('GET', '/api/me', undefined, { cookie: plain(eve), 'sec-fetch-site': 'none' }))
      .status,
    401,
  );
});

/** Its page tries to log the visitor in as eve, for the whole domain. Returns its address. */
async function startSibling(t) {
  const cookies = ['', '__Host-', '=__Host-'].flatMap((prefix) =>
    [
      `weir_session=${eve.token}; Path=/api`,
      'weir_user=eve; Path=/',
      `weir_session=${eve.token}; Path=/chat`,
    ].map((cookie) => `${prefix}${cookie}; Domain=${publicName('')}; Secure`),
  );
  const pem = publicCertificate();
  const server = createServer({ key: pem, cert: pem }, (_, response) => {
    response.writeHead(200, { 'Content-Type': 'text/html', 'Set-Cookie': cookies }).end('sibling');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return `https://${publicName('sibling')}:${server.address().port}`;
}

test('a sibling name can neither set the log-in nor use it, but can use a token', async (t) => {
  const bob = await Member.join(cluster, 'bob');
  const page = await openAs(t, browser, node, undefined, '/healthz');
  const sibling = await page.context().newPage();
  await sibling.goto(await startSibling(t));
  const sent = await page.context().cookies(`${node.http}/api/me`);
  assert.ok(sent.some(({ value }) => value === eve.token));
  assert.equal(await userOf(page), undefined);
  await page.goto(`${node.http}/-/login`);
  await logIn(page, 'bob');
  await sibling.reload();
  await page.goto(`${node.http}/eve`);
  await say(page, 'still myself');
  await page.locator('.message', { hasText: /bob.*still myself/ }).waitFor();

  const ask = (path, options) =>
    sibling.evaluate(
      ([url, init]) =>
        fetch(url, init).then(
          (answer) => answer.status,
          () => 'blocked',
        ),
      [node.http + path, options],
    );
  assert.equal(await ask('/api/me', { credentials: 'include' }), 'blocked');
  assert.equal(await ask('/api/me', { headers: { Authorization: `Bearer ${bob.token}` } }), 200);
  await ask('/api/logout', { method: 'POST', credentials: 'include', mode: 'no-cors' });
  assert.equal(await userOf(page), 'bob');
});

async function submitPassword(page) {
  await page.use('Change');
  await page.locator('[name=old]').fill(PASSWORD);
  await page.locator('[name=password]').fill(NEW_PASSWORD);
  await page.getByRole('switch', { name: 'Also end all tokens' }).check();
  if (process.env.WEIR_SHOTS)
    await page.screenshot({ path: join(process.env.WEIR_SHOTS, 'password.png') });
  await page.use('Save');
}

test('the page ends the tokens with a new password, and all its tabs stay logged in', async (t) => {
  const cleo = await Member.join(cluster, 'cleo');
  await cleo.must('POST', '/api/me/tokens', {});
  const page = await openAs(t, browser, node, cleo, '/-/account/security');
  const tab = await page.context().newPage();
  await tab.goto(`${node.http}/eve`);
  await say(tab, 'before the change');
  await submitPassword(page);
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  assert.equal(await userOf(page), 'cleo');
  assert.equal((await cleo.ask('GET', '/api/me')).status, 401);
  const { tokens } = await cluster.admin('GET', '/api/admin/users/cleo/tokens');
  assert.deepEqual(
    tokens.map(({ scopes }) => scopes),
    [['session']],
  );
  await say(tab, 'after the change');
});

/** A page that has its pass, and all its screens. */
async function openPrepared(t, person, path) {
  const page = await openAs(t, browser, node, person, '/healthz');
  const issued = page.waitForResponse((r) => r.url().endsWith('/api/me/pass') && r.ok());
  await page.goto(node.http + path);
  await issued;
  await page.locator('html[data-prepared]').waitFor();
  return page;
}

test('on a site with relays, an owner gives roles in the chat of the page', async (t) => {
  await cluster.user('friend');
  const page = await openPrepared(t, eve, '/eve');
  await say(page, 'the owner');
  await page.getByLabel('Message', { exact: true }).fill('/mod friend ');
  await page.keyboard.press('Enter');
  await until('the role', async () => (await eve.must('GET', '/api/channels/eve/roles')).roles[0]);
});

test('without its node the page says what to do, and uses the cookie again later', async (t) => {
  const [dan, fay] = [await Member.join(cluster, 'dan'), await Member.join(cluster, 'fay')];
  const hurried = await openPrepared(t, dan, '/-/account/security');
  const patient = await openPrepared(t, fay, '/-/account/tokens');
  await node.kill();
  await patient.use('New token');
  await patient.getByRole('dialog').locator('[name=name]').fill('bot');
  await patient.keyboard.press('Enter');
  await patient.getByText('log out and in again').waitFor();

  await hurried.use('Your menu');
  await hurried.use(/^Log out$/);
  await hurried.waitForURL(`${node.http}/`);
  await hurried.getByRole('link', { name: 'Log in', exact: true }).click();
  await logIn(hurried, 'dan');
  await hurried.use('Your menu');
  await hurried.locator('a[href="/-/account"]').first().click();
  await openTab(hurried, 'Security');
  await submitPassword(hurried);
  await hurried.getByRole('dialog').waitFor({ state: 'detached' });

  node.start();
  await cluster.settled();
  await until('the cookie', async () => (await userOf(hurried)) === 'dan');
  await patient.getByRole('dialog').locator('[name=name]').press('Enter');
  await until('the token', async () => (await fay.must('GET', '/api/me/tokens')).tokens.length > 1);
});
