// A video's chapters, transcript and description in the web app, and an editor's corrections.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openTab, pressControl, pressOn } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { council, isAt, MINUTES, pause, PHONE } from './council.mjs';

const DESCRIPTION = 'The vote is at 1:30, <b>not</b> at 5:00.\nhttps://example.org/0:45';
let cluster, node, browser, town, meeting;
before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = none`, undefined, 1);
  [node] = cluster.nodes;
  browser = await launch();
  town = await council(cluster, 'town');
  meeting = await captioned('Council meeting');
  const chapters = ['0:00 Opening', '0:20 Cycle lane', '1:30 Playground'];
  await town.must('PUT', `/broadcasts/${meeting}/chapters`, { chapters });
  await town.must('PUT', `/broadcasts/${meeting}/details`, { description: DESCRIPTION });
  await town.caption(meeting, 'ar', [[20, 'نبدأ بمسار الدراجات.']]);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function captioned(title) {
  const id = await town.film(title);
  await town.caption(id, 'en', MINUTES);
  return id;
}

async function watch(t, person, path, options) {
  const page = await openAs(t, browser, node, person, path, options);
  await pause(page);
  return page;
}

const cue = (page, text) => page.locator('.cue-list a', { hasText: text });
const current = (page, text) => page.locator('.moments [aria-current=true]', { hasText: text });
const seek = (page, to) => page.locator('video').evaluate((v, at) => (v.currentTime = at), to);

function isInView(row) {
  const list = row.closest('.cue-list').getBoundingClientRect();
  const { top, bottom } = row.getBoundingClientRect();
  return top >= list.top - 1 && bottom <= Math.min(list.bottom, innerHeight) + 1;
}
const inView = (row) => until(`${row} in view`, () => row.evaluate(isInView));

test('chapters and times in the description lead to their moment', async (t) => {
  const page = await watch(t, undefined, `/town/vod/${meeting}`);
  await pressOn(page.getByRole('complementary').getByRole('link', { name: '0:20 Cycle lane' }));
  await isAt(page, 20);
  await current(page, 'Cycle lane').waitFor();
  const description = page.locator('.video-about p');
  assert.equal(await description.textContent(), DESCRIPTION);
  const links = await description.getByRole('link').allTextContents();
  assert.deepEqual(links, ['1:30', 'https://example.org/0:45']);
  const moment = description.getByRole('link', { name: '1:30' });
  assert.equal(await moment.getAttribute('href'), `/town/vod/${meeting}?t=90`);
  await moment.click();
  await isAt(page, 90);
  await current(page, 'Playground').waitFor();
  await inspect(page, 'chapters');

  await page.use('Hide the side panel');
  await page.getByRole('main').getByRole('link', { name: '0:00 Opening' }).waitFor();
  await openTab(page, 'Transcript');
  await current(page, 'needs a new fence').waitFor();
  await inspect(page, 'transcript-below');
});

test('a viewer reads, searches and seeks by keyboard, in either language', async (t) => {
  const page = await watch(t, undefined, `/town/vod/${meeting}`);
  await openTab(page, 'Transcript');
  await cue(page, 'The <b>allotments</b> & the café').waitFor();
  assert.equal(await page.getByRole('button', { name: 'Correct' }).count(), 0);
  const count = (text) => page.getByRole('status').getByText(text).waitFor();
  const field = page.getByRole('searchbox', { name: 'Search the transcript' });
  await field.fill('harbour');
  await count('No matches');
  await field.fill('CYCLE lane');
  await count('1 of 2');
  assert.deepEqual(await page.locator('mark.chosen').allTextContents(), ['cycle', 'lane']);
  await inspect(page, 'transcript');
  await field.press('Shift+Enter');
  await count('2 of 2');
  await page.use('Next match');
  await count('1 of 2');
  await page.keyboard.press('Tab');
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await isAt(page, 25);
  await current(page, 'Station Road').waitFor();
  assert.equal(await page.locator('.cue-list [tabindex="0"]').count(), 1);

  await page.getByRole('combobox', { name: 'Language' }).selectOption('العربية');
  await page.locator('.cue-list [lang=ar]', { hasText: 'الدراجات' }).waitFor();
});

test('a long transcript draws few rows, and follows until the reader scrolls', async (t) => {
  const id = await town.film('Budget', 600);
  const cues = Array.from({ length: 2400 }, (_, i) => [
    i / 4,
    `Line ${i};${' and'.repeat(i % 15)}`,
  ]);
  await town.caption(id, 'en', cues, 0.25);
  const page = await watch(t, undefined, `/town/vod/${id}`);
  await seek(page, 400);
  await inView(current(page, 'Line 1600;'));
  assert.ok((await page.locator('.cue-list li').count()) <= 200);

  const list = page.locator('.cue-list');
  const follow = page.getByRole('button', { name: 'Follow the video' });
  await list.hover();
  await page.mouse.wheel(0, -300);
  await follow.waitFor();
  await seek(page, 402);
  await current(page, 'Line 1608;').waitFor();
  assert.equal(await current(page, 'Line 1608;').evaluate(isInView), false);

  // Blocks above get their true height meanwhile.
  const jumps = await list.evaluate(async (element) => {
    const { left, top } = element.getBoundingClientRect();
    const errors = [];
    for (let i = 0; i < 20; i++) {
      const row = document.elementFromPoint(left + 20, top + 20).closest('li');
      const before = row.getBoundingClientRect().top;
      element.scrollTop -= 400;
      for (let frames = 0; frames < 2; frames++) await new Promise(requestAnimationFrame);
      errors.push(Math.abs(row.getBoundingClientRect().top - before - 400));
    }
    return errors.filter((pixels) => pixels > 2);
  });
  assert.deepEqual(jumps, []);
  await follow.click();
  await inView(current(page, 'Line 1608;'));
  await page.keyboard.press('End');
  await inView(cue(page, 'Line 2399;'));
  await page.getByRole('searchbox', { name: 'Search the transcript' }).fill('line 77;');
  await inView(cue(page, 'Line 77;'));
});

test('on a phone, the transcript has the room below the picture', async (t) => {
  const page = await watch(t, undefined, `/town/vod/${meeting}`, PHONE);
  await page.getByRole('main').getByRole('link', { name: '0:20 Cycle lane' }).waitFor();
  await openTab(page, 'Transcript');
  await cue(page, 'playground').tap();
  await isAt(page, 90);
  const { y, height } = await page.locator('.cue-list').boundingBox();
  assert.ok(height > 300 && y + height <= 845);
  await inspect(page, 'transcript-phone');
});

test('an editor corrects a cue, sees a conflict, and deletes a cue', async (t) => {
  const id = await captioned('Planning');
  const page = await openAs(t, browser, node, town.owner, `/-/go-live/town/videos?edit=${id}`);
  await pressOn(page.getByRole('link', { name: 'Correct: English' }));
  await pause(page);
  await pressControl(page, 'Captions');
  const activeText = (video) =>
    [...video.textTracks]
      .flatMap((track) => [...(track.activeCues ?? [])])
      .map((each) => each.getCueAsHTML().textContent)
      .join('');
  const playerShows = (text) =>
    until(text, async () => (await page.locator('video').evaluate(activeText)) === text);
  await seek(page, 91);
  await playerShows('The playground needs a new fence.');

  const field = page.getByRole('textbox', { name: 'Caption at 1:30' });
  await page.use('Correct the caption at 1:30');
  await field.fill('');
  await page.use('Save');
  await page.getByRole('alert').getByText('Enter a text').waitFor();
  await town.must('POST', `/broadcasts/${id}/captions/en/cues`, {
    old_start_ms: 90_000,
    old_text: 'The playground needs a new fence.',
    text: 'The playground needs a bench.',
  });
  await field.fill('The playground needs a <gate>.');
  await page.use('Save');
  await page.getByRole('alert').getByText('to “The playground needs a bench.”').waitFor();
  await inspect(page, 'correction');
  await page.use('Save');
  await page.locator('.cue-list a:focus', { hasText: 'needs a <gate>.' }).waitFor();
  await playerShows('The playground needs a <gate>.');

  await page.use('Correct the caption at 1:50');
  await page.getByRole('button', { name: 'Delete', exact: true }).click();
  await cue(page, 'needs paint').waitFor({ state: 'detached' });
  const { cues } = await town.must('GET', `/broadcasts/${id}/transcript?language=en&revision=new`);
  assert.equal(cues.at(-1).text, 'The playground needs a <gate>.');
});

test('an unsaved correction moves with the transcript when the window changes', async (t) => {
  const id = await captioned('Budget');
  const page = await watch(t, town.owner, `/town/vod/${id}`);
  await openTab(page, 'Transcript');
  await page.use('Correct the caption at 1:30');
  const field = (place) => page.locator(place).getByRole('textbox', { name: 'Caption at 1:30' });
  const text = 'The playground needs a gate.';
  await field('aside').fill(text);
  await page.setViewportSize(PHONE.viewport);
  assert.equal(await field('main').inputValue(), text);
  await page.setViewportSize({ width: 1440, height: 900 });
  assert.equal(await field('aside').inputValue(), text);
  await page.use('Save');
  await cue(page, text).waitFor();
  await page.setViewportSize(PHONE.viewport);
  await page.locator('main .cue-list').waitFor();
  assert.equal(await page.locator('.correction').count(), 0);
});

test('a guest link opens the transcript, and a cut takes words out of it', async (t) => {
  const id = await captioned('Closed session');
  await town.must('PUT', `/audience/${id}`, { audience: 'users' });
  const link = new URL((await town.must('POST', '/addresses', { broadcast: id })).page);
  const page = await watch(t, undefined, link.pathname + link.search);
  assert.match(await cue(page, 'playground').getAttribute('href'), /\?t=90&ticket=/);
  await town.must('POST', '/cut', { broadcast: id, from_ms: 85_000, to_ms: 100_000 });
  await cue(page, 'playground').waitFor({ state: 'detached' });
  await cue(page, 'needs paint').click();
  await current(page, 'needs paint').waitFor();

  const stranger = await openAs(t, browser, node, undefined, `${link.pathname}?transcript=en`);
  await stranger.locator('.empty .btn').first().waitFor();
  assert.equal(await stranger.locator('.transcript').count(), 0);
});

test('a clip has its own part of the transcript', async (t) => {
  const range = { broadcast: meeting, from_ms: 16_000, to_ms: 40_000, title: 'The lane' };
  const { clip } = await town.must('POST', '/clips', range);
  const page = await watch(t, undefined, `/town/clip/${clip}`);
  await cue(page, 'Station Road').click();
  await isAt(page, 10);
  await current(page, '0:10 lane on Station Road').waitFor();
  assert.equal(await page.locator('.cue-list a').count(), 2);
  await inspect(page, 'clip-transcript');
});
