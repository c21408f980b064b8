// Typed emotes, the picker and spoken chat in a browser.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chatLoaded, inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { openRoom, picture } from '../lib/room.mjs';

let cluster, browser;
before(async () => {
  cluster = await Cluster.start('chat.rate_ms = 0', undefined, 1);
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function roomWithEmotes(t, name) {
  const room = await openRoom(t, cluster, name);
  for (const emote of ['maraHi', 'maraBye', 'maraGold?tier=1'])
    await room.owner.api('PUT', `/api/channels/${name}/emotes/${emote}`, picture(1));
  await room.owner.sees('emote', { name: 'maragold' });
  return room;
}

async function open(t, person, path, options) {
  const page = await openAs(t, browser, cluster.nodes[0], person, path, options);
  await chatLoaded(page);
  const picker = page.getByRole('region', { name: 'Emotes' });
  return Object.assign(page, {
    box: page.getByLabel('Message', { exact: true }),
    opener: page.getByRole('button', { name: 'Emotes', exact: true }),
    picker,
    cell: (name) => picker.getByRole('group').getByRole('button', { name, exact: true }).last(),
  });
}

/** Waits for an element's text, with its emotes in braces. */
function shows(locator, expected) {
  const read = (element) =>
    [...element.childNodes].map((n) => (n.alt ? `{${n.alt}}` : n.textContent)).join('');
  return until(expected, async () => (await locator.evaluate(read)) === expected);
}

const focused = (page) => page.evaluate(() => document.activeElement.ariaLabel);
const hasEmojiData = (page) =>
  page.evaluate(() => performance.getEntries().some(({ name }) => name.includes('data-by-emoji')));

test('typed names become emotes in lines and pins, and Tab and Up save typing', async (t) => {
  const { owner, guest } = await roomWithEmotes(t, 'mara');
  const teo = await guest('teo');
  const page = await open(t, teo, '/mara');
  const newest = page.locator('.lines .text').last();
  await owner.must('send', { text: 'maraGold, at 12:30:45' });
  await shows(newest, '{maraGold}, at 12:30:45');
  assert.equal(await hasEmojiData(page), false);

  const text = 'maraHi! maraGold :fire: :nothing: https://example.org/maraHi';
  const { offset } = await teo.must('send', { text });
  const shown = '{maraHi}! maraGold 🔥 :nothing: https://example.org/maraHi';
  await shows(newest, shown);
  await owner.must('pin', { target: offset });
  await shows(page.locator('.pinned bdi'), shown);

  await page.box.focus();
  for (const typed of [':+1: maraH', 'mara']) {
    await page.keyboard.type(typed);
    await page.keyboard.press('Tab');
  }
  assert.deepEqual(await page.getByRole('option').allTextContents(), [' marabye', ' marahi']);
  await page.box.press('Enter');
  await page.box.press('Enter');
  const sent = await owner.sees('message', { text: '👍 marahi marabye' });
  assert.deepEqual(sent.emotes, ['marahi', 'marabye']);
  await page.box.press('ArrowUp');
  assert.equal(await page.box.inputValue(), ':+1: marahi marabye');
  await page.box.fill('maraG');
  await page.box.press('Tab');
  assert.equal(await focused(page), 'Emotes');
});

test('the picker stays open in the chat, and works with the keyboard', async (t) => {
  const { owner, guest } = await roomWithEmotes(t, 'noor');
  const page = await open(t, await guest('yuki'), '/noor');
  const press = async (key, name) => {
    await page.keyboard.press(key);
    await until(`the focus on ${name}`, async () => (await focused(page)) === name);
  };
  await page.box.fill('Hello');
  await page.opener.click();
  await page.cell('grinning face').waitFor();
  assert.equal(await page.locator('dialog[open]').count(), 0);
  assert.equal(await page.opener.getAttribute('aria-expanded'), 'true');
  assert.ok((await page.picker.getByRole('button').count()) < 150);
  await inspect(page, 'picker');

  await press('ArrowDown', 'marabye');
  await page.keyboard.press('Enter');
  await press('ArrowRight', 'maragold (Subscribers from tier 1)');
  await page.keyboard.press('Enter');
  await press('PageDown', 'grinning face');
  await press('End', 'flag wales');
  assert.ok((await page.picker.getByRole('button').count()) < 150);
  await press('Home', 'marabye');
  await press('ArrowUp', 'Search emotes');
  await page.keyboard.type('qqq');
  await page.picker.getByText('Nothing found').waitFor();
  await page.getByLabel('Search emotes').fill('joy');
  await page.cell('face with tears of joy').waitFor();
  await page.keyboard.press('Enter');
  await page.picker.getByRole('status').getByText('Added: face with tears of joy').waitFor();
  await press('Escape', 'Message');
  await page.picker.waitFor({ state: 'detached' });
  await page.keyboard.press('Enter');
  await owner.sees('message', { text: 'Hello :marabye: 😂' });

  await page.reload();
  await chatLoaded(page);
  await page.opener.click();
  const recent = page.picker.getByRole('group', { name: 'Recently used' }).getByRole('button');
  await recent.nth(1).waitFor();
  assert.deepEqual(await recent.evaluateAll((all) => all.map((button) => button.ariaLabel)), [
    'face with tears of joy',
    'marabye',
  ]);
  await recent.first().click();
  await page.keyboard.press('Enter');
  await owner.sees('message', { text: '😂' });
  await page.picker.waitFor({ state: 'detached' });
});

test('the picker fits a small phone and the dock, and works by touch', async (t) => {
  const { owner, guest } = await roomWithEmotes(t, 'ada');
  const bea = await guest('bea');
  const phone = { viewport: { width: 320, height: 640 }, hasTouch: true, isMobile: true };
  for (const [i, path] of ['/ada/chat', '/dock/ada'].entries()) {
    const page = await open(t, bea, path, phone);
    await page.box.fill(String(i));
    await page.opener.tap();
    await page.cell('marahi').tap();
    await page.picker.getByRole('button', { name: 'Food and drink' }).tap();
    await page.cell('grapes').tap();
    const { width, height } = await page.cell('grapes').boundingBox();
    assert.ok(width >= 44 && height >= 44, `${width} by ${height}`);
    const box = await page.box.boundingBox();
    assert.ok(box.y + box.height <= 640);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 320);
    await inspect(page, `picker-phone-${i}`);
    await page.getByRole('button', { name: 'Send' }).tap();
    await owner.sees('message', { text: `${i} :marahi: 🍇` });
  }
});

test("a remote control's Back closes the picker, and stays on the screen", async (t) => {
  const { guest } = await openRoom(t, cluster, 'sofa');
  const page = await open(t, await guest('remo'), '/sofa/chat?tv=1');
  for (const control of [page.box, page.opener]) {
    await page.opener.press('Enter');
    await page.picker.waitFor();
    await control.press('Escape');
    await page.picker.waitFor({ state: 'detached' });
    assert.equal(new URL(page.url()).pathname, '/sofa/chat');
  }
});

test('spoken chat is switched off in the settings or at the list, and remembered', async (t) => {
  const { guest } = await openRoom(t, cluster, 'quiet');
  const page = await open(t, await guest('ines'), '/quiet');
  await page.locator('.lines[aria-live=polite]').waitFor();
  await page.use('Settings');
  await page.getByRole('switch', { name: 'Announce new lines' }).uncheck();
  await page.locator('.lines[aria-live=off]').waitFor();
  await inspect(page, 'spoken');
  await page.reload();
  await page.locator('.lines[aria-live=off]').waitFor();
  await page.getByRole('button', { name: 'Read new messages', pressed: false }).press('Enter');
  await page.locator('.lines[aria-live=polite]').waitFor();
});
