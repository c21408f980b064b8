// The owner decides about an incomplete recording in the web app.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openPage } from '../lib/browser.mjs';
import { Cluster } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { CONVERSION_MS, makeFile, MIB, TWO_TRACKS, uploader } from './upload.mjs';

let cluster, browser;

before(async () => {
  cluster = await Cluster.start(SMALL, undefined, 1);
  browser = await launch();
});
after(async () => {
  await browser.close();
  await cluster.stop();
});

/** In the page. Makes every version of Chromium send its events as version 150 does. */
function focusAgainBeforeInput(field) {
  const focusAgain = () => field.dispatchEvent(new FocusEvent('focusin', { bubbles: true }));
  document.addEventListener('input', focusAgain, { capture: true, once: true });
}

test('the owner downloads the original, chooses a track, accepts, and sets a date', async (t) => {
  const mara = await uploader(cluster, 'mara');
  const whole = await makeFile(cluster.dir, 'a.mp4', `${TWO_TRACKS} -t 8 -movflags faststart`);
  const file = whole.subarray(0, whole.length >> 1);
  await mara.ended(await mara.send(file, { metadata: { filename: 'Concert.mp4' } }));
  const page = await openAs(t, browser, cluster.nodes[0], mara.owner, '/-/go-live');
  await openPage(page, 'videos');
  const review = page.getByRole('group', { name: 'Concert', exact: true });
  await review.getByText('Audio tracks: 1 missing').waitFor();
  await review.getByText(/The end: [\d.]+ s between/).waitFor();
  const buffer = Buffer.alloc(3 * MIB, 'Minutes\n');
  await page
    .getByLabel('Choose files')
    .setInputFiles({ name: 'Minutes.avi', mimeType: 'video/avi', buffer });
  await page.getByRole('alert').getByText('This is').waitFor();
  await inspect(page, 'review-1440');
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    review.getByText('Download original').click(),
  ]);
  assert.equal(download.suggestedFilename(), 'Concert.mp4');
  assert.deepEqual(readFileSync(await download.path()), file);

  await page.setViewportSize({ width: 390, height: 1200 });
  await inspect(page, 'review-390');
  await page.getByRole('link', { name: 'Edit', exact: true }).click();
  const date = page.getByLabel('Recorded on');
  await date.evaluate(focusAgainBeforeInput);
  await date.fill('1965-07-31');
  await inspect(page, 'date-390');
  await page.use('Save');
  await page.getByText('Saved', { exact: true }).waitFor();
  await page.goBack();
  await page.getByText('Jul 31, 1965').waitFor();

  await page.use('Other audio track');
  await page
    .getByRole('dialog')
    .getByRole('combobox')
    .selectOption({ label: '2 · Deutsch · mono' });
  await inspect(page, 'track-390');
  await page.use('Convert again');
  await page.getByRole('link', { name: 'Concert (2)' }).waitFor({ timeout: CONVERSION_MS });
  await review.getByRole('button', { name: 'Accept' }).click();
  await review.waitFor({ state: 'detached' });
  await page.getByRole('link', { name: 'Concert', exact: true }).waitFor();
});
