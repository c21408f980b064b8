// The page /-/api, on which people browse their site's API.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster } from '../lib/cluster.mjs';

const DESCRIPTION_KB_MAX = 150; // with gzip
const PHONE = { viewport: { width: 360, height: 740 } };
let cluster, node, browser;

before(async () => {
  const options = { plain: 'it has one node', direct: true };
  cluster = await Cluster.start('limits.request_ms_per_address = 0', undefined, 1, options);
  [node] = cluster.nodes;
  await cluster.channel('alice');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (t, path, options) => openAs(t, browser, node, undefined, path, options);
const link = (page, name) => page.getByRole('main').getByRole('link', { name, exact: true });
const field = (page, name) =>
  page.locator('.api-fields > div', { has: page.locator(`dt :text-is("${name}")`) }).first();

test('the description is compressed, and revalidated', async () => {
  const url = `${node.http}/api/openapi.json`;
  const { headers } = await fetch(url, { method: 'HEAD', headers: { 'Accept-Encoding': 'gzip' } });
  assert.equal(headers.get('content-encoding'), 'gzip');
  assert.ok(headers.get('content-length') < DESCRIPTION_KB_MAX * 1000);
  assert.equal(headers.get('access-control-allow-origin'), '*');
  const again = { 'Accept-Encoding': 'gzip', 'If-None-Match': headers.get('etag') };
  assert.equal((await fetch(url, { headers: again })).status, 304);
});

test('a visitor finds an operation by its subject, and loads nothing from elsewhere', async (t) => {
  const page = await open(t, '/-/api');
  await link(page, 'Follows and notifications').waitFor();
  assert.match(await field(page, 'moderate').innerText(), /ban/i);
  await inspect(page, 'api');
  await link(page, 'Follows and notifications').click();
  await link(page, 'GET /api/channels/{name}/followers').waitFor();
  await inspect(page, 'api-subject');
  await link(page, 'GET /api/channels/{name}/followers').click();
  await page.waitForURL(/\/-\/api\/follows\/listFollowers$/);
  assert.match(await field(page, 'followers[].since_ms').innerText(), /integer/);
  assert.match(await field(page, 'limit').innerText(), /optional · 1 to 1,000/);
  assert.match(await page.locator('dl.box').innerText(), /owner[^]*read, channel/);
  await inspect(page, 'api-operation');
  const loaded = await page.evaluate(() =>
    performance.getEntriesByType('resource').map(({ name }) => name),
  );
  assert.deepEqual([...new Set(loaded.map((url) => new URL(url).origin))], [node.http]);
  assert.equal(loaded.filter((url) => url.endsWith('/openapi.json')).length, 1);
});

test('the search finds operations by their words, and an example works as it is', async (t) => {
  const page = await open(t, '/-/api', PHONE);
  const search = page.getByRole('searchbox', { name: 'Search the API' });
  await search.fill('no such thing at all');
  await page.getByText('Nothing found').waitFor();
  await search.fill('');
  await search.pressSequentially('post createcollection');
  await link(page, 'POST /api/channels/{name}/collections').click();
  const command = await page.locator('.example pre').first().innerText();
  await inspect(page, 'api-phone');
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));

  const { token } = await cluster.create('/api/admin/users/alice/tokens', { scopes: ['channel'] });
  const env = { ...process.env, TOKEN: token };
  const { stdout } = await promisify(execFile)('sh', ['-c', command], { env });
  assert.equal(JSON.parse(stdout).title, 'Pottery for beginners');

  await page.goBack();
  assert.equal(await search.inputValue(), 'post createcollection');
});

test('the messages of the WebSocket are there too', async (t) => {
  const page = await open(t, '/-/api');
  await link(page, 'WebSocket: requests').click();
  await link(page, 'SEND ban').click();
  const example = JSON.parse(await page.locator('.example pre').first().innerText());
  assert.equal(example.type, 'ban');
  assert.match(await field(page, 'user').innerText(), /string[^]+\.$/);
  await inspect(page, 'api-message');
});

test('each entry has a page with an example', async (t) => {
  const page = await open(t, '/-/api?q=e');
  await page.locator('.api-entries').first().waitFor();
  const paths = await page.locator('.api-entries a').evaluateAll((all) => all.map((a) => a.href));
  assert.ok(paths.length > 380);
  const faulty = await page.evaluate(async (all) => {
    const found = [];
    for (const href of all) {
      const a = Object.assign(document.createElement('a'), { href });
      document.body.append(a);
      a.click();
      while (document.querySelector('main')?.dataset.entry !== href.split('/').pop()) {
        await new Promise((done) => setTimeout(done));
      }
      a.remove();
      const example = document.querySelector('.example pre')?.textContent ?? '';
      if (example === '' || /undefined|\{\w+\}/.test(example)) found.push(href);
    }
    return found;
  }, paths);
  assert.deepEqual(faulty, []);
});

test('an unknown operation is not found', async (t) => {
  const page = await open(t, '/-/api/chat/noSuchOperation');
  await page.locator('main:not(.api) .empty').waitFor();
});
