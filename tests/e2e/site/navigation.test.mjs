// The side bars of the studio and the administration, on a site that sells nothing.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openPage, playerState } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Member } from '../lib/members.mjs';
import { publish } from '../lib/stream.mjs';

const PHONE = { viewport: { width: 390, height: 844 } };
const RELEASED_PAGES = {
  '/-/go-live/ada': `studio settings schedule audience look broadcasts moderators emotes statistics
    webhooks earnings money supporters`,
  '/-/admin': `nodes site relays users reports channels actions subscriptions payments payouts
    webhooks invitations policy steps`,
};
const CONFIG = 'accounts.signup = open\nmedia.ladder = none\nlimits.request_ms_per_address = 0';
let cluster, browser, ada, ben;

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 1);
  const { setup_code } = await cluster.admin('GET', '/api/admin/setup');
  ada = await Member.join(cluster, 'ada', { setup_code });
  ben = await Member.join(cluster, 'ben');
  await ada.must('POST', '/api/channels', {});
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (t, who, path, options) => openAs(t, browser, cluster.nodes[0], who, path, options);
const link = (page, name) => page.getByRole('link', { name, exact: true });
const shows = (page, id) =>
  page.locator(`[data-page=${id}] :is(p, h2, label, th)`).first().waitFor();
const sections = async (page) => (await page.locator('.side-bar li').allInnerTexts()).join(' ');

async function pagesOf(page) {
  const links = page.locator('.side-bar li a');
  await links.first().waitFor({ state: 'attached' });
  return links.evaluateAll((all) => all.flatMap((a) => a.dataset.pages.split(' ')));
}

async function visitAll(page) {
  for (const id of await pagesOf(page)) {
    await openPage(page, id);
    await shows(page, id);
    assert.ok(page.url().endsWith(`/${id}`));
    assert.ok((await page.getByRole('button', { name: 'Save', exact: true }).count()) <= 1, id);
    assert.deepEqual(await page.locator('.panel .note.err:visible').allInnerTexts(), [], id);
  }
}

test('the URLs of 0.4 open their pages, also the hidden ones', async (t) => {
  const page = await open(t, ada, '/');
  for (const [base, ids] of Object.entries(RELEASED_PAGES)) {
    for (const id of ids.split(/\s+/)) {
      await page.goto(`${cluster.nodes[0].http}${base}/${id}`);
      await shows(page, id === 'broadcasts' ? 'videos' : id);
    }
  }
});

test('a phone reaches every page through the list, and each has at most one Save', async (t) => {
  await visitAll(await open(t, ada, '/-/go-live', PHONE));
  const page = await open(t, ada, '/-/admin', PHONE);
  await visitAll(page);
  await page.goBack();
  await shows(page, 'mail');
  await page.use('Administration');
  await inspect(page, 'section-list');
});

test('another page begins at its top', async (t) => {
  const page = await open(t, ada, '/-/admin/pages', { viewport: { width: 1440, height: 600 } });
  await shows(page, 'pages');
  await page.evaluate(() => {
    document.body.style.minHeight = '200vh';
    scrollTo(0, 100);
  });
  await openPage(page, 'overview');
  assert.equal(await page.evaluate(() => scrollY), 0);
});

test('money and relays are hidden until they are used', async (t) => {
  const admin = await open(t, ada, '/-/admin');
  await admin.getByText('Optional features').waitFor();
  assert.equal(await sections(admin), 'Overview Site People Moderation System');
  assert.ok(!(await pagesOf(admin)).includes('relays'));
  await link(admin, 'Subscriptions and tips').click();
  await admin.getByText('payments.provider').waitFor();
  await admin.goBack();
  await link(admin, 'Relays').click();
  await admin.getByRole('button', { name: 'Add a relay' }).waitFor();
  const studio = await open(t, ada, '/-/go-live/ada/chat');
  await studio.waitForLoadState('networkidle');
  assert.equal(await sections(studio), 'Live Videos Schedule Community Statistics Settings');

  await cluster.cli('sub', 'grant', 'ben', 'ada', '--months', '1', '--tier', '1', '--key', 'k');
  await ada.must('POST', '/api/admin/relays', { name: 'r1', public: cluster.nodes[0].http });
  await openPage(admin, 'overview');
  await openPage(admin, 'subscriptions');
  await openPage(admin, 'relays');
  await studio.reload();
  await openPage(studio, 'earnings');
});

