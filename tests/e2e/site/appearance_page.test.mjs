// A streamer chooses a name, pictures and an address on the page, and a viewer sees them.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openPage } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL, statusOf, studio } from '../lib/recording.mjs';
import { openRoom, picture } from '../lib/room.mjs';

const NAME = 'مارا <b>の</b> Café';
const PHONE = { viewport: { width: 390, height: 844 } };

let cluster, browser;
before(async () => {
  cluster = await Cluster.start(SMALL);
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const loaded = (image) => until('the picture', () => image.evaluate((e) => e.naturalWidth > 0));
const fits = (page) => page.evaluate(() => document.documentElement.scrollWidth <= innerWidth);

async function upload(page, title) {
  const box = page.getByRole('region', { name: title });
  const file = { name: 'a.png', mimeType: 'image/png', buffer: picture(1, '640x360') };
  await box.getByLabel('Choose an image').setInputFiles(file);
  await page.use('Save');
  await loaded(box.getByRole('img', { name: title }));
}

test('a viewer sees the name, the pictures and the address of a channel', async (t) => {
  const { owner } = await openRoom(t, cluster, 'mara');
  const [node] = cluster.nodes;
  const own = await openAs(t, browser, node, owner, '/-/account', PHONE);
  await own.getByLabel('Display name').fill(NAME);
  await own.use('Save');
  await own.locator('.named', { hasText: '@mara' }).waitFor();
  await inspect(own, 'display-name');

  await own.goto(`${node.http}/-/go-live/mara/look`);
  await upload(own, 'Banner');
  await upload(own, 'Offline image');
  await own.getByLabel('New URL').fill('admin');
  await own.use('Save');
  await own.getByRole('alert').waitFor();
  await own.getByLabel('New URL').fill('Tides');
  await own.use('Save');
  await own.getByRole('link', { name: /\/tides$/ }).waitFor();
  await inspect(own, 'appearance');
  assert.ok(await fits(own));

  await until('the address', async () => (await node.json('/api/channels/mara')).address);
  const page = await openAs(t, browser, node, undefined, '/mara');
  assert.equal(new URL(page.url()).pathname, '/tides');
  await loaded(page.locator('img.banner'));
  await loaded(page.locator('.player img[src*="artwork/offline"]'));
  assert.deepEqual(await page.locator('.info .named bdi').allInnerTexts(), [NAME, '@mara']);
  await owner.send('Hello');
  const line = page.locator('.message', { hasText: 'Hello' });
  await line.waitFor();
  assert.deepEqual(await line.locator('.name bdi').allInnerTexts(), [NAME, '@mara']);
  await inspect(page, 'channel');
  await page.setViewportSize(PHONE.viewport);
  await inspect(page, 'channel-phone');
  assert.ok(await fits(page));

  await page.goto(`${node.http}/-/channels`);
  await page.getByRole('link', { name: NAME }).click();
  await page.waitForURL('**/tides');
  await page.goBack();
  await page.reload(); // the page forgets the address
  await page.goForward();
  await page.locator('.info .named').waitFor();
  await page.waitForURL('**/tides');

  const password = 'high water';
  await owner.api('PUT', '/api/channels/mara/audience', { audience: 'password', password });
  await until('the lock', async () => (await statusOf(node, '/api/channels/mara')) === 403);
  const guest = await openAs(t, browser, node, undefined, '/tides');
  await guest.getByLabel('Password of the channel').fill(password);
  await guest.keyboard.press('Enter');
  await loaded(guest.locator('img.banner'));
  await guest.waitForURL('**/tides');
});

test('a step in the history counts while the page still loads its texts', async (t) => {
  const page = await openAs(t, browser, cluster.nodes[0], undefined, '/-/channels');
  await page.getByRole('link', { name: 'Log in' }).first().click();
  await page.waitForURL('**/-/login*');
  await page.goBack();
  const texts = await page.locator('script[data-texts]').getAttribute('data-texts');
  const held = [];
  await page.route(`**${/\ben=(\S+)/.exec(texts)[1]}`, (route) => held.push(route));
  await page.reload({ waitUntil: 'domcontentloaded' });
  await page.goForward({ waitUntil: 'commit' });
  await (await until('the request for the texts', () => held[0])).continue();
  await page.locator('input[type=password]').waitFor();
});

test('an editor renames a recording', async (t) => {
  const { owner, record, ask } = await studio(cluster, 'noor');
  const { broadcast } = await record(4);
  await until('the end', async () => {
    return (await ask('PUT', `/broadcasts/${broadcast}/title`, { title: 'Frist' })).status === 200;
  });
  const page = await openAs(t, browser, cluster.nodes[0], owner, '/-/go-live/noor/look', PHONE);
  await openPage(page, 'videos');
  await page.getByRole('link', { name: 'Edit', exact: true }).click();
  const title = page.getByLabel('Title');
  assert.equal(await title.inputValue(), 'Frist');
  await title.fill('First');
  await inspect(page, 'rename');
  await title.press('Enter');
  await page.getByText('Saved', { exact: true }).waitFor();
  await page.goBack();
  await page.getByRole('link', { name: 'First' }).waitFor();
  await inspect(page, 'renamed');
  assert.ok(await fits(page));
});
