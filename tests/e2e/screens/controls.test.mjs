// The player's controls on a recording: for fingers, for screen readers and on the lock screen.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { captionStudio } from '../captions/studio.mjs';
import { launch, openAs, pressControl, pressOn } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import {
  assertControlsFit,
  inspectWithPlayer,
  ofVideo,
  phone,
  playsOn,
  TAP_PX,
  tapQuickly,
} from './phone.mjs';

const TITLE = 'Sunday service';

let cluster, browser, id;
before(async () => {
  cluster = await Cluster.start(SMALL, undefined, 1);
  browser = await launch();
  const channel = await captionStudio(cluster, 'mara');
  await channel.must('POST', '', { title: TITLE });
  id = (await channel.record(120, { rate: 30, size: '96x54' })).broadcast;
  await channel.send('PUT', `/broadcasts/${id}/captions/en`, '0:00 --> 0:50\nWelcome\n');
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** Notes what the page asks of the system. */
function spy() {
  const system = (window.system = { actions: {}, turns: [] });
  navigator.mediaSession.setActionHandler = (action, handler) => (system.actions[action] = handler);
  navigator.mediaSession.setPositionState = (state) => (system.position = state);
  screen.orientation.lock = async (how) => system.turns.push(how);
  screen.orientation.unlock = () => system.turns.push('free');
}

async function watch(t, options, path = `/mara/vod/${id}`) {
  const page = await openAs(t, browser, cluster.nodes[0], undefined, '/healthz', options);
  await page.addInitScript(spy);
  await page.goto(cluster.nodes[0].http + path);
  await playsOn(page);
  return page;
}

const control = (page, name, state = {}) =>
  page.locator('.ctl').getByRole('button', { name, exact: true, ...state });

async function pause(page) {
  await pressControl(page, 'Pause');
  await control(page, 'Play (k)').waitFor();
  return ofVideo(page, 'currentTime');
}

const reaches = (page, second) =>
  until(
    `second ${second}`,
    async () => Math.abs((await ofVideo(page, 'currentTime')) - second) < 1,
  );

test('taps on a side skip and add up, and the middle has play and both skips', async (t) => {
  const page = await watch(t, phone(412, 800));
  const start = await pause(page);
  const { y, width, height } = await page.locator('video').boundingBox();
  const middle = y + height / 2;
  await tapQuickly(page, width - 30, middle, 4);
  await reaches(page, start + 30);
  assert.equal(await page.locator('.skipped.ahead').textContent(), '30 s');
  await tapQuickly(page, 30, middle, 2);
  await reaches(page, start + 20);
  assert.equal(await page.evaluate(() => document.fullscreenElement), null);

  await page.touchscreen.tap(width / 2, middle);
  await page.locator('.player:not(.idle)').waitFor();
  assert.equal(await ofVideo(page, 'paused'), true, 'the first tap only shows the controls');
  await control(page, 'Forward 10 seconds').tap();
  await reaches(page, start + 30);
  await page.touchscreen.tap(width / 2, middle);
  await playsOn(page);
});

test('a sheet has quality, speed and captions, also in full screen, which turns', async (t) => {
  const page = await watch(t, phone(412, 800));
  await pause(page);
  await control(page, 'Picture in picture (i)', { pressed: false }).waitFor();
  const sheet = page.getByRole('dialog', { name: 'Settings' });
  const open = () => page.getByRole('button', { name: 'Quality and more' }).tap();
  await open();
  await sheet.getByRole('group', { name: 'Quality' }).waitFor();
  const sizes = (all) => all.flatMap((button) => [button.offsetWidth, button.offsetHeight]);
  assert.ok(Math.min(...(await sheet.locator('button').evaluateAll(sizes))) >= TAP_PX);
  await inspectWithPlayer(page, 'sheet');
  await sheet.getByRole('menuitemradio', { name: '1.5×' }).tap();
  await until('the speed', async () => (await ofVideo(page, 'playbackRate')) === 1.5);
  await open();
  await page.touchscreen.tap(200, 20);
  await sheet.waitFor({ state: 'detached' });

  await control(page, 'Full screen (f)').tap();
  await control(page, 'Exit full screen (f)').waitFor();
  await open();
  await sheet.getByRole('menuitemradio', { name: 'English' }).tap();
  await open();
  await sheet.getByRole('menuitemradio', { name: 'English', checked: true }).waitFor();
  await sheet.getByRole('button', { name: 'Close' }).tap();
  await control(page, 'Exit full screen (f)').tap();
  await control(page, 'Full screen (f)').waitFor();
  assert.deepEqual(await page.evaluate(() => window.system.turns), ['landscape', 'free']);
});

test('the controls fit a frame of 320 px, with a finger and with a mouse', async (t) => {
  for (const options of [phone(320, 180), { viewport: { width: 320, height: 180 } }]) {
    const page = await watch(t, options, `/embed/mara/${id}`);
    await assertControlsFit(page);
    await page.close();
  }
});

test('a screen reader hears the state of each control', async (t) => {
  const page = await watch(t);
  const hears = (text) => page.locator('.player [aria-live]', { hasText: text }).waitFor();
  const valueOf = (name) => page.getByRole('slider', { name }).getAttribute('aria-valuetext');
  await page.keyboard.press('k');
  await control(page, 'Play (k)').waitFor();
  await hears('Paused');
  assert.match(await valueOf('Position'), /^0:\d\d of [12]:\d\d$/);
  assert.equal(await valueOf('Volume'), '100%');
  await page.keyboard.press('m');
  await control(page, 'Unmute (m)').waitFor();
  await hears('Muted');
  assert.equal(await valueOf('Volume'), 'Muted');
  for (const name of ['Captions (c)', 'Theatre (t)']) {
    await pressOn(control(page, name, { pressed: false }));
    await control(page, name, { pressed: true }).waitFor();
  }
  await control(page, 'Speed: 1×').waitFor();
  await pressControl(page, /^Quality and more: Auto/);
  await inspectWithPlayer(page, 'settings-menu');
  await pressOn(page.getByRole('menuitemradio', { name: '54p', exact: true }));
  await control(page, 'Quality and more: 54p').waitFor();
});

test('a screen reader hears which theme is chosen', async (t) => {
  const page = await openAs(t, browser, cluster.nodes[0], undefined, '/', { colorScheme: 'light' });
  await page.use('Settings');
  await page.use(/^Dark or light ?: light$/);
  await page.use('Settings');
  await page.getByRole('button', { name: /^Dark or light ?: dark$/ }).waitFor();
});

test('letters can be switched off for good, and the other keys stay', async (t) => {
  const page = await watch(t);
  await pressControl(page, 'Quality');
  await pressOn(page.getByRole('menuitemcheckbox', { name: 'shortcuts', checked: true }));
  await page.reload();
  await playsOn(page);
  await page.keyboard.press('m');
  await page.keyboard.press('Space');
  await control(page, 'Play').waitFor();
  assert.equal(await ofVideo(page, 'muted'), false);
});

test('the lock screen shows and steers the video, and is empty without one', async (t) => {
  const page = await watch(t);
  const session = () =>
    page.evaluate(() => {
      const { metadata, playbackState } = navigator.mediaSession;
      const actions = Object.values(window.system.actions).filter(Boolean).length;
      const { title, artist, artwork } = metadata ?? {};
      return { title, artist, artwork, playbackState, actions, ...window.system.position };
    });
  const act = (action, details = {}) =>
    page.evaluate(([name, given]) => window.system.actions[name](given), [action, details]);
  await until('the artwork', async () => (await session()).artwork?.length === 1);
  const { title, artist, playbackState, duration } = await session();
  assert.deepEqual([title, artist, playbackState], [TITLE, 'mara', 'playing']);
  assert.ok(Math.abs(duration - 120) < 2, String(duration));
  await act('pause');
  await act('seekto', { seekTime: 60 });
  await reaches(page, 60);
  await act('seekbackward');
  await act('seekforward', { seekOffset: 30 });
  await until('the position', async () => Math.abs((await session()).position - 80) < 1);
  assert.equal((await session()).playbackState, 'paused');
  await act('play');
  await playsOn(page);
  await act('pause');
  await page.locator('.top .logo').click();
  await until('no title', async () => (await session()).title === undefined);
  const { actions, position, playbackState: last } = await session();
  assert.deepEqual([actions, position, last], [0, undefined, 'none']);
});
