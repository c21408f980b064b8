// A viewer finds a series in a channel's library, and continues it on another device.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, openTab, playerState } from '../lib/browser.mjs';
import { until } from '../lib/cluster.mjs';
import { makeFile } from '../uploads/upload.mjs';
import { expectTexts, showAll } from './lists.mjs';
import { enter, PHONE, Site } from './site.mjs';

const LENGTH_S = 180;
const PARTS = ['Knots 1', 'Knots 2', 'Knots 3'];
/** More than one page of cards. */
const RACES = Array.from({ length: 25 }, (_, i) => `Race ${i + 1}`);
const CARDS = '.card h3';

let site, club, collection;
const ids = {};
before(async () => {
  site = await Site.start();
  club = await site.channel('club');
  const [short, long] = [await site.film(1), await site.film(LENGTH_S)];
  for (const title of RACES) ids[title] = await club.add(title, short);
  for (const title of PARTS) ids[title] = await club.add(title, long);
  await club.must('PUT', `/audience/${ids['Knots 2']}`, { audience: 'users' });
  ({ collection } = await club.must('POST', '/collections', { title: 'All about knots' }));
  const broadcasts = PARTS.map((title) => ids[title]);
  await club.must('POST', `/collections/${collection}/videos`, { broadcasts });
});
after(() => site?.stop());

const link = (page, name) => page.getByRole('link', { name, exact: true });
const card = (page, title) => page.locator('.card', { has: link(page, title) });

/** Resolves with the second at which it has begun to play. */
async function playing(page, title) {
  await page.getByRole('heading', { level: 1, name: title }).waitFor();
  const video = page.locator('video').first();
  await until(`${title} plays`, () => video.evaluate((v) => v.played.length > 0));
  return video.evaluate((v) => v.played.start(v.played.length - 1));
}

const seek = (page, to) =>
  page
    .locator('video')
    .first()
    .evaluate((v, s) => (v.currentTime = s), to);

test('a collection of only protected videos opens for those who may watch', async (t) => {
  const inner = (await club.must('POST', '/collections', { title: 'For members' })).collection;
  t.after(() => club.must('DELETE', `/collections/${inner}`));
  await club.must('POST', `/collections/${inner}/videos`, { broadcasts: [ids['Knots 2']] });
  const page = await site.open(t, await site.user('member'), `/club/collection/${inner}`);
  await expectTexts(page, CARDS, ['Knots 2']);
});

test('a viewer continues a series', async (t) => {
  const page = await site.open(t, undefined, '/-/signup?to=/club');
  await enter(page, 'lou');
  await link(page, 'All about knots').click();
  await expectTexts(page, CARDS, PARTS);
  await link(page, 'Play all').click();
  await playing(page, 'Knots 1');
  await seek(page, 60);
  await until('a minute', async () => (await playerState(page)).time > 62);
  await link(page, 'Next: Knots 2').click();
  assert.ok((await playing(page, 'Knots 2')) < 1);
  await page.goBack();
  assert.ok((await playing(page, 'Knots 1')) >= 60, 'each video has its own position');

  const video = await page.locator('video').first().elementHandle();
  await until('the check of the right', async () => (await playerState(page)).time > 69);
  assert.ok(await video.evaluate((v) => v.isConnected), 'it plays on without the ticket of part 2');

  await page.getByText('Video 1 of 3').waitFor();
  await seek(page, LENGTH_S - 1);
  await page.locator('.stage').getByText('Up next: Knots 2').waitFor();
  await playing(page, 'Knots 2');
  await seek(page, 90);
  await until('the middle', async () => (await playerState(page)).time > 92);
  await link(page, 'All about knots').click();
  await link(page, 'Continue with video 2').waitFor();
  await card(page, 'Knots 1').locator('[role=progressbar][aria-valuenow="100"]').waitFor();
  assert.equal(await card(page, 'Knots 3').getByRole('progressbar').count(), 0);
  await inspect(page, 'collection');

  const phone = await site.open(t, undefined, '/-/login?to=/', { ...PHONE, node: site.nodes[2] });
  await enter(phone, 'lou');
  await link(phone.locator('section', { hasText: 'Continue watching' }), 'Knots 2').tap();
  assert.ok((await playing(phone, 'Knots 2')) >= 90);
  await phone.getByLabel('Autoplay').uncheck();
  await seek(phone, LENGTH_S - 1);
  await until('the end', () =>
    phone
      .locator('video')
      .first()
      .evaluate((v) => v.ended),
  );
  await inspect(phone, 'series');
  await link(phone, 'Next: Knots 3').tap();
  await phone.getByText('Video 3 of 3').waitFor();
  assert.equal(await phone.locator('[rel=next]').count(), 0);
  await until(
    'the view',
    async () => (await club.must('GET', `/broadcasts/${ids['Knots 1']}`)).views,
  );
});

