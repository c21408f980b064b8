// The chat beside the player, as used by a viewer and the channel's owner.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { after, before, test } from 'node:test';
import { chatLoaded, clickTool, launch } from '../lib/browser.mjs';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';

const ROOM = 'lagoon';

let cluster, node, browser, owner, witness;
before(async () => {
  cluster = await Cluster.start('chat.rate_ms = 300', undefined, 1);
  [node] = cluster.nodes;
  ({ owner } = await cluster.channel(ROOM, 'מה נשמע היום?'));
  browser = await launch();
  witness = await Chat.open(node.ws, { room: ROOM });
});
after(async () => {
  await witness?.close();
  await browser?.close();
  await cluster?.stop();
});

/** The channel's page for a logged-in user, with a connection that the test can cut. */
async function open(token, prepare = () => {}) {
  const context = await browser.newContext();
  await context.addInitScript((t) => localStorage.setItem('weir.token', t), token);
  const page = await context.newPage();
  const line = { isCut: false, sockets: new Set() };
  await page.routeWebSocket(/\/chat$/, async (ws) => {
    if (line.isCut) return ws.close({ code: 4001 });
    line.sockets.add(ws);
    ws.connectToServer();
  });
  page.cut = async () => {
    line.isCut = true;
    for (const ws of line.sockets) await ws.close({ code: 4001 });
    await page.locator('.chat-status.connecting').waitFor();
  };
  page.reconnect = () => {
    line.isCut = false;
  };
  page.say = async (text) => {
    await page.getByLabel('Message', { exact: true }).fill(text);
    await page.keyboard.press('Enter');
  };
  await prepare(page);
  await page.goto(`${node.http}/${ROOM}`);
  await chatLoaded(page);
  await page.getByLabel('Message', { exact: true }).waitFor();
  return page;
}

test('typed messages arrive in order, including those typed while disconnected', async () => {
  const page = await open((await cluster.user('ann')).token);
  for (const text of ['one', 'two\tand\r\na half', 'three']) await page.say(text);
  await witness.wait((m) => m.text === 'three');
  await page.cut();
  for (const text of ['four', 'five']) await page.say(text);
  await page.locator('.unsent').getByText('five').waitFor();
  assert.ok(
    (await page.locator('.unsent').getByText('five').boundingBox()).width > 200,
    'a text has the width of the chat',
  );
  const asked = page.waitForEvent('dialog');
  void page.close({ runBeforeUnload: true });
  const dialog = await asked;
  assert.equal(dialog.type(), 'beforeunload');
  await dialog.dismiss();
  page.reconnect();
  await witness.wait((m) => m.text === 'five');
  assert.deepEqual(
    witness
      .events()
      .filter((m) => m.user === 'ann')
      .map((m) => m.text),
    ['one', 'two and a half', 'three', 'four', 'five'],
  );
  await page.locator('.unsent li').first().waitFor({ state: 'detached' });
  const lifecycle = await page.context().newCDPSession(page);
  await lifecycle.send('Page.setWebLifecycleState', { state: 'frozen' }); // as phones do to a browser in the background
  const eva = await Chat.open(node.ws, { room: ROOM, token: (await cluster.user('eva')).token });
  for (const text of ['six', 'seven']) await until(text, async () => (await eva.send(text)).offset);
  await lifecycle.send('Page.setWebLifecycleState', { state: 'active' });
  await page.locator('.message', { hasText: 'seven' }).waitFor();
  assert.deepEqual(await page.locator('.message[data-user=eva] .text').allInnerTexts(), [
    'six',
    'seven',
  ]);
  await eva.close();
  await page.close();
});

test('the Enter that ends a composition sends nothing; the line break of an on-screen keyboard sends', async () => {
  const page = await open((await cluster.user('sora')).token);
  const box = page.getByLabel('Message', { exact: true });
  await box.fill('むずかし');
  await box.evaluate((el) => {
    const e = new KeyboardEvent('keydown', { key: 'Enter', bubbles: true, cancelable: true });
    Object.defineProperty(e, 'keyCode', { value: 229 });
    el.dispatchEvent(e);
  });
  assert.equal(await box.inputValue(), 'むずかし');
  await box.fill('むずかしい');
  await box.evaluate((el) =>
    el.dispatchEvent(
      new InputEvent('beforeinput', { inputType: 'insertLineBreak', cancelable: true }),
    ),
  );
  await witness.wait((m) => m.user === 'sora');
  assert.deepEqual(
    witness
      .events()
      .filter((m) => m.user === 'sora')
      .map((m) => m.text),
    ['むずかしい'],
  );
  await page.close();
});

