// Debian's Chromium, headless.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { chromium } from 'playwright-core';
import { top, until } from './cluster.mjs';
import { addDelays } from './delays.mjs';
import { chromiumArguments } from './names.mjs';

/** On Ubuntu, tools/dev/packages.sh unpacks Debian's browsers into the build folder. */
export function browserPath(name) {
  const unpacked = `${top}/build/browsers/bin/${name}`;
  return existsSync(unpacked) ? unpacked : `/usr/bin/${name}`;
}

/** The whole browser, for benchmarks. Tests use its headless shell, which needs a third less CPU time. */
export const FULL_CHROMIUM = browserPath('chromium');

/** It only ends a wait that hangs. */
export const WAIT_LIMIT_MS = 90_000;

export async function launch(program = browserPath('chromium-headless-shell'), more = []) {
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM ?? program,
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-background-networking',
      '--disable-sync',
      '--disable-component-update',
      '--disable-dev-shm-usage',
      '--no-first-run',
      '--autoplay-policy=no-user-gesture-required',
      '--no-proxy-server',
      ...chromiumArguments(),
      ...more,
    ],
  });
  const newContext = browser.newContext.bind(browser); // newPage uses it, too
  browser.newContext = async (options) => {
    const context = await newContext(options);
    context.setDefaultTimeout(WAIT_LIMIT_MS);
    if (process.env.WEIR_E2E_DELAY_MS)
      await addDelays(context, Number(process.env.WEIR_E2E_DELAY_MS));
    return context;
  };
  return browser;
}

/** Logs in to a page's chat with a token. */
export async function enterToken(page, token) {
  await page.getByText('Other ways to log in').click();
  await page.getByLabel('Chat token').fill(token);
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.getByLabel('Message', { exact: true }).waitFor();
}

/** As a viewer who has switched it off; call it before the page is loaded. */
export function withoutInstantMode(page) {
  return page.addInitScript(() => localStorage.setItem('weir.instant', 'false'));
}

/** On a busy machine, Auto may take a lower one. Call it before the page is loaded. */
export function withSourceQuality(page) {
  return page.addInitScript(() => localStorage.setItem('weir.quality', 'source'));
}

/** Playwright's `focus` and `press` also act on what is hidden, disabled or behind a dialog. */
export function focusOn(locator) {
  const tryFocus = (element) => {
    element.focus();
    return element === document.activeElement && element.ariaDisabled !== 'true';
  };
  return until(`the focus on ${locator}`, () => locator.evaluate(tryFocus), WAIT_LIMIT_MS);
}

/** Presses a key on an element, once that accepts it. */
export async function pressOn(locator, key = 'Enter') {
  await focusOn(locator);
  await locator.press(key);
}

/** Clicks a tool of a chat line. The focus keeps it visible if the line moves from under the pointer. */
export async function clickTool(line, name) {
  await focusOn(line);
  await line.getByRole('button', { name, exact: true }).click();
}

/** The content of the old tab stays for a moment after the click. */
export async function openTab(page, name) {
  await page.getByRole('tab', { name }).click();
  await page.getByRole('tab', { name, selected: true }).waitFor();
}

/** Opens the page whose URL ends in `id`, from any other page with the same side bar. */
export async function openPage(page, id) {
  const section = page.locator(`.side-bar a[data-pages~="${id}"]`);
  const first = (await section.getAttribute('data-pages'))?.split(' ')[0];
  if (id === first || !(await section.getAttribute('aria-current'))) {
    if (!(await section.isVisible())) await page.locator('.side-bar > button').click();
    await section.click();
  }
  if (id !== first) await page.locator(`.page-links a[href$="/${id}"]`).click();
  await page.locator(`.panel[data-page="${id}"]`).waitFor({ state: 'attached' });
}

/** Waits until the chat knows its user, with role and emotes. */
export function chatLoaded(page) {
  return page.locator('.chat.loaded').waitFor({ state: 'attached' });
}

/** Presses a button of the player by keyboard. A click needs the controls shown, and they hide by time. */
export function pressControl(page, name) {
  return pressOn(page.locator('.player').getByRole('button', { name }));
}

/** The present state of the page's player. */
export function playerState(page) {
  return page.evaluate(() => {
    const v = document.querySelector('video');
    if (!v) return { time: 0, frames: 0, width: 0 };
    const { totalVideoFrames } = v.getVideoPlaybackQuality();
    return {
      time: v.currentTime,
      frames: totalVideoFrames,
      width: v.videoWidth,
      duration: v.duration,
    };
  });
}

/** Opens a path of a node's page and waits until the picture moves; returns the player's state. */
export async function plays(browser, node, path) {
  const page = await browser.newPage();
  const errors = [];
  page.on('pageerror', (e) => errors.push(e.message));
  try {
    await withSourceQuality(page);
    await page.goto(node.http + path);
    const start = await until(`${path} starts on ${node.name}`, async () => {
      const s = await playerState(page);
      return s.frames > 0 && s.width > 0 && s;
    });
    const later = await until(`${path} continues on ${node.name}`, async () => {
      const s = await playerState(page);
      return s.time > start.time + 1 && s.frames > start.frames + 15 && s;
    });
    assert.deepEqual(errors, []);
    return later;
  } finally {
    await page.close();
  }
}

/** Measures the longest time between two presented frames, in ms, inside the page. Survives a new
 * player. */
export function watchStalls(page) {
  return page.evaluate(() => {
    const state = { last: 0, longest: 0, frames: 0 };
    window.weirStalls = state;
    const look = () => {
      const v = document.querySelector('video');
      const n = v ? v.getVideoPlaybackQuality().totalVideoFrames : 0;
      const now = performance.now();
      if (n > 0 && n !== state.seen) {
        if (state.last) state.longest = Math.max(state.longest, now - state.last);
        state.seen = n;
        state.last = now;
        state.frames++;
      }
    };
    setInterval(look, 20);
  });
}

/** The longest stall since the last call, including one that still lasts. */
export function longestStall(page) {
  return page.evaluate(() => {
    const s = window.weirStalls;
    const longest = Math.max(s.longest, performance.now() - s.last);
    s.longest = 0;
    return Math.round(longest);
  });
}

/** A page of a person who is logged in, or of a visitor. Errors of its scripts fail the test. */
export async function openAs(t, browser, node, person, path, options = {}) {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 }, ...options });
  const errors = [];
  t.after(async () => {
    await context.close();
    assert.deepEqual(errors, []);
  });
  const prefix = node.http.startsWith('https:') ? '__Host-' : '';
  if (person)
    await context.addCookies([
      { name: `${prefix}weir_session`, value: person.token, url: node.http },
      { name: 'weir_user', value: person.name, url: node.http },
    ]);
  const page = await context.newPage();
  page.on('pageerror', (e) => errors.push(e.message)).on('dialog', (d) => d.accept());
  page.use = (name) => pressOn(page.getByRole('button', { name }));
  await page.goto(node.http + path);
  return page;
}

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/** Runs axe in both themes. */
export async function inspect(page, name) {
  await page.evaluate(axe);
  for (const colorScheme of ['dark', 'light']) {
    await page.emulateMedia({ colorScheme });
    if (process.env.WEIR_SHOTS)
      await page.screenshot({ path: `${process.env.WEIR_SHOTS}/${name}-${colorScheme}.png` });
    assert.deepEqual(
      await page.evaluate(async () =>
        (
          await globalThis.axe.run({ exclude: ['.player'] }, { resultTypes: ['violations'] })
        ).violations.map((v) => `${v.id}: ${v.nodes[0].html}`),
      ),
      [],
    );
  }
}
