// Operates the stage's screens, in Playwright pages that the caller has made. Benchmarks use this
// too, so it must not import node:test. The host's page is at /-/go-live/NAME, and accepts dialogs.
import { button as studioButton } from '../studio/controls.mjs';

export { goLive } from '../studio/controls.mjs';

export const boxOf = (page) => page.getByRole('region', { name: 'Stage', exact: true });
export const rowOf = (page, name) => boxOf(page).getByRole('listitem', { name, exact: true });
export const button = (within, name) => within.getByRole('button', { name, exact: true });

/** Waits until a speaker's page has this heading. */
export const says = (page, name) => page.getByRole('heading', { level: 1, name }).waitFor();

const hasState = (host, name, state) =>
  rowOf(host, name)
    .and(host.locator(`[data-state=${state}]`))
    .waitFor();

/** Opens the studio's devices without a broadcast. Before that, the host has only a microphone. */
export async function openCamera(host) {
  await studioButton(host, 'Camera').click();
  await studioButton(host, 'Start the broadcast').waitFor();
}

/** The host also joins the talk. */
export async function openStage(host) {
  await button(boxOf(host), 'Open the stage').click();
  await boxOf(host).getByLabel('Layout').waitFor();
}

export async function closeStage(host) {
  await button(boxOf(host), 'Close the stage').click();
  await button(boxOf(host), 'Open the stage').waitFor();
}

/** Returns the URL of a new link. With `user`, only that account can use it. */
export async function createLink(host, user = '') {
  const dialog = host.getByRole('dialog');
  await button(boxOf(host), 'Invite').click();
  await dialog.locator('.list').waitFor({ state: 'attached' });
  const before = await dialog.getByRole('listitem').count();
  await dialog.getByLabel('Only for this user').fill(user);
  await button(dialog, 'Create a link').click();
  await dialog.getByRole('listitem').nth(before).waitFor();
  const url = await dialog.locator('li input').first().inputValue();
  await button(dialog, 'Close').click();
  return url;
}

/** The URLs for OBS, from seat 1 on. */
export async function sourceUrls(host) {
  const dialog = host.getByRole('dialog');
  await button(boxOf(host), 'For OBS').click();
  await dialog.getByLabel('Seat 3', { exact: true }).waitFor();
  const urls = await dialog.locator('input').evaluateAll((all) => all.map(({ value }) => value));
  await button(dialog, 'Close').click();
  return urls;
}

/** The speaker then waits. `devices` is the name of a button. */
export async function joinByLink(page, url, name, devices = 'Camera and microphone') {
  await page.goto(url);
  await button(page, devices).click();
  // The camera opens first. A trial click waits until the microphone has enabled its button.
  await button(page, 'Mute').click({ trial: true });
  await page.getByLabel('Your name').fill(name);
  await button(page, 'Ask to join').click();
  await says(page, 'You are waiting');
}

export async function admit(host, name) {
  await button(rowOf(host, name), 'Admit').click();
  await hasState(host, name, 'backstage');
}

export async function putOnAir(host, name) {
  await button(rowOf(host, name), 'Put on air').click();
  await hasState(host, name, 'on_air');
}

export async function moveBackstage(host, name) {
  await button(rowOf(host, name), 'Move backstage').click();
  await hasState(host, name, 'backstage');
}

/** This and `remove` also work on the moderation desk. */
export async function mute(page, name) {
  await button(page, `Mute ${name}`).click();
  await button(page, `Unmute ${name}`).waitFor();
}

export async function remove(page, name) {
  await button(page, `Remove ${name}`).click();
  await rowOf(page, name).waitFor({ state: 'detached' });
}

const pictureOf = (page, name) =>
  page.getByRole('listitem', { name, exact: true }).locator('.person-picture');

/** Waits until the host's or a speaker's page plays that person's audio. */
export const hears = (page, name) => pictureOf(page, name).locator('.speaking').waitFor();

/** Waits until it has that person's video. */
export const sees = (page, name) => pictureOf(page, name).locator('video').waitFor();
