// A viewer on a phone rotates, browses and returns.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chatLoaded, launch, openAs, pressControl } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL, studio } from '../lib/recording.mjs';
import { account } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';
import { assertControlsFit, inspectWithPlayer, ofVideo, phone, playsOn } from './phone.mjs';

const UPRIGHT = { width: 390, height: 750 };
const TITLE = 'The last lighthouse';

let cluster, browser, encoder, viewer;
before(async () => {
  cluster = await Cluster.start(SMALL, undefined, 1);
  browser = await launch();
  const channel = await studio(cluster, 'mara');
  await channel.must('POST', '', { title: TITLE });
  const url = `${cluster.nodes[0].rtmp}/${channel.key}`;
  encoder = publish(url, undefined, 'testsrc2=size=320x180:rate=15');
  viewer = await account(cluster, 'vera');
  await channel.live(2);
});
after(async () => {
  await browser?.close();
  await encoder?.stop();
  await cluster?.stop();
});

async function watch(t) {
  const options = phone(UPRIGHT.width, UPRIGHT.height);
  const page = await openAs(t, browser, cluster.nodes[0], viewer, '/mara', options);
  await playsOn(page);
  await chatLoaded(page);
  return page;
}

/** Without black bars. */
async function pictureHeight(page) {
  const { width, height } = await page.locator('video').boundingBox();
  return Math.round(Math.min(height, (width * 9) / 16));
}

async function rotate(page, width, height) {
  await page.setViewportSize({ width, height });
  await until('a picture of full height', async () => (await pictureHeight(page)) === height);
  assert.ok(await page.locator('.top').isHidden(), 'the header is gone');
}

async function canWrite(page) {
  const box = await page.getByLabel('Message', { exact: true }).boundingBox();
  return box.y + box.height <= page.viewportSize().height;
}

/** Notes the element, and whether it is given another source. */
function mark(video) {
  window.watched = { video, reloads: 0 };
  video.addEventListener('emptied', () => window.watched.reloads++);
}

const history = (page) =>
  page.locator('video').evaluate((video) => ({
    isSame: video === window.watched.video,
    reloads: window.watched.reloads,
  }));

const onLockScreen = (page) => page.evaluate(() => navigator.mediaSession.metadata?.title ?? null);

test('a viewer rotates, browses and returns, and the video plays throughout', async (t) => {
  const page = await watch(t);
  await assertControlsFit(page);
  assert.ok((await page.locator('.lines').boundingBox()).height >= 290, 'room for the chat');
  await inspectWithPlayer(page, 'phone-upright');
  await page.locator('video').evaluate(mark);

  await rotate(page, 915, 360);
  await assertControlsFit(page);
  assert.ok(await canWrite(page), 'the chat stands beside the picture');
  await inspectWithPlayer(page, 'phone-sideways');

  await page.setViewportSize(UPRIGHT);
  await page.locator('.top .logo').tap();
  await page.locator('.mini video').waitFor();
  await playsOn(page);
  assert.equal(await onLockScreen(page), TITLE);
  await inspectWithPlayer(page, 'phone-browsing');

  await page.locator('.mini').getByRole('link', { name: TITLE }).tap();
  await page.locator('.watch video').waitFor();
  await page.locator('.mini').waitFor({ state: 'detached' });
  await playsOn(page);
  await assertControlsFit(page);
  assert.deepEqual(await history(page), { isSame: true, reloads: 0 });

  await page.goBack();
  await page.locator('.mini').getByRole('button', { name: 'Close' }).tap();
  await until('an empty lock screen', async () => (await onLockScreen(page)) === null);
});

test('a shorter phone gives the picture its room, and theatre mode adds the chat', async (t) => {
  const page = await watch(t);
  await rotate(page, 667, 375);
  await rotate(page, 932, 430);
  await pressControl(page, 'Theatre');
  await until('the chat beside the picture', () => canWrite(page));
  await page.setViewportSize(UPRIGHT);
  await page.locator('.top').waitFor();
  await page.getByRole('tab', { name: 'Chat', selected: true }).waitFor();
});

test('live video can’t be skipped ahead, and its latency is a German number', async (t) => {
  const page = await openAs(t, browser, cluster.nodes[0], undefined, '/mara', { locale: 'de' });
  await page.locator('.latency', { hasText: /^\d+,\d s$/ }).waitFor();
  await page.getByRole('button', { name: '10 Sekunden vor', disabled: true }).waitFor();
  await page.locator('.seek input[aria-valuetext="Live"]').waitFor();
  await pressControl(page, 'Pausieren');
  await page.getByRole('button', { name: '10 Sekunden vor', disabled: false }).waitFor();
  assert.equal(await ofVideo(page, 'paused'), true);
});

test('a screen reader’s user stops the reading of the chat, also for later visits', async (t) => {
  const page = await watch(t);
  await page.locator('.lines[aria-live=polite]').waitFor();
  await page.use('Read new messages aloud');
  await page.reload();
  await page.getByRole('button', { name: 'Read new messages aloud', pressed: false }).waitFor();
  await page.locator('.lines[aria-live=off]').waitFor();
});
