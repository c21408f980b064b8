// A remote control for a page: arrows, Enter and Back.
import assert from 'node:assert/strict';
import { until } from '../lib/cluster.mjs';

export const SCREEN = { viewport: { width: 1920, height: 1080 } };
export const TIZEN = {
  ...SCREEN,
  userAgent:
    'Mozilla/5.0 (SMART-TV; LINUX; Tizen 9.0) AppleWebKit/537.36 (KHTML, like Gecko) ' +
    '120.0.6099.5/9.0 TV Safari/537.36',
};
const MOST_PRESSES = 60;

/** `keys` are separated by spaces, as in 'Down Right Enter'. */
export async function press(page, keys) {
  for (const key of keys.split(' ')) {
    await page.keyboard.press(/^(Up|Down|Left|Right)$/.test(key) ? `Arrow${key}` : key);
  }
}

/** A key that has only a code, such as Back on Tizen. */
export async function pressCode(page, code) {
  const session = await page.context().newCDPSession(page);
  for (const type of ['rawKeyDown', 'keyUp']) {
    await session.send('Input.dispatchKeyEvent', { type, windowsVirtualKeyCode: code });
  }
  await session.detach();
}

export const hasFocus = (locator) => locator.evaluate((e) => e === document.activeElement);
export const getsFocus = (locator) => until(`the focus on ${locator}`, () => hasFocus(locator));

/** In the page: the arrow that someone would press who sees the focus and the goal. */
function arrowTo(goal) {
  const at = document.activeElement;
  if (at === goal) return undefined;
  if (at.matches('.player') && at.contains(goal)) return 'Down';
  const [from, to] = [at, goal].map((e) => (e.closest('.card') ?? e).getBoundingClientRect());
  if (to.top >= from.bottom - 2) return 'Down';
  if (to.bottom <= from.top + 2) return 'Up';
  return to.left > from.left ? 'Right' : 'Left';
}

/** Moves the focus to a control with arrows alone. */
export async function reach(page, locator) {
  const way = [];
  while (way.length < MOST_PRESSES) {
    const arrow = await locator.evaluate(arrowTo);
    if (!arrow) return;
    await press(page, arrow);
    way.push(
      `${arrow}: ${await locator.evaluate(() => document.activeElement.outerHTML.slice(0, 70))}`,
    );
  }
  assert.fail(`${locator} was not reached:\n${way.slice(0, 12).join('\n')}`);
}

export async function choose(page, locator) {
  await reach(page, locator);
  await press(page, 'Enter');
}

/** Fills a field with the on-screen keyboard. */
export async function spell(page, field, text) {
  await choose(page, field);
  const keyboard = page.locator('dialog[open] .keyboard');
  for (const letter of text) {
    const name = letter === ' ' ? 'Space' : letter;
    await choose(page, keyboard.getByRole('button', { name, exact: true }));
  }
  await choose(page, keyboard.locator('.main'));
}