test('full screen lasts from video to video, and ends on another screen', async (t) => {
  const page = await site.open(t, undefined, `/club/collection/${collection}`);
  const isFull = () => page.evaluate(() => document.fullscreenElement !== null);
  await link(page, 'Play all').click();
  await playing(page, 'Knots 1');
  await page.getByText('Video 1 of 2').waitFor();
  await page.keyboard.press('f');
  await until('full screen', isFull);
  await seek(page, LENGTH_S - 1);
  await until('the next video', async () => (await page.title()).includes('Knots 3'));
  await until('it plays', async () => (await playerState(page)).time > 0);
  assert.ok(await isFull());
  const box = await page.locator('.player').boundingBox();
  assert.deepEqual(box, { x: 0, y: 0, ...page.viewportSize() });
  await page.evaluate(() => window.history.go(-2));
  await until('its end', async () => !(await isFull()));
});

test("a collection's link preview has only what anybody may see", async (t) => {
  const texts = { title: 'Ropes & rigs', description: 'For sailors' };
  const { collection: id } = await club.must('POST', '/collections', texts);
  t.after(() => club.must('DELETE', `/collections/${id}`));
  const add = (title) =>
    club.must('POST', `/collections/${id}/videos`, { broadcasts: [ids[title]] });
  const html = async (server) => (await server.get(`/club/collection/${id}`)).text();
  await add('Knots 2');
  await site.cluster.settled();
  assert.doesNotMatch(await html(site.nodes[0]), /Ropes|sailors|og:image/);
  await add('Race 2');
  for (const server of [...site.nodes, site.relay]) {
    await until('the title', async () => /og:title" content="Ropes &/.test(await html(server)));
    const page = await html(server);
    assert.match(page, /og:description" content="For sailors/);
    assert.match(page, new RegExp(`og:image" content="[^"]*${ids['Race 2']}`));
    assert.match(page, /og:video" content="[^"]*\/embed\/club\/collection-\w{16}\?autoplay=0"/);
    assert.equal((await server.fetch('/club/collection/0123456789abcdef')).status, 404);
  }
});

test('a video that was watched live to its end starts again', async (t) => {
  const page = await site.open(t, undefined, '/club');
  const seen = `${ids['Knots 1']} ${LENGTH_S - 4}`;
  await page.evaluate((value) => localStorage.setItem('weir.seen.club', value), seen);
  await link(page, 'Knots 1').click();
  assert.ok((await playing(page, 'Knots 1')) < 1);
});

test('Back and a reload restore the search, the order and the pages', async (t) => {
  const page = await site.open(t, undefined, '/club', PHONE);
  await openTab(page, 'Videos');
  await page.getByLabel('Search videos').fill('race');
  await page.waitForURL(/q=race/);
  await page.getByLabel('Sort by').selectOption('Oldest');
  await expectTexts(page, CARDS, RACES.slice(0, -1));
  await showAll(page, CARDS, RACES);
  assert.match(page.url(), /\/club\/videos\?q=race&order=oldest&page=2$/);
  await link(page, 'Race 25').scrollIntoViewIfNeeded();
  const top = await page.evaluate(() => window.scrollY);
  await link(page, 'Race 25').click();
  await playing(page, 'Race 25');
  await page.goBack();
  await until(
    'the scroll position',
    async () => (await page.evaluate(() => window.scrollY)) === top,
  );
  await page.reload();
  await expectTexts(page, CARDS, RACES);
  assert.equal(await page.getByLabel('Search videos').inputValue(), 'race');
});

test('nodes and the relay serve each tab', async (t) => {
  for (const tab of [
    'about',
    'chat',
    'videos',
    'collections',
    'clips',
    `collection/${collection}`,
  ]) {
    for (const server of [...site.nodes, site.relay]) {
      const answer = await server.fetch(`/club/${tab}`);
      assert.equal(answer.status, 200);
      assert.ok((await answer.text()).includes(`/club/${tab}"`), `the preview's URL of ${tab}`);
    }
  }
  const page = await site.open(t, undefined, '/club/collection/0123456789abcdef');
  await page.getByText('No such collection').waitFor();
});

test('an offline channel opens on its next event and its videos, also on a phone', async (t) => {
  const page = await site.open(t, await site.user('kim'), '/club', PHONE);
  await link(page, 'Knots 3').waitFor();
  await page.getByText('This page starts playing').waitFor();
  assert.equal(await page.getByText('Last live').count(), 0);
  const start = new Date(Date.now() + 86_400_000).toISOString().slice(0, 16);
  await club.must('POST', '/schedule', { title: 'Regatta', start, zone: 'UTC', minutes: 60 });
  await page.reload();
  await page.locator('.stage').getByText('Regatta').waitFor();
  await page.use('Tell me when it starts');
  await page.getByRole('button', { name: 'Remind me', pressed: true }).waitFor();
  await inspect(page, 'offline');
});

test('one Save stores the title, description, date, thumbnail and chapters', async (t) => {
  const id = ids['Knots 3'];
  const stored = () => club.must('GET', `/broadcasts/${id}`);
  const page = await site.open(t, club.owner, `/club/vod/${id}`);
  await link(page, 'Edit').click();
  await page.getByLabel('Chapters').fill('0:00 Rope\nBowline\n9:00 Too late');
  await page.use('Save');
  await page.getByText('Check these lines: 2, 3.').waitFor();
  await page.getByLabel('Chapters').fill('1:30 - Bowline\n\n0:00 Rope');
  await page.getByLabel('Title').fill('The last knot');
  await page.getByLabel('Description').fill('Bring <b>two</b> ropes.');
  await page.getByLabel('Recorded on').fill('2019-05-04');
  await page.getByLabel('Frame from the video').fill('100');
  await page.use('Save');
  await page.getByText('Saved', { exact: true }).waitFor();
  await until('the frame', async () => (await stored()).thumbnail_ms === 100_000);
  const buffer = await makeFile(site.cluster.dir, 'a.png', '-f lavfi -i smptebars -frames:v 1');
  await page
    .getByLabel('Upload an image')
    .setInputFiles({ name: 'a.png', mimeType: 'image/png', buffer });
  await page.use('Save');
  await page.locator('.save-bar.changed').waitFor({ state: 'detached' });
  await until('the image', async () => (await stored()).has_own_thumbnail);
  await inspect(page, 'video-editor');

  const visitor = await site.open(t, undefined, `/club/vod/${id}`);
  await playing(visitor, 'The last knot');
  await visitor.getByText('Bring <b>two</b> ropes.').waitFor();
  await visitor.getByText(/May 4, 2019 · 3:00 · \d+ view/).waitFor();
  await expectTexts(visitor, '.chapter-list bdi', ['Rope', 'Bowline']);
});
