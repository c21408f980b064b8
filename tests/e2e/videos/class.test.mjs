// A teacher invites a class with one link, and a pupil finds the live lesson on the home screen.
// Only the set-up code comes from outside the browser.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, openPage, playerState, pressOn } from '../lib/browser.mjs';
import { until } from '../lib/cluster.mjs';
import { goLive } from '../studio/controls.mjs';
import { enter, PHONE, Site } from './site.mjs';

const LESSON = 'Fractions';
let site;
before(async () => (site = await Site.start('', { trusted: true })));
after(() => site?.stop());

const shelf = (page, name) => page.getByRole('region', { name, exact: true });
const visit = (page, path) => page.goto(new URL(path, page.url()).href);

async function setUpSchool(t) {
  const { setup_code: code } = await site.cluster.admin('GET', '/api/admin/setup');
  const page = await site.open(t, undefined, `/-/setup#${code}`);
  await page.getByRole('radio', { name: 'School or club' }).check();
  await enter(page, 'ada');
  await page.getByText('Your site is private').waitFor();
  return page;
}

async function createClassLink(teacher) {
  await visit(teacher, '/-/account/groups');
  await teacher.getByLabel('Name of the group').fill('Class 5a');
  await teacher.use('Create a group');
  await teacher.getByLabel('Number of people').fill('2');
  await teacher.use('Create a link');
  const url = new URL(await teacher.getByLabel('Link', { exact: true }).inputValue());
  return url.pathname + url.search;
}

async function prepareLesson(teacher) {
  await teacher.getByRole('link', { name: 'Go live', exact: true }).click();
  await openPage(teacher, 'audience');
  await teacher.locator('select[name=audience]').selectOption('invited');
  await pressOn(teacher.getByLabel('Class 5a'), 'Space');
  await teacher.use('Save');
  await teacher.getByText('Saved', { exact: true }).waitFor();

  await openPage(teacher, 'schedule');
  await teacher.use('Add an event');
  const dialog = teacher.getByRole('dialog');
  await dialog.getByLabel('Title').fill(LESSON);
  await dialog.getByLabel('Start').fill(new Date(Date.now() + 120_000).toISOString().slice(0, 16));
  await dialog.getByLabel('Time zone').selectOption('UTC');
  await dialog.getByRole('button', { name: 'Save' }).click();
  await teacher.getByRole('link', { name: LESSON }).waitFor();
  await openPage(teacher, 'studio');
}

async function joinClass(t, link, name, options) {
  const page = await site.open(t, undefined, link, options);
  await page.getByRole('heading', { name: 'Join Class 5a' }).waitFor();
  await enter(page, name);
  await page.waitForURL('**/ada');
  await page.locator('a.logo').click();
  await shelf(page, 'Coming up').getByRole('link', { name: LESSON }).waitFor();
  await shelf(page, 'Your channels').locator('a[href="/ada"]').waitFor();
  await page.getByText('Nobody is live').waitFor();
  return page;
}

test('a teacher invites a class with one link, and a pupil finds the live lesson', async (t) => {
  const teacher = await setUpSchool(t);
  const link = await createClassLink(teacher);
  await prepareLesson(teacher);

  const pupil = await joinClass(t, link, 'teo', { ...PHONE, node: site.relay });
  const leaver = await joinClass(t, link, 'lou', { node: site.nodes[1] });
  const late = await site.open(t, undefined, link, { node: site.nodes[2] });
  await late.getByText('This link is used up.').waitFor();
  await late.close();
  await visit(leaver, '/-/account/groups');
  await leaver.use('Leave');
  await leaver.getByText('You are not in any group.').waitFor();

  await goLive(teacher);
  const lesson = shelf(pupil, 'Live for you').getByRole('link', { name: LESSON });
  await lesson.waitFor();
  await inspect(pupil, 'class-live');
  await pupil.use(/^News/);
  await pupil.locator('header a[href="/ada"]').waitFor();
  await pupil.keyboard.press('Escape');
  await lesson.click();
  await until('the video', async () => (await playerState(pupil)).frames);

  await visit(leaver, '/');
  await leaver.getByText('Nobody is live').waitFor();
  assert.equal(await leaver.locator('a[href^="/ada"]').count(), 0);
});
