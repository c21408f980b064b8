// A phone in Chromium, and what its viewer can see of the player.
import assert from 'node:assert/strict';
import { inspect } from '../lib/browser.mjs';
import { until } from '../lib/cluster.mjs';

export const TAP_PX = 44;

export const phone = (width, height) => ({
  viewport: { width, height },
  isMobile: true,
  hasTouch: true,
});

export const ofVideo = (page, member) =>
  page.locator('.player video').evaluate((video, name) => video[name], member);

export async function playsOn(page) {
  const from = await ofVideo(page, 'currentTime');
  await until('playing', async () => (await ofVideo(page, 'currentTime')) > from + 0.5);
}

/** The taps carry their own times, so that a busy machine does not pull them apart. */
export async function tapQuickly(page, x, y, times) {
  const session = await page.context().newCDPSession(page);
  const start = Date.now() / 1000;
  for (let i = 0; i < times; i++) {
    const send = (type, touchPoints, after) =>
      session.send('Input.dispatchTouchEvent', { type, touchPoints, timestamp: start + after });
    await send('touchStart', [{ x, y }], 0.1 * i);
    await send('touchEnd', [], 0.1 * i + 0.03);
  }
  await session.detach();
}

/** In the page: the controls that are too small, outside the picture, or over another one. */
function misplaced(least) {
  const frame = document.querySelector('.player').getBoundingClientRect();
  const all = [...document.querySelectorAll('.ctl :is(button, input), .frame-bar .btn, .unmute')]
    .map((control) => [control.ariaLabel ?? control.textContent, control.getBoundingClientRect()])
    .filter(([, box]) => box.width > 0);
  const overlap = (a, b) =>
    Math.min(a.right, b.right) - Math.max(a.left, b.left) > 0.5 &&
    Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 0.5;
  const isBad = ([, box]) =>
    Math.min(box.width, box.height) < least - 0.1 ||
    box.left < frame.left ||
    box.right > frame.right ||
    all.some(([, other]) => other !== box && overlap(box, other));
  return all.length < 5 ? ['too few controls'] : all.filter(isBad).map(([name]) => name);
}

export async function assertControlsFit(page) {
  await page.locator('.player.compact').waitFor();
  assert.deepEqual(await page.evaluate(misplaced, TAP_PX), []);
}

/** `inspect` leaves the player out. */
export async function inspectWithPlayer(page, name) {
  await inspect(page, name);
  const found = await page.evaluate(() =>
    globalThis.axe.run('.player', { resultTypes: ['violations'] }),
  );
  assert.deepEqual(
    found.violations.map((v) => `${v.id}: ${v.nodes[0].html}`),
    [],
  );
}
