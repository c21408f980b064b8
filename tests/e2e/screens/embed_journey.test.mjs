// A council's website embeds its channel through a week: offline, countdown, live and recording.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect } from '../lib/browser.mjs';
import { until } from '../lib/cluster.mjs';
import { publish } from '../lib/stream.mjs';
import { assertReadable, inspectFrame, playsFrom, seek, Town } from './website.mjs';

const DAY_MS = 86_400_000;

let town;
before(async () => (town = await Town.start()));
after(() => town?.stop());

async function codeFromStudio(t) {
  const studio = await town.open(t, town.council.owner, '/-/go-live/clerk/embedding');
  await studio.frameLocator('iframe').getByText('Council Chamber is offline').waitFor();
  await studio.locator('[name=embed_sites]').waitFor();
  await inspect(studio, 'embedding');
  const field = studio.getByLabel('Embed code', { exact: true });
  await until('the title', async () => /title="Council Chamber"/.test(await field.inputValue()));
  const code = await field.inputValue();
  await studio.close();
  return code;
}

test('a website shows its channel through a week', async (t) => {
  const { council, node } = town;
  const { page, frame } = await town.visit(t, await codeFromStudio(t));
  const button = (name) => frame.getByRole('button', { name });
  const link = frame.getByRole('link', { name: 'Council Chamber on Weir' });
  const offline = frame.getByText('Council Chamber is offline');

  await assertReadable(offline, link);
  const { width, height } = await page.locator('iframe').boundingBox();
  assert.deepEqual([width, height], [320, 180]);
  await inspectFrame(frame, 'frame-offline');

  await town.publish('Budget hearing', 120);
  const start = `${new Date(Date.now() + 3 * DAY_MS).toISOString().slice(0, 10)}T19:00`;
  const event = { title: 'Council meeting', start, zone: 'UTC', minutes: 90, weekly: true };
  await council.must('POST', '/schedule', event);
  await frame.goto(frame.url());
  const timer = frame.getByRole('timer');
  const latest = button('Latest video: Budget hearing');
  await assertReadable(latest, offline, link, frame.getByText('Council meeting'), timer);
  const left = await timer.textContent();
  await until('the countdown', async () => (await timer.textContent()) !== left);
  await inspectFrame(frame, 'frame-countdown');

  await council.must('POST', '', { title: 'January meeting' });
  const encoder = publish(`${node.rtmp}/${council.key}`, undefined, 'testsrc2=size=160x90:rate=15');
  t.after(() => encoder.stop());
  await assertReadable(frame.getByText('January meeting'), button('Play'), link);
  assert.equal(await frame.locator('video').count(), 0, 'it waits for a click');
  await inspectFrame(frame, 'frame-live');
  await button('Play').click();
  await playsFrom(frame);
  await page.mouse.move(0, 600);
  await until('the link fades', () => link.evaluate((a) => getComputedStyle(a).opacity === '0'));
  await council.live(6);

  await encoder.stop();
  await assertReadable(button('Latest video: January meeting'), offline, link);
  await inspectFrame(frame, 'frame-after');
  await button('Latest video').click();
  await frame.locator('.playing a[href*="/vod/"]').waitFor();
  await playsFrom(frame);
  await seek(frame, 1e6);
  await offline.waitFor();
  assert.equal(
    await page.evaluate(() => history.length),
    2,
    "Back still leaves the council's page",
  );
});

test('a stream that begins is offered to the viewer of a recording', async (t) => {
  const { council, node } = town;
  const id = await town.publish('Planning committee', 300);
  const code = `<iframe title="Live" src="${node.http}/embed/clerk?video=${id}"></iframe>`;
  const { frame } = await town.visit(t, code);
  await playsFrom(frame);
  const encoder = publish(`${node.rtmp}/${council.key}`, undefined, 'testsrc2=size=160x90:rate=15');
  t.after(() => encoder.stop());
  await frame.getByRole('button', { name: 'Watch live now' }).click();
  await frame.locator('.playing a[href="/clerk"]').waitFor();
  await playsFrom(frame);
});