test('an editor gets only pages that an editor can use', async (t) => {
  await ada.must('PUT', '/api/channels/ada/roles/ben', { role: 'editor' });
  const page = await open(t, ben, '/-/go-live/ada');
  await visitAll(page);
  assert.equal(await sections(page), 'Live Videos Schedule Community Settings');
});

test('Upload leads to the videos, and is hidden from those who may not stream', async (t) => {
  const newcomer = await open(t, await Member.join(cluster, 'cleo'), '/');
  await link(newcomer, 'Upload').click();
  await newcomer.use('Create your channel');
  await shows(newcomer, 'videos');
  await ada.must('PUT', '/api/admin/site/settings', { streamers: 'chosen' });
  await newcomer.reload();
  await link(newcomer.getByRole('banner'), 'Upload').waitFor();
  const viewer = await open(t, ben, '/');
  await viewer.use('Your menu');
  await link(viewer, 'Account').waitFor();
  assert.equal(await viewer.locator('a[href^="/-/go-live"]').count(), 0);
});

test('the main button copies the key, and moderators see the stream', async (t) => {
  const permissions = ['clipboard-read', 'clipboard-write'];
  const page = await open(t, ada, '/-/go-live', { permissions });
  await page.use('Create a stream key');
  await page.locator('.btn.main', { hasText: 'Copy the key' }).click();
  await page.locator('.btn:not(.main)', { hasText: 'Reset the key' }).waitFor();
  const key = await until('the key', () => page.evaluate(() => navigator.clipboard.readText()));
  await inspect(page, 'stream-key');
  const encoder = publish(`${cluster.nodes[0].rtmp}/${key}`, undefined, 'testsrc2=size=160x90');
  t.after(() => encoder.stop());
  await link(page, 'Moderate').click();
  await page.locator('h1:not(.sr)', { hasText: 'Moderate: ada' }).waitFor();
  await until('the video', async () => (await playerState(page)).frames > 0);
  await inspect(page, 'moderators-video');
});

test('the statistics begin with the totals of all months', async (t) => {
  const page = await open(t, ada, '/-/go-live/ada/chat');
  const month = { month: '2020-01', live_ms: 5_550_000, watch_ms: 36_000, income: {} };
  const months = [{ ...month, peak_viewers: 7, follows: 2, video_views: 600 }];
  await page.route('**/statistics/months?*', (route) => {
    const next = route.request().url().includes('after=') ? null : 'older';
    return route.fulfill({ json: { months, next } });
  });
  await openPage(page, 'statistics');
  await page.getByText('1,200').waitFor();
  const totals = await page.locator('.totals .big').allInnerTexts();
  assert.deepEqual(totals, ['1,200', '1 min 12 s', '3 h 5 min', '7', '4']);
});

test('uploads and the trash are hidden where the configuration turns them off', async (t) => {
  const bare = await Cluster.start(
    `${CONFIG}\nupload.max_mib = 0\ntrash.keep_ms = 0`,
    undefined,
    1,
  );
  const cleo = await Member.streamer(bare, 'cleo');
  const page = await openAs(t, browser, bare.nodes[0], cleo, '/-/go-live/cleo');
  t.after(() => bare.stop());
  const pages = await pagesOf(page);
  assert.ok(pages.includes('videos') && !pages.includes('trash'));
  assert.equal(await link(page, 'Upload').count(), 0);
});
