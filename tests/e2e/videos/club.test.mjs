// A club publishes its archive as collections, in the browser alone. WEIR_VIDEOS sets its size.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect, openPage, pressOn } from '../lib/browser.mjs';
import { until } from '../lib/cluster.mjs';
import { CONVERSION_MS } from '../uploads/upload.mjs';
import { expectTexts, showAll } from './lists.mjs';
import { enter, Site } from './site.mjs';

const COUNT = Number(process.env.WEIR_VIDEOS ?? 200);
const series = (name) => Array.from({ length: COUNT / 2 }, (_, i) => `${name} ${i + 1}`);
const [ROWING, SAILING] = [series('Rowing'), series('Sailing')];
const ALL = [...ROWING, ...SAILING];
const ROWS = '.video-table tbody th a';
const CARDS = '.card h3';

let site;
before(async () => {
  site = await Site.start();
});
after(() => site?.stop());

const button = (page, name) => page.getByRole('button', { name, exact: true });
const link = (page, name) => page.getByRole('link', { name, exact: true });

async function confirmDialog(page, name) {
  await button(page.getByRole('dialog'), name).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

async function selectMatching(page, search, count) {
  await page.getByLabel('Search videos').fill(search);
  await page.waitForURL((url) => (url.searchParams.get('q') ?? '') === search);
  await button(page, `Select all ${count}`).click();
  await page.getByText(`${count} selected`).waitFor();
}

async function save(page) {
  await page.locator('.save-bar.changed').waitFor();
  await button(page, 'Save').click();
  await page.locator('.save-bar.changed').waitFor({ state: 'detached' });
}

/** Other nodes and caches follow a change a moment later. */
function visitUntil(visitor, path, selector, first) {
  return until(`${first} at ${path}`, async () => {
    await visitor.goto(new URL(path, visitor.url()).href);
    return (await visitor.locator(selector).first().innerText()) === first;
  });
}

async function upload(page) {
  await enter(page, 'club');
  await page.getByRole('button', { name: 'Your menu' }).waitFor();
  await link(page, 'Upload').click();
  await page.getByRole('heading', { level: 1, name: 'Studio' }).waitFor();
  await page.getByRole('button', { name: /^Create/ }).click();
  const buffer = await site.film(1);
  const files = ALL.map((title) => join(site.cluster.dir, `${title}.mp4`));
  for (const file of files) writeFileSync(file, buffer);
  await page.getByLabel('Choose files').setInputFiles(files);
  await inspect(page, 'upload-queue');
  await page.getByText(`${COUNT} videos`, { exact: true }).waitFor({ timeout: CONVERSION_MS });
  assert.equal(await page.getByRole('alert').count(), 0);
  await page.getByLabel('Sort by').selectOption('Oldest');
  await showAll(page, ROWS, ALL);
}

async function collect(page) {
  for (const name of ['Rowing', 'Sailing']) {
    await selectMatching(page, name, COUNT / 2);
    await button(page, 'Add to collection').click();
    await page.getByRole('dialog').getByLabel('Title').fill(`${name} course`);
    await confirmDialog(page, `Add ${COUNT / 2} videos`);
  }
}

async function publish(page, visitor) {
  await visitor.reload();
  await visitor.getByText('No collections yet').waitFor();
  await selectMatching(page, '', COUNT);
  assert.ok(await button(page, 'Audience').isDisabled(), 'only Publish ends a draft');
  await button(page, 'Publish').click();
  await page.getByText(/Who can watch then: everybody/i).waitFor();
  await inspect(page, 'bulk-publish');
  await confirmDialog(page, `Publish ${COUNT} drafts`);
  await visitUntil(
    visitor,
    '/club/videos?order=oldest',
    '.video-filters span:not(:empty), .empty',
    `${COUNT} videos`,
  );
  await showAll(visitor, CARDS, ALL);
}

async function reorder(page, visitor) {
  await openPage(page, 'collections');
  await expectTexts(page, '.ordered strong', ['Rowing course', 'Sailing course']);
  await pressOn(button(page, 'Move up: Sailing course'));
  await save(page);
  await link(page, 'Edit: Rowing course').click();
  await pressOn(button(page, 'Move down: Rowing 1'));
  await page.getByText('Rowing 1 is now at position 2').waitFor();
  await page.keyboard.press('Enter');
  await page.getByLabel(`Position: ${ROWING.at(-1)}`, { exact: true }).fill('1');
  await page.keyboard.press('Enter');
  await pressOn(button(page, 'Remove: Rowing 2'));
  await page.getByLabel('Description').fill('From the first stroke');
  await save(page);
  await visitUntil(visitor, '/club/collections', CARDS, 'Sailing course');
  const path = await link(visitor, 'Rowing course').getAttribute('href');
  await visitUntil(
    visitor,
    path,
    '.panel .head p',
    `${COUNT / 2 - 1} videos · ${clock(COUNT / 2 - 1)}`,
  );
  await visitor.getByText('From the first stroke').waitFor();
  await showAll(visitor, CARDS, [ROWING.at(-1), 'Rowing 3', 'Rowing 1', ...ROWING.slice(3, -1)]);
}

const clock = (s) => `${Math.floor(s / 60)}:${String(s % 60).padStart(2, '0')}`;

async function protect(page, visitor) {
  await openPage(page, 'videos');
  await selectMatching(page, 'Sailing', COUNT / 2);
  // In the first attempt, the node does not find one of the videos.
  const skipOne = (route) => {
    const body = route.request().postDataJSON();
    body.broadcasts[0] = '0123456789abcdef';
    return route.continue({ postData: JSON.stringify(body) });
  };
  await page.route('**/bulk/audience*', skipOne, { times: 1 });
  await button(page, 'Audience').click();
  await page.locator('dialog [name=audience]').selectOption('users');
  await button(page, `Apply to ${COUNT / 2} videos`).click();
  await page.getByText(`Changed ${COUNT / 2 - 1} of ${COUNT / 2}.`).waitFor();
  await confirmDialog(page, 'Apply to 1 video');
  await visitUntil(visitor, '/club/collections', CARDS, 'Rowing course');
}

async function trash(page) {
  await page.getByLabel('Search videos').fill('');
  await page.waitForURL((url) => !url.searchParams.has('q'));
  await page.getByLabel('Filter').selectOption('Protected');
  await showAll(page, ROWS, [...SAILING].reverse());
  await link(page, 'Edit').first().click();
  await link(page, 'All videos').click();
  await expectTexts(page, ROWS, [...SAILING].reverse());
  await page.getByLabel('Sailing 1', { exact: true }).check();
  await page.getByLabel('Sailing 3', { exact: true }).click({ modifiers: ['Shift'] });
  await button(page, 'Delete').click();
  await confirmDialog(page, 'Move to the trash');
  await expectTexts(page, ROWS, SAILING.slice(3).reverse());
  await openPage(page, 'trash');
  await button(page, 'Restore all').click();
  await page.getByText('The trash is empty').waitFor();
  await openPage(page, 'videos');
  await page.getByText(`${COUNT} videos`, { exact: true }).waitFor();
}

async function deleteCollection(page) {
  await openPage(page, 'collections');
  await link(page, 'Edit: Sailing course').click();
  await button(page, 'Delete').click();
  await expectTexts(page, '.ordered strong', ['Rowing course']);
  await openPage(page, 'videos');
  await page.getByText(`${COUNT} videos`, { exact: true }).waitFor();
}

async function emptyTrash(page) {
  await selectMatching(page, 'Sailing', COUNT / 2);
  await button(page, 'Delete').click();
  await confirmDialog(page, 'Move to the trash');
  await openPage(page, 'trash');
  await button(page, 'Empty the trash').click();
  await page.getByText('The trash is empty').waitFor();
  await openPage(page, 'videos');
  await page.getByText(`${COUNT / 2} videos`, { exact: true }).waitFor();
}

test(`a club publishes ${COUNT} videos as collections`, async (t) => {
  const page = await site.open(t, undefined, '/-/signup');
  await t.test('files that are chosen at once all arrive, in order', () => upload(page));
  const visitor = await site.open(t, undefined, '/club/collections', { node: site.nodes[2] });
  await t.test('the results of a search become a collection', () => collect(page));
  await t.test('one action publishes all drafts', () => publish(page, visitor));
  await t.test('the keyboard orders collections and their videos', () => reorder(page, visitor));
  await t.test('a partial failure is reported, and can be repeated', () => protect(page, visitor));
  await t.test('a range of videos goes to the trash, and returns', () => trash(page));
  await t.test('a deleted collection leaves its videos', () => deleteCollection(page));
  await t.test('one action empties the trash', () => emptyTrash(page));
});
