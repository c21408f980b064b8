// Community features and the moderators' page in a browser. WEIR_SHOTS names a folder for screenshots.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chatLoaded, focusOn, inspect, launch, openAs, pressOn } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { openRoom, picture } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

let cluster, node, browser;
before(async () => {
  cluster = await Cluster.start(
    'chat.rate_ms = 0\nchat.sample_per_s = 5\nmedia.rung_height = 0',
    undefined,
    1,
  );
  [node] = cluster.nodes;
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function open(t, person, path, options = {}) {
  const page = await openAs(t, browser, node, person, path, options);
  page.box = page.getByLabel('Message', { exact: true });
  page.line = (text) => page.locator('.message', { has: page.locator('.text', { hasText: text }) });
  page.tool = async (text, name) => {
    await focusOn(page.line(text));
    await pressOn(page.line(text).getByRole('button', { name }));
  };
  return page;
}

test('a viewer replies, completes, picks emotes, stakes points, mutes and follows a raid', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'mara');
  await openRoom(t, cluster, 'friend');
  const [teo, yuki, bea] = [
    await guest('teo'),
    await guest('yuki', 'vip'),
    await guest('bea', 'moderator'),
  ];
  const studio = await open(t, owner, '/-/go-live/mara/emotes');
  await studio.getByLabel('Name', { exact: true }).fill(':Lantern:');
  await studio
    .getByLabel('Image')
    .setInputFiles({ name: 'a.gif', mimeType: 'image/gif', buffer: picture(3) });
  await studio.use('Add');
  await studio.getByText(':lantern:').waitFor();
  await studio.goto(`${node.http}/dock/mara`);
  const stream = publish(
    `${node.rtmp}/${(await cluster.admin('POST', '/api/admin/channels/mara/key', {})).stream_key}`,
    undefined,
    'smptebars=size=320x180:rate=10',
  );
  t.after(() => stream.stop());
  await cluster.cli('sub', 'grant', 'yuki', 'mara', '--months', '3', '--tier', '1', '--key', 'y');
  await Promise.all([
    yuki.sees('notice'),
    yuki.sees('stream_start'),
    yuki.must('color', { color: '#ffff00' }),
  ]);
  await bea.must('send', { text: 'Welcome, all of you', style: 'announcement' });
  await yuki.must('send', { text: 'The lantern is on the left pier, @Teo' });
  const page = await open(t, teo, '/mara');
  await page.locator('.to-me .mention').waitFor();
  await chatLoaded(page);
  await page.tool('left pier', 'Reply to yuki');
  await page.keyboard.type('Thanks @y');
  await page.keyboard.press('Tab');
  await page.keyboard.type(':lan');
  await page.keyboard.press('Tab');
  await page.use('Emotes');
  await page.getByLabel('Search emotes').fill('water wa');
  await page.use('water wave');
  await page.box.press('Enter');
  assert.equal(
    (await owner.sees('message', { text: 'Thanks @yuki :lantern: 🌊' })).reply.user,
    'yuki',
  );
  await page.waitForFunction(() => document.querySelector('.lines .emote')?.naturalHeight === 56);

  await studio.tool('Welcome', 'More about bea');
  await studio.use('Pin this message');
  await page.locator('.pinned', { hasText: 'Welcome' }).waitFor();
  await studio.use('Tools');
  await studio.getByRole('tab', { name: 'Poll' }).click();
  await studio.getByLabel('Question').fill('Will we reach the lighthouse?');
  await studio.getByLabel('answers').fill('Yes\n\nNo\n');
  await studio.getByLabel('Duration').selectOption('600');
  await studio.use('Start a prediction');
  await page.getByText('Points: 10').waitFor();
  await page.use(/^Yes/);
  await page.use('Confirm');
  await page.getByText('Your stake: 10').waitFor();
  await yuki.must('watch');
  await yuki.must('vote', { id: (await yuki.sees('prediction')).id, option: 1, points: 5 });
  await page.getByRole('button', { name: 'No 5' }).waitFor();
  await inspect(page, 'viewer');
  await studio.use('End now');
  await studio.use('Winner: Yes');
  await page.getByText('Points: 15').waitFor();

  const phone = await open(t, teo, '/mara/chat', {
    viewport: { width: 390, height: 480 },
    hasTouch: true,
    isMobile: true,
  });
  await phone.line('Thanks').waitFor({ state: 'attached' });
  await phone.box.fill('Good evening @b');
  const { y, height } = await phone.box.boundingBox();
  assert.ok(
    y + height <= 480 && (await phone.getByRole('option', { name: '@bea' }).isVisible()),
    'both fit above a keyboard',
  );
  if (process.env.WEIR_SHOTS)
    await phone.screenshot({ path: `${process.env.WEIR_SHOTS}/phone.png` });
  await phone.close();

  await page.tool('Thanks', 'Delete');
  await owner.sees('deleted', { by: 'teo' });
  await page.tool('left pier', 'More about yuki');
  await pressOn(page.getByLabel('Mute for me'), 'Space');
  await page.line('left pier').waitFor({ state: 'hidden' });
  await page.keyboard.press('Escape'); // a raid moves nobody who has a dialog open
  await owner.must('raid', { channel: 'friend' });
  await page.waitForURL('**/friend');
  assert.match(studio.url(), /dock\/mara/);
});

