// One player outlasts streams and screens: full screen, picture-in-picture and the mini player.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, playerState, pressOn } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { PASSWORD } from '../lib/members.mjs';
import { SMALL, stream, studio } from '../lib/recording.mjs';
import { H264, makeFile, uploader } from '../uploads/upload.mjs';

let cluster, node, browser, mara, club, meeting, encoder;
const goLive = async () => {
  encoder = stream(node, mara.key, 400, { burst: 4, size: '160x90' });
  await mara.live(2);
};
async function addVideo(title) {
  const words = `-f lavfi -i testsrc2=size=160x90:rate=5 -t 300 ${H264}`;
  const id = await club.send(await makeFile(cluster.dir, 'film.mp4', words), {
    metadata: { title },
  });
  await club.ended(id);
  await club.must('PUT', `/audience/${id}`, { audience: 'public' });
  return id;
}
before(async () => {
  const settings = `${SMALL}media.ladder = none\naccounts.signup = open`;
  cluster = await Cluster.start(settings, undefined, 1);
  [node] = cluster.nodes;
  browser = await launch();
  mara = await studio(cluster, 'mara');
  club = await uploader(cluster, 'club');
  meeting = await addVideo('Meeting');
  await goLive();
});
after(async () => {
  await encoder?.kill();
  await browser?.close();
  await cluster?.stop();
});

const link = (page, name) => page.getByRole('link', { name, exact: true });
const mini = (page) => page.getByRole('complementary', { name: 'Mini player' });
const isFull = (page) => page.evaluate(() => document.fullscreenElement !== null);

async function moves(page) {
  const { frames } = await playerState(page);
  await until('new frames', async () => (await playerState(page)).frames > frames + 3);
}

/** The result counts how often the page has loaded a source since, or replaced the video. */
async function watch(t, path, person) {
  const page = await openAs(t, browser, node, person, path);
  await moves(page);
  const counter = await page.locator('video').evaluateHandle((video) => {
    const seen = { video, loads: 0 };
    video.addEventListener('emptied', () => seen.loads++);
    return seen;
  });
  page.loads = () => counter.evaluate(({ video, loads }) => (video.isConnected ? loads : NaN));
  return page;
}

test('a video plays on while one browses, and after the return', async (t) => {
  const page = await watch(t, `/club/vod/${meeting}?t=100`);
  await link(page, 'Channels').click();
  await mini(page).locator('video').waitFor();
  await moves(page);
  await inspect(page, 'mini');
  await page.keyboard.press('k');
  await moves(page); // the keys belong to the screen
  await mini(page).getByRole('button', { name: 'Pause' }).click();
  await mini(page).getByRole('button', { name: 'Play', exact: true }).click();
  const { time } = await playerState(page);
  await page.goBack();
  await page.locator('.stage video').waitFor();
  await moves(page);
  assert.ok((await playerState(page)).time > time, 'the time in the URL does not apply again');
  assert.equal(await mini(page).count(), 0);
  assert.equal(await page.loads(), 0);

  await link(page, 'Channels').click();
  await page.getByRole('button', { name: 'Close the mini player' }).click();
  await page.locator('video').waitFor({ state: 'detached' });
});

test('a log-in during a video keeps its position in the account', async (t) => {
  const body = JSON.stringify({ name: 'vera', password: PASSWORD });
  const signUp = { method: 'POST', headers: { origin: node.http }, body };
  await until('the account', async () => (await fetch(`${node.http}/api/signup`, signUp)).ok);
  const page = await watch(t, `/club/vod/${meeting}?t=100`);
  await link(page, 'Log in').first().click();
  await mini(page).waitFor();
  await page.getByLabel('Name').fill('vera');
  await page.getByLabel('Password').fill(PASSWORD);
  await page.keyboard.press('Enter');
  await page.locator('.stage video').waitFor();
  await moves(page);
  assert.equal(await page.loads(), 0);
  await link(page, 'Channels').click();
  const positions = () => page.evaluate(async () => (await fetch('/api/me/positions')).text());
  await until('the position', async () => (await positions()).includes(meeting));
});

test('a paused video stays behind, and another one replaces the mini player', async (t) => {
  const page = await watch(t, `/club/vod/${meeting}`);
  await page.keyboard.press('k');
  await link(page, 'Channels').click();
  await page.locator('video').waitFor({ state: 'detached' });
  await page.goBack();
  await moves(page);
  await link(page, 'Channels').click();
  await mini(page).waitFor();
  await page.locator('#main a[href="/mara"]').first().click();
  await page.locator('.stage video[data-mode]').waitFor();
  await moves(page);
  assert.equal(await mini(page).count(), 0);
  assert.ok((await page.loads()) > 0, 'the same element has another source');
});

test('the mini player stops when its viewer loses the right to the video', async (t) => {
  const id = await addVideo('Closed session');
  const page = await watch(t, `/club/vod/${id}`);
  await link(page, 'Channels').click();
  await mini(page).locator('video').waitFor();
  await club.must('PUT', `/audience/${id}`, { audience: 'users' });
  await page.locator('video').waitFor({ state: 'detached' });
  assert.equal(await mini(page).count(), 0);
});

test("the studio's preview starts without sound each time", async (t) => {
  const page = await watch(t, '/-/go-live/mara', mara.owner);
  const isMuted = () => page.locator('.stage video').evaluate((video) => video.muted);
  await pressOn(page.locator('.player'), 'm');
  assert.equal(await isMuted(), false);
  await link(page, 'Channels').first().click();
  await page.locator('video').waitFor({ state: 'detached' });
  await page.goBack();
  assert.equal(await isMuted(), true);
});

test("a channel's library begins on the first screen", async (t) => {
  for (const tab of ['videos', 'collections', 'clips']) {
    const page = await openAs(t, browser, node, undefined, `/club/${tab}`);
    await page.getByRole('tab', { selected: true }).waitFor();
    assert.ok((await page.getByRole('tabpanel').boundingBox()).y < 300, tab);
    assert.equal(await page.locator('.stage').count(), 0);
  }
  const live = await watch(t, '/mara/videos');
  assert.ok((await live.getByRole('tabpanel').boundingBox()).y < 520);
});

test('full screen, picture-in-picture and the mini player outlast a stream', async (t) => {
  const full = await watch(t, '/mara');
  await pressOn(full.locator('.player'), 'f');
  await until('full screen', () => isFull(full));
  const floating = await watch(t, '/mara');
  const floats = () => floating.evaluate(() => document.pictureInPictureElement?.readyState > 1);
  await floating.keyboard.press('i');
  await until('picture-in-picture', floats);
  await link(floating, 'Channels').click();
  await mini(floating).waitFor();
  await moves(floating);
  assert.ok(await floating.evaluate(() => document.pictureInPictureElement !== null));

  await encoder.kill();
  await full.getByRole('heading', { name: 'mara is offline' }).waitFor();
  await mini(floating).getByText('mara is offline').waitFor();
  await full.getByRole('button', { name: 'Exit full screen' }).waitFor();
  await goLive();
  await moves(full);
  assert.ok(await isFull(full));
  const box = await full.locator('.player').boundingBox();
  assert.deepEqual(box, { x: 0, y: 0, ...full.viewportSize() });
  assert.ok(await full.locator('.player').evaluate((p) => p === document.activeElement));
  await until('the next stream in the window', floats);

  await mini(floating).getByRole('link').click();
  await floating.locator('.stage video').waitFor();
  assert.ok(await floating.evaluate(() => document.pictureInPictureElement !== null));
});
