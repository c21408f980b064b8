// Waits for the items of a list in the web app.
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { until } from '../lib/cluster.mjs';

const textsOf = (page, selector) => page.locator(selector).allTextContents();

/** `step` runs while the texts differ. */
export async function expectTexts(page, selector, expected, step = () => undefined) {
  const matches = async () => {
    if (isDeepStrictEqual(await textsOf(page, selector), expected)) return true;
    await step();
    return false;
  };
  await until(`the texts of ${selector}`, matches).catch(async () => {
    assert.deepEqual(await textsOf(page, selector), expected);
  });
}

/** Presses "Show more" until the list has these items. */
export function showAll(page, selector, expected) {
  const more = page.getByRole('button', { name: 'Show more', disabled: false });
  return expectTexts(page, selector, expected, () => more.evaluateAll(([one]) => one?.click()));
}