test('a moderator reviews, filters, times out and undoes by keyboard', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'harbour');
  const [ola, spam] = [await guest('ola'), await guest('spamwave')];
  await owner.must('send', { text: 'Good evening' });
  await spam.must('send', { text: 'FREE BOATS <b>here</b>' });
  const page = await open(t, await guest('otto', 'moderator'), '/-/moderate/harbour');
  await pressOn(page.getByLabel('First messages wait'), 'Space');
  await ola.sees('setting');
  await ola.ask('send', { text: 'Is this the game with the cat?' });
  await page.getByLabel('Word or pattern').fill('boat*');
  await page.use('Try on last week');
  await page.getByText('It matches 1 of 3 messages.').waitFor();
  await page.getByLabel('Word or pattern').fill('"bilgewater",\nboat*');
  await page.use('Add filter');
  // The page grows by the filters and by their entries in the log.
  await page.getByRole('button', { name: 'Remove: bilgewater' }).waitFor();
  await page.getByRole('button', { name: 'Remove: boat*' }).waitFor();
  await page
    .getByText(/: boat\*/)
    .first()
    .waitFor();
  await page.line('FREE BOATS').focus();
  const place = await page.line('FREE BOATS').boundingBox();
  await owner.must('send', { text: 'We leave at nine' });
  await page.line('nine').waitFor();
  assert.deepEqual(
    await page.line('FREE BOATS').boundingBox(),
    place,
    'a short list stands still, too',
  );
  await page.tool('FREE BOATS', 'More about spamwave');
  await page.getByLabel('Reason').fill('advertising');
  await page.getByLabel('Duration').selectOption('3600');
  await page.use('Time out');
  await spam.sees('ban', { seconds: 3600, reason: 'advertising' });
  await page.getByRole('button', { name: 'Unban' }).waitFor();
  await page.evaluate(() => scrollTo(0, 0));
  await inspect(page, 'moderator');
  await page.use('Approve');
  await page.line('the cat').waitFor();
  await page.use('Undo a period');
  await page.getByRole('dialog').getByLabel('Moderator').fill('@Otto');
  await page.keyboard.press('Enter');
  await page.line('<b>here</b>').waitFor();
  await spam.must('send', { text: 'boats again' });
});

test('an open page follows roles and bans, and keeps commands of other sites private', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'quay');
  const page = await open(t, await guest('uma'), '/dock/quay');
  const { offset } = await (await guest('rude')).must('send', { text: 'rude words' });
  await owner.must('send', { text: 'stop', reply_to: offset });
  await page.line('stop').locator('.name').click();
  await page.getByRole('dialog').press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
  assert.equal(await page.locator('.lines :focus').count(), 0, 'a focus would hold the list');
  await owner.must('ban', { user: 'rude' });
  await page.locator('.quote', { hasText: 'message removed' }).waitFor();
  for (const on of [true, false]) {
    await owner.must('role', { user: 'uma', role: 'moderator', on });
    await page.getByText('Tools', { exact: true }).waitFor({ state: on ? 'visible' : 'hidden' });
  }
  await page.box.fill('/whisper quay secret');
  await page.box.press('Enter');
  await page.getByText('there is no such command').waitFor();
});

test('a viewer of a busy room is told so, and sees what they wrote', async (t) => {
  const { guest } = await openRoom(t, cluster, 'rush');
  const crowd = await Promise.all(Array.from({ length: 40 }, (_, i) => guest(`rusher${i}`)));
  const page = await open(t, await guest('ida'), '/dock/rush');
  await chatLoaded(page);
  await page.box.fill('mine');
  await Promise.all(crowd.map((c) => c.send('go')));
  await page.box.press('Enter');
  await page.getByText('You see a part of its messages').waitFor();
  await page.line('mine').waitFor();
});

test('the overlay shows each alert once, also those that came while it was closed', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'stage');
  const follow = async (name) => {
    const fan = await guest(name);
    for (const method of ['PUT', 'DELETE', 'PUT'])
      await fan.api(method, '/api/channels/stage/follow');
    await owner.sees('follow', { user: name });
  };
  await follow('earlier');
  const page = await open(t, undefined, '/-/alerts/stage?seconds=600');
  const url = page.url();
  await until('the overlay has joined', () =>
    page.evaluate(() => localStorage.getItem('weir.alerts.stage')),
  );
  await follow('kofi');
  assert.equal(await page.locator('.alert').textContent(), 'kofi follows you');
  await page.goto('about:blank');
  await follow('sami');
  await cluster.cli('sub', 'grant', 'sami', 'stage', '--tier', '1', '--key', 's');
  for (const text of ['sami follows you', 'sami subscribed at tier 1']) {
    await page.goto(url);
    assert.equal(await page.locator('.alert').textContent(), text);
  }
});
