// Moderators' typed commands, actions on many messages, and what a banned user is told.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chatLoaded, inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { openRoom } from '../lib/room.mjs';

const PHONE = { viewport: { width: 390, height: 844 } };

let cluster, browser;
before(async () => {
  cluster = await Cluster.start('chat.rate_ms = 0');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function openChat(t, person, room) {
  const page = await openAs(t, browser, cluster.nodes[1], person, `/dock/${room}`, PHONE);
  await chatLoaded(page);
  page.box = page.getByLabel('Message', { exact: true });
  page.enter = async (line) => {
    await page.box.fill(line);
    await page.box.press('Enter');
  };
  return page;
}

const eventsOf = (chat, type) => chat.events().filter((e) => e.type === type);

test('commands act, and no mistyped one reaches the room', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'mara');
  const page = await openChat(t, await guest('teo', 'moderator'), 'mara');
  const { offset } = await (await guest('rude')).must('send', { text: 'boo' });
  await page.getByText('boo').waitFor();
  const refusals = {
    '/bna rude': 'Did you mean',
    '/ ban rude': 'there is no such command',
    '/ban': 'Write it like this',
    '/ban rude 10m': 'A ban has no end',
    '/timeout rude 10x': 'That is no time',
    '/slow 2h': 'Choose a time from',
    '/mod rude': 'Only the channel’s owner',
  };
  for (const [line, why] of Object.entries(refusals)) {
    await page.enter(line);
    await page.getByRole('alert').getByText(why).waitFor();
    assert.equal(await page.box.inputValue(), line);
  }
  await page.enter('/ban nobody');
  await page.getByRole('alert').getByText('no such user').waitFor();
  await page.enter('/delete rude');
  await owner.sees('deleted', { target: offset });

  await page.box.pressSequentially('/tim');
  await page.box.press('Tab');
  await page.box.pressSequentially('r');
  await page.box.press('Tab');
  assert.equal(await page.box.inputValue(), '/timeout rude ');
  await page.box.pressSequentially('1h 30m too loud\n');
  await owner.sees('ban', { user: 'rude', seconds: 5400, reason: 'too loud', by: 'teo' });
  const effects = [
    ['/untimeout @Rude', 'unban', { user: 'rude' }],
    ['/slow 2 min', 'slow', { seconds: 120 }],
    ['/followers 1d', 'setting', { setting: 'followers_only', value: 86_400 }],
    ['/clear', 'purged', { user: '' }],
    ['//ban is a command', 'message', { text: '/ban is a command' }],
    ['/me waves', 'message', { text: 'waves', style: 'action' }],
  ];
  for (const [line, type, members] of effects) {
    await page.enter(line);
    await owner.sees(type, members);
  }
  assert.equal(eventsOf(owner, 'message').length, 3);
  await page.enter('/mods');
  await page.locator('.system', { hasText: /mods.*teo/ }).waitFor();
  await page.enter('/help');
  await page.getByRole('dialog').getByText('/timeout name [time] [reason]').waitFor();
  assert.equal(await page.getByText('/raid').count(), 0);
  await inspect(page, 'commands');
});

test('a viewer may not moderate, and is told why they are banned', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'noor');
  const page = await openChat(t, await guest('uma'), 'noor');
  await page.enter('/clear');
  await page.getByText('Only moderators can use').waitFor();
  await owner.must('ban', { user: 'uma', reason: '<b>spoilers</b>' });
  const reason = page.locator('.ban-reason', { hasText: '<b>spoilers</b>' });
  await reason.waitFor();
  for (let i = 0; i < 51; i++) await owner.must('send', { text: `pushes the ban away ${i}` });
  await page.reload();
  await reason.waitFor();
  assert.equal((await owner.must('state')).ban, undefined);
  await owner.must('unban', { user: 'uma' });
  await reason.waitFor({ state: 'hidden' });
});

test('a moderator finds the channel in the menu, and ends a wave of spam', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'quay');
  const bots = ['bot1', 'bot2', 'bot3'];
  for (const name of bots) {
    const bot = await guest(name);
    for (const text of ['CHEAP followers', 'hello']) await bot.must('send', { text });
  }
  await (await guest('ida')).must('send', { text: 'nice boat' });
  await owner.must('send', { text: 'no cheap tricks, please' });
  const moderator = await guest('kim', 'moderator');
  const page = await openAs(t, browser, cluster.nodes[2], moderator, '/', PHONE);
  await page.locator('.top .pop > button').last().click();
  await page.getByText('Channels I moderate').waitFor();
  await page.locator('.menu').getByRole('link', { name: 'quay' }).click();
  await page.getByText('no cheap tricks').waitFor();
  await page.use('Select many');
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Select all (7)').waitFor();
  await dialog.getByLabel('Only with this text').fill('cheap');
  await dialog.getByLabel('Select all (3)').check();
  await inspect(page, 'select-many');
  await page.use('Delete (3)');
  await until('the deletions', () => eventsOf(owner, 'deleted').length === 3);

  await dialog.getByLabel('Only with this text').fill('');
  await dialog.getByLabel('Select all (4)').waitFor();
  await dialog.getByRole('button', { name: 'Users' }).click();
  await dialog.getByLabel('bot3').check();
  await dialog.getByLabel('bot1').click({ modifiers: ['Shift'] });
  await dialog.getByLabel('bot2').uncheck();
  await dialog.getByLabel('Reason').fill('spam');
  await page.use('Ban (2)');
  await dialog.getByLabel('Select all (2)').waitFor();
  await dialog.getByLabel('bot2').check();
  await page.use('Time out (1)');
  await owner.sees('ban', { user: 'bot2' });
  assert.deepEqual(
    eventsOf(owner, 'ban').map((e) => `${e.user} ${e.seconds} ${e.reason}`),
    ['bot3 0 spam', 'bot1 0 spam', 'bot2 600 spam'],
  );
});