test('lines under the pointer of a moderator do not move, and actions can be undone', async () => {
  const bob = await Chat.open(node.ws, { room: ROOM, token: (await cluster.user('bob')).token });
  const say = (text) => until(text, async () => (await bob.send(text)).offset);
  const page = await open(owner.token);
  const offsets = [];
  for (let i = 0; i < 4; i++) offsets.push(await say(`${i}: ${'words '.repeat(40)}`));
  const line = page.locator(`[data-offset="${offsets[3]}"]`);
  await line.hover();
  const place = await line.boundingBox();
  await say('meanwhile');
  await page.getByText('1 new').waitFor();
  assert.deepEqual(await line.boundingBox(), place);
  await line.getByText('Ban', { exact: true }).click();
  await witness.wait((m) => m.type === 'ban' && m.user === 'bob');
  await line.getByText('message removed').waitFor();
  assert.deepEqual(await line.boundingBox(), place);
  await page.getByRole('status').getByText('Undo').click();
  await witness.wait((m) => m.type === 'unban' && m.user === 'bob');
  await line.getByText('3: words').waitFor();
  await page.mouse.move(0, 0); // where the button was, there may be a line now
  await page.getByText('1 new').waitFor({ state: 'hidden' });
  await clickTool(line, 'Delete');
  await line.getByText('message deleted').waitFor();
  await page.getByRole('status').getByText('Undo').click();
  await witness.wait((m) => m.type === 'restored' && m.target === offsets[3]);
  await line.getByText('3: words').waitFor();
  await bob.close();
  await page.close();
});

test('an owner moderates with the keyboard, without a connection, and from the list of bans', async () => {
  const carl = await Chat.open(node.ws, { room: ROOM, token: (await cluster.user('carl')).token });
  await carl.send('first');
  const page = await open(owner.token);
  const line = page.locator('.message', { hasText: 'first' });
  await line.waitFor();
  await page.getByText('Bans', { exact: true }).focus();
  await page.keyboard.press('Tab'); // the newest line
  await page.keyboard.press('Enter');
  assert.equal(await page.evaluate(() => document.activeElement.textContent), 'Delete');
  await page.cut();
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await page.getByRole('status').getByText('Waits for the connection').waitFor();
  page.reconnect();
  await witness.wait((m) => m.type === 'ban' && m.user === 'carl' && m.seconds === 600);
  await page.getByText('Bans', { exact: true }).click();
  await page.getByRole('button', { name: 'Unban carl' }).click();
  await witness.wait((m) => m.type === 'unban' && m.user === 'carl');
  await page.getByText('Nobody is banned.').waitFor();
  await carl.close();
  await page.close();
});

test('a message is displayed, copied and dated correctly', async () => {
  const dina = await Chat.open(node.ws, { room: ROOM, token: (await cluster.user('dina')).token });
  const { offset } = await dina.send('מה שלומכם היום?');
  const later = Date.now() + 2 * 86_400_000;
  const page = await open(owner.token, async (p) => {
    await p.clock.setFixedTime(later);
    await p.route('**/api/time', (route) => route.fulfill({ json: { now_ms: later } }));
  });
  const line = page.locator(`[data-offset="${offset}"]`);
  await line.waitFor();
  const seen = await line.evaluate((el) => {
    const left = (text, i) => {
      const range = document.createRange();
      range.setStart(text, i);
      range.setEnd(text, i + 1);
      return range.getBoundingClientRect().left;
    };
    const texts = [
      el.querySelector('.text').firstChild,
      document.querySelector('h1 bdi').firstChild,
    ];
    getSelection().selectAllChildren(el);
    return {
      marks: texts.map((t) => left(t, t.length - 1) < left(t, 0)),
      copied: getSelection().toString().trim(),
      time: el.querySelector('time').dateTime,
    };
  });
  assert.deepEqual(seen.marks, [true, true], 'question marks are at the left end');
  assert.match(seen.copied, /^\d\d:\d\d dina: מה שלומכם היום\?$/);
  assert.match(seen.time, /^\d{4}-\d\d-\d\dT/);
  assert.match(await page.locator('.lines .day').innerText(), /\d{4}/); // a line above messages of another day
  await dina.close();
  await page.close();
});

/** Hues of names with less than 4.5:1 contrast on the chat's background. */
const paleHues = () => {
  const canvas = document.createElement('canvas').getContext('2d', { willReadFrequently: true });
  const light = (colour) => {
    // any form of CSS
    canvas.fillStyle = colour;
    canvas.fillRect(0, 0, 1, 1);
    const [r, g, b] = [...canvas.getImageData(0, 0, 1, 1).data]
      .map((x) => x / 255)
      .map((x) => (x <= 0.03928 ? x / 12.92 : ((x + 0.055) / 1.055) ** 2.4));
    return 0.2126 * r + 0.7152 * g + 0.0722 * b;
  };
  const ground = light(getComputedStyle(document.querySelector('.chat')).backgroundColor);
  const name = document.querySelector('.lines .name');
  return Array.from({ length: 72 }, (_, i) => 5 * i).filter((hue) => {
    name.style.setProperty('--hue', hue);
    const own = light(getComputedStyle(name).color);
    return (Math.max(own, ground) + 0.05) / (Math.min(own, ground) + 0.05) < 4.5;
  });
};

test('the page is legible in both themes, and axe finds no accessibility problems', async () => {
  const page = await open(owner.token);
  await page.locator('.message').first().waitFor();
  await page.evaluate(
    readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'),
  );
  for (const colorScheme of ['dark', 'light']) {
    await page.emulateMedia({ colorScheme });
    const { violations } = await page.evaluate(() =>
      globalThis.axe.run(document, { resultTypes: ['violations'] }),
    );
    assert.deepEqual(
      violations.map((v) => `${v.id}: ${v.nodes[0].html}`),
      [],
      colorScheme,
    );
    assert.deepEqual(await page.evaluate(paleHues), [], colorScheme);
  }
  await page.close();
});
