// People stay logged in, and can log in, when the node that served their page dies.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';

const PASSWORD = 'correct horse battery';
let browser;
before(async () => {
  browser = await launch();
});
after(() => browser?.close());

async function start(t, options) {
  const cluster = await Cluster.start('chat.rate_ms = 0', undefined, 3, options);
  t.after(() => cluster.stop());
  for (const name of ['mara', 'lou']) {
    await cluster.create('/api/admin/users', { name });
    await cluster.create(`/api/admin/users/${name}/password`, { password: PASSWORD });
  }
  await cluster.create('/api/admin/channels', { name: 'mara', owner: 'mara' });
  for (const node of cluster.nodes)
    await until('the channel', () => node.get('/api/channels/mara'));
  return cluster;
}

async function logIn(page, name) {
  await page.getByRole('link', { name: 'Log in', exact: true }).click();
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Password').fill(PASSWORD);
  await page.use('Log in');
  await page.waitForURL('**/mara');
}

async function say(page, text) {
  await page.getByLabel('Message', { exact: true }).fill(text);
  await page.keyboard.press('Enter');
  await page.locator('.message', { hasText: text }).waitFor();
}

const SETUPS = {
  'behind a proxy': {},
  'without a proxy': { direct: 'the page must find the addresses of the nodes themselves' },
};

for (const [name, options] of Object.entries(SETUPS)) {
  test(`a viewer writes and follows, and the owner logs in: ${name}`, async (t) => {
    const cluster = await start(t, options);
    const [victim, other] = cluster.nodes;
    const lou = await openAs(t, browser, victim, undefined, '/mara');
    const mara = await openAs(t, browser, victim, undefined, '/mara');
    const issued = lou.waitForResponse((r) => r.url().endsWith('/api/me/pass') && r.ok());
    await logIn(lou, 'lou');
    const { pass } = await (await issued).json();
    await say(lou, 'before');
    await mara.locator('html[data-prepared]').waitFor();
    await victim.kill();
    await lou.getByText(/via (n[23]|f\d)/).waitFor(); // front nodes are listed too
    await say(lou, 'after');
    await lou.use('Follow');
    await until('the follower', async () => (await other.json('/api/channels/mara')).followers);

    await logIn(mara, 'mara');
    await say(mara, 'the owner is here');
    await mara.getByRole('link', { name: 'Manage' }).click();
    await mara.getByLabel('Title').fill('Still on air');
    await mara.use('Save');
    await until('the title', async () => (await other.json('/api/channels/mara')).title);
    victim.start();
    await cluster.settled();
    await until('the cookie', () => mara.evaluate(() => document.cookie.includes('=mara')));
    await mara.reload();
    await mara.getByLabel('Title').waitFor();

    const status = async (method, path, bearer) => {
      const headers = { Authorization: `Bearer ${bearer}` };
      return (await fetch(other.http + path, { method, headers })).status;
    };
    await until('the pass', async () => (await status('GET', '/api/me', pass)) === 200);
    assert.equal(await status('POST', '/api/me/pass', pass), 403, 'a pass is not prolonged');
    assert.equal(await status('GET', '/api/me', pass.slice(0, -8)), 401);
    await lou.use('Your menu');
    await lou.use('Log out');
    await until('the end of the pass', async () => (await status('GET', '/api/me', pass)) === 401);
  });
}
