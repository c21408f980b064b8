// A viewer has only a remote control: in TV mode, on an unknown TV, and with spatial navigation.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { focusOn, inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Member, OPEN_SITE } from '../lib/members.mjs';
import { H264, makeFile, uploader } from '../uploads/upload.mjs';
import {
  choose,
  getsFocus,
  hasFocus,
  press,
  pressCode,
  reach,
  SCREEN,
  spell,
  TIZEN,
} from './remote.mjs';
import { frameOf, Town } from './website.mjs';

const [TIZEN_BACK, WEBOS_BACK, PLAY, PAUSE, FORWARD] = [10009, 461, 415, 19, 417];
/** With the two long videos, more than one page of cards. */
const RACES = Array.from({ length: 24 }, (_, i) => `Race ${i + 1}`);
const SPATIAL = ['--enable-spatial-navigation', '--blink-settings=spatialNavigationEnabled=true'];

let cluster, browser, node, club;
const ids = {};
before(async () => {
  cluster = await Cluster.start(OPEN_SITE);
  [node] = cluster.nodes;
  browser = await launch();
  club = await uploader(cluster, 'club');
  const film = (s) =>
    makeFile(cluster.dir, `${s}.mp4`, `-f lavfi -i testsrc2=size=160x90:rate=5 -t ${s} ${H264}`);
  const [short, long] = [await film(1), await film(300)];
  for (const title of [...RACES, 'Knots', 'Sails']) {
    ids[title] = await club.send(RACES.includes(title) ? short : long, { metadata: { title } });
  }
  for (const [title, id] of Object.entries(ids)) {
    await club.ended(id);
    await club.must('PUT', `/audience/${id}`, { audience: title === 'Knots' ? 'users' : 'public' });
  }
  const { collection } = await club.must('POST', '/collections', { title: 'Lessons' });
  await club.must('POST', `/collections/${collection}/videos`, { broadcasts: [ids.Sails] });
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (t, path, options = TIZEN) => openAs(t, browser, node, undefined, path, options);
const link = (page, name) => page.getByRole('link', { name, exact: true }).first();
const button = (page, name) => page.getByRole('button', { name }).first();
const control = (page, name) => page.locator('.ctl .row').getByRole('button', { name }).first();
const tab = (page, name) => page.getByRole('tab', { name, exact: true });
const picture = (page) => page.locator('.player[tabindex]');
const video = (page, name) => page.locator('video').evaluate((v, n) => v[n], name);
const isTv = (page) => page.evaluate(() => 'tv' in document.documentElement.dataset);
const isFull = (page) => page.evaluate(() => document.fullscreenElement !== null);
const plays = (page) => until('video', async () => (await video(page, 'currentTime')) > 0);

/** The texts that are smaller than 24 px, and the controls in the outer 5 % at the sides. */
function unfitForSofa() {
  const shown = [...document.querySelectorAll('#app *')].filter((e) => e.offsetWidth > 1);
  const hasText = (e) => [...e.childNodes].some((n) => n.nodeType === 3 && n.data.trim());
  const isSmall = (e) => hasText(e) && parseFloat(getComputedStyle(e).fontSize) < 24;
  const isAtEdge = (e) => {
    const { left, right } = e.getBoundingClientRect();
    return e.matches('a:not(.skip), button') && (left < 95 || right > innerWidth - 95);
  };
  return shown.filter((e) => isSmall(e) || isAtEdge(e)).map((e) => e.outerHTML.slice(0, 90));
}

async function look(page, name) {
  assert.deepEqual(await page.evaluate(unfitForSofa), []);
  await inspect(page, `tv-${name}`);
}

test('a viewer with a remote logs in, finds a video and watches it in full screen', async (t) => {
  const page = await open(t, '/');
  await link(page, 'Sails').waitFor();
  await look(page, 'home');

  await choose(page, link(page, 'Log in'));
  const code = await page.locator('.user-code').innerText();
  await look(page, 'login');
  const lou = await Member.join(cluster, 'lou');
  const phone = await openAs(t, browser, node, lou, `/-/link?code=${code}`);
  await button(phone, 'Yes, log in this device').click();
  await link(page, 'Knots').waitFor(); // it is only for users

  await spell(page, page.getByRole('searchbox'), 'knots');
  await getsFocus(link(page, 'Knots'));
  await look(page, 'search');
  await press(page, 'Enter');
  await getsFocus(picture(page));
  await plays(page);
  await press(page, 'Right Right');
  await until('two skips', async () => (await video(page, 'currentTime')) >= 20);
  await press(page, 'Enter');
  await getsFocus(control(page, /pause/i));
  await look(page, 'video');

  await choose(page, control(page, /full screen/i));
  await until('full screen', () => isFull(page));
  await getsFocus(picture(page));
  await page.locator('.player.idle').waitFor();
  await pressCode(page, PAUSE);
  assert.equal(await video(page, 'paused'), true);
  const paused = await video(page, 'currentTime');
  await pressCode(page, FORWARD);
  await until('the wind', async () => (await video(page, 'currentTime')) >= paused + 29);
  await pressCode(page, PLAY);
  assert.equal(await video(page, 'paused'), false);

  await choose(page, control(page, /speed/i));
  await page.getByRole('menuitemradio', { name: '2×' }).waitFor();
  await pressCode(page, TIZEN_BACK);
  await getsFocus(control(page, /speed/i));
  assert.ok(await isFull(page));
  await pressCode(page, WEBOS_BACK);
  await until('the end of full screen', async () => !(await isFull(page)));
  await press(page, 'Backspace');
  await getsFocus(link(page, 'Knots'));
});

test('a library loads more, sorts, searches, and returns to the opened card', async (t) => {
  const page = await open(t, '/club/videos');
  await reach(page, link(page, 'Race 3'));
  await choose(page, link(page, 'Race 1')); // on the second page
  await page.waitForURL(/vod/);
  await getsFocus(picture(page));
  await press(page, 'Escape');
  await getsFocus(link(page, 'Race 1'));
  await look(page, 'library');

  await choose(page, page.getByRole('combobox'));
  await inspect(page, 'tv-options');
  await choose(page, button(page, 'Oldest'));
  await page.waitForURL(/order=oldest/);
  await choose(page, page.locator('main').getByRole('searchbox'));
  await getsFocus(page.getByRole('button', { name: 'a', exact: true }));
  await inspect(page, 'tv-keyboard');
  await pressCode(page, TIZEN_BACK);
  await spell(page, page.locator('main').getByRole('searchbox'), 'sail');
  await page.waitForURL(/q=sail/);

  await choose(page, tab(page, 'Collections'));
  await choose(page, link(page, 'Lessons'));
  await page.waitForURL(/collection\//);
  await choose(page, link(page, 'Sails'));
  await plays(page);
});

test('in Arabic, the arrows follow the screen, and the keyboard has its letters', async (t) => {
  const page = await open(t, '/club/videos', { ...TIZEN, locale: 'ar' });
  await reach(page, link(page, 'Sails'));
  await press(page, 'Left');
  assert.ok(await hasFocus(link(page, 'Race 24')));
  await look(page, 'arabic');
  await spell(page, page.locator('.top input'), 'بحر');
  await page.waitForURL((url) => url.searchParams.get('q') === 'بحر');
});

test('TV mode has an address and a menu entry, and is remembered', async (t) => {
  const page = await open(t, '/-/channels', SCREEN);
  await link(page, 'Watch').waitFor();
  const loaded = await page.evaluate(() => performance.getEntries().map(({ name }) => name));
  assert.deepEqual(
    loaded.filter((name) => /assets\/(remote|sofa)-/.test(name)),
    [],
  );
  for (const path of ['/tv', '/?tv=1']) {
    await page.goto(node.http + path);
    await page.locator('main a:focus').waitFor();
    await page.goto(`${node.http}/club/videos`);
    await link(page, 'Sails').waitFor();
    assert.ok(await isTv(page));
    await press(page, 'Escape'); // without an earlier screen, Back leads home
    await page.waitForURL(`${node.http}/`);
    await choose(page, button(page, 'Settings'));
    await choose(page, button(page, 'Leave TV mode'));
    await page.reload();
    await link(page, 'Sails').waitFor();
    assert.ok(!(await isTv(page)));
  }
});

test('arrows on the home screen work on an unknown TV, and still scroll', async (t) => {
  const page = await open(t, '/', { viewport: { width: 1280, height: 600 } });
  await link(page, 'Sails').waitFor();
  await press(page, 'Down');
  await until('the scrolling', () => page.evaluate(() => scrollY > 0));
  await page.locator('main a:focus').waitFor();
  await press(page, 'Left');
  await choose(page, link(page, 'Sails'));
  await choose(page, control(page, /full screen/i));
  await until('full screen', () => isFull(page));
  await press(page, 'Escape');
  await until('the end of full screen', async () => !(await isFull(page)));
  await choose(page, button(page, 'TV mode'));
  assert.ok(await isTv(page));
});

test('after a mouse has moved, the arrows are the shortcuts of a desktop', async (t) => {
  const page = await open(t, '/', { viewport: { width: 1280, height: 600 } });
  await link(page, 'Sails').waitFor();
  await page.mouse.move(50, 300, { steps: 3 });
  await press(page, 'Down Right');
  await until('the scrolling', () => page.evaluate(() => scrollY > 0));
  assert.ok(await hasFocus(page.locator('body')));
  await link(page, 'Sails').click();
  await plays(page);
  await focusOn(picture(page));
  await press(page, 'Down');
  assert.equal(await video(page, 'volume'), 0.95);
  await page.goto(`${node.http}/club/videos`);
  await focusOn(tab(page, 'Videos'));
  await press(page, 'Down');
  assert.ok(await hasFocus(tab(page, 'Videos')));
  await press(page, 'Right');
  await page.waitForURL(/collections/);
});

test('with the browser’s spatial navigation, nothing traps the arrows', async (t) => {
  const spatial = await launch(undefined, SPATIAL);
  const page = await openAs(t, spatial, node, undefined, `/club/vod/${ids.Sails}`, SCREEN);
  t.after(() => spatial.close());
  await plays(page);
  await getsFocus(picture(page));
  await reach(page, control(page, /full screen/i));
  await press(page, 'Up');
  assert.ok(await hasFocus(page.locator('.seek input')));
  await reach(page, page.getByRole('slider', { name: 'Volume' }));
  await press(page, 'Enter Left Enter Right');
  assert.equal(await video(page, 'volume'), 0.95);
  await choose(page, page.getByRole('tab', { name: 'More' }));
  await reach(page, link(page, 'Race 24'));
  await reach(page, page.getByRole('searchbox'));
  await page.keyboard.type('race');
  await reach(page, page.locator('.search .menu a').first());
  await press(page, 'Escape');
  await reach(page, link(page, 'Race 20'));

  await page.goto(`${node.http}/club/videos`);
  await reach(page, tab(page, 'Videos'));
  await reach(page, page.getByRole('combobox'));
  await reach(page, link(page, 'Sails'));
  assert.ok(page.url().endsWith('/club/videos') && !(await isTv(page)));
});

test('spatial navigation leads into a small frame, to its buttons, and out again', async (t) => {
  const source = `${node.http}/embed/club/${ids.Sails}`;
  const http = await new Town().website(
    t,
    `<p><a href="#a">Above</a></p><iframe title="Sails" src="${source}" width="480" height="270">
    </iframe><p><a href="#b">Below</a></p>`,
  );
  const spatial = await launch(undefined, SPATIAL);
  const page = await openAs(t, spatial, { http }, undefined, '/', SCREEN);
  t.after(() => spatial.close());
  const frame = await frameOf(page);
  await plays(frame);
  const pressUntil = (key, locator) =>
    until(`${key} leads to ${locator}`, () => press(page, key).then(() => hasFocus(locator)));
  await pressUntil('Down', link(page, 'Above'));
  await pressUntil('Down', control(frame, /pause/i));
  await reach(page, control(frame, /full screen/i));
  await pressUntil('Down', link(page, 'Below'));
  await pressUntil('Up', link(page, 'Above'));
});
