// What viewers, streamers and moderators do every day, where two of them or two features meet.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chatLoaded, inspect, launch, openAs, playerState } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { account, openRoom, picture } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

const CONFIG = [
  'chat.rate_ms = 0',
  'media.ladder = none',
  'limits.request_ms_per_address = 0',
  'payments.provider = test',
  'payments.prices = eur 499 999 2499',
];
const PHONE = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true };

let cluster, node, browser;
before(async () => {
  cluster = await Cluster.start(CONFIG.join('\n'), undefined, 1);
  [node] = cluster.nodes;
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (t, person, path, options) => openAs(t, browser, node, person, path, options);

async function goLive(t, name, about) {
  await cluster.admin('POST', `/api/admin/channels/${name}`, about);
  const { stream_key: key } = await cluster.admin('POST', `/api/admin/channels/${name}/key`, {});
  const encoder = publish(`${node.rtmp}/${key}`, undefined, 'testsrc=size=160x90:rate=15');
  t.after(() => encoder.stop());
  const ready = async () => (await node.json(`/api/streams?channel=${name}`)).streams[0]?.ready;
  await until('the stream', ready);
  return encoder;
}

test('a click bans the person that was pointed at, whatever arrives meanwhile', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'pier');
  const [otto, vera] = [await guest('otto'), await guest('vera')];
  for (let i = 0; i < 12; i++) await vera.must('send', { text: `line ${i}` });
  const { offset } = await otto.must('send', { text: 'cheap viewers' });
  const page = await open(t, owner, '/dock/pier', { viewport: { width: 320, height: 400 } });
  await chatLoaded(page);
  const line = page.locator(`[data-offset="${offset}"]`);
  await line.hover();
  const ban = await line.getByText('Ban', { exact: true }).boundingBox();
  const [x, y] = [ban.x + 3, ban.y + ban.height / 2];
  await page.mouse.move(x, y);
  await vera.must('send', { text: 'good evening' });
  await page.getByText('1 new').waitFor();
  await page.mouse.move(x - 1, y);
  await page.mouse.click(x, y);
  assert.equal((await owner.sees('ban')).user, 'otto');
});

test('a wave of held messages ends with a few clicks', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'flood');
  await owner.must('set', { setting: 'hold_links', value: 1 });
  const texts = ['FREE boats', 'free  Boats', 'my page', 'a map', 'a song'];
  for (const [i, text] of texts.entries()) {
    const writer = await guest(`writer${i}`);
    for (const n of [1, 2, 3]) await writer.ask('send', { text: `${text} example.org/${n}` });
  }
  const page = await open(t, owner, '/-/moderate/flood');
  const waiting = (n) =>
    until('the queue', async () => (await owner.must('held')).items.length === n);
  await page.locator('.held li').last().scrollIntoViewIfNeeded();
  await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
  const paused = await page.getByLabel('Chat paused').boundingBox();
  assert.ok(paused.y > 0 && paused.y < 200, 'the emergency switches stay in sight');
  await page.locator('.held li', { hasText: 'my page' }).first().getByText('Ban').press('Enter');
  await waiting(12);
  await page.use('Ban by phrase');
  await page.getByRole('dialog').getByLabel('Phrase').fill('free boats');
  await page.use('Find');
  await page.getByText('2 people wrote it').waitFor();
  await page.use('Ban the ticked people');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await waiting(6);
  await page.use('Remove all');
  await waiting(0);
  const banned = (await owner.must('bans')).items.map((ban) => ban.user);
  assert.deepEqual(banned, ['writer0', 'writer1', 'writer2']);
});

test('saving tags keeps the title that somebody else has changed', async (t) => {
  const { owner } = await openRoom(t, cluster, 'atelier');
  const page = await open(t, owner, '/-/go-live/atelier');
  await page.getByText('You have no stream key yet').waitFor();
  await page.getByLabel('Tags').fill('x'.repeat(26));
  await page.use('Save');
  await page.getByText('Use up to 10 short tags').waitFor();
  await cluster.admin('POST', '/api/admin/channels/atelier', { title: 'Part two' });
  await page.getByLabel('Tags').fill('calm');
  await page.use('Save');
  await page.getByText('Saved.').waitFor();
  const { title, tags } = await node.json('/api/channels/atelier');
  assert.deepEqual({ title, tags }, { title: 'Part two', tags: ['calm'] });
});

test('a log-in by an address that is not confirmed says what to do', async (t) => {
  const page = await open(t, undefined, '/-/login');
  await page.getByLabel('Name').fill('nobody@example.org');
  await page.getByLabel('Password').fill('correct horse');
  await page.use('Log in');
  await page.getByText('Until then, use your name').waitFor();
});

test('a subscriber sees what they have, and chats in Arabic', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'stage');
  await owner.api('PUT', '/api/channels/stage/emotes/stageHi?tier=1', picture(1));
  await owner.must('set', { setting: 'no_links', value: 1 });
  const fan = await guest('fan');
  const page = await open(t, fan, '/stage', PHONE);
  await page.use('Subscribe');
  await page.getByText('A badge, 1 emote').first().waitFor();
  await inspect(page, 'subscribe');
  await page.use('Pay €4.99 a month');
  await page.use('Subscribed');
  await page.getByText('You are a subscriber at tier 1').waitFor();
  assert.equal(await page.getByRole('button', { name: 'Pay' }).count(), 0);
  await owner.sees('notice');
  await fan.must('send', { text: ':stageHi:' });
  const arabic = await open(t, fan, '/dock/stage', { locale: 'ar' });
  await arabic.locator('.lines .emote').waitFor();
  await arabic.getByText('اشترك fan في المستوى 1').waitFor();
  await arabic.locator('textarea').fill('see example.org/boats');
  await arabic.keyboard.press('Enter');
  await arabic.getByText('الروابط غير مسموح بها هنا').waitFor();
});

test('a broadcast from its category to its deletion', async (t) => {
  const { owner } = await openRoom(t, cluster, 'mara');
  await openRoom(t, cluster, 'noor');
  const encoders = await Promise.all([
    goLive(t, 'mara', { category: 'Élan Tides', language: 'de', title: 'Slow boats' }),
    goLive(t, 'noor', { category: 'élan  tides' }),
  ]);
  const { categories } = await node.json('/api/categories');
  assert.deepEqual(
    categories.map((c) => c.channels),
    [2],
  );
  assert.equal((await node.json('/api/streams?category=%C3%89LAN+TIDES')).total, 2);
  const found = async () => (await node.json('/api/search?q=tides')).categories;
  await until('one category', async () => (await found())[0]?.channels === 2);
  await encoders[1].stop();

  const lou = await account(cluster, 'lou');
  await lou.api('PUT', '/api/channels/mara/follow');
  const page = await open(t, lou, '/-/channels', PHONE);
  const refused = [];
  page.on(
    'response',
    (r) => r.url().includes('/api/') && r.status() >= 400 && refused.push(r.url()),
  );
  await page.getByRole('link', { name: 'mara' }).first().click();
  await until('the picture', async () => (await playerState(page)).frames);
  await page.getByRole('tab', { name: 'About' }).tap();
  await page.getByRole('button', { name: 'Following' }).waitFor();
  const overflowing = (all) => all.filter((b) => b.scrollWidth > b.clientWidth + 1).length;
  assert.equal(await page.locator('.acts .btn').evaluateAll(overflowing), 0);
  await page.getByRole('tab', { name: 'Chat' }).tap();
  await page.setViewportSize({ width: 844, height: 340 });
  await until('the message box is on the screen', async () => {
    const box = await page.getByLabel('Message', { exact: true }).boundingBox();
    return box.y + box.height <= 340;
  });
  await page.getByRole('button', { name: 'Quality' }).press('Enter');
  await page.getByRole('menuitemradio', { name: '90p', exact: true }).press('Enter');
  await page.reload();
  await page
    .locator('[role=menuitemradio][aria-checked=true]', { hasText: /^90p$/ })
    .waitFor({ state: 'attached' });
  await page.getByRole('tab', { name: 'About' }).press('Enter');
  await page.getByRole('link', { name: 'Deutsch' }).press('Enter');
  await page.getByRole('link', { name: 'Slow boats' }).waitFor();
  await page.locator('.directory li').first().waitFor();
  assert.equal(await page.locator('.directory li').count(), 1);
  assert.deepEqual(refused, []);

  const clip = () => lou.api('POST', '/api/channels/mara/clips', { title: 'The rock' });
  await until('a clip', async () => (await clip()).ok);
  const { broadcast } = await cluster.admin('POST', '/api/admin/channels/mara/end', {});
  await until(
    'the end',
    async () => !(await node.json('/api/channels/mara/broadcasts')).broadcasts[0].live,
  );
  await page.goto(`${node.http}/embed/mara/${broadcast}?autoplay=false&muted=1`);
  await page.locator('.poster').waitFor();
  assert.equal(await page.locator('video').count(), 0);
  await page.use('Play');
  assert.equal(await page.locator('video').evaluate((video) => video.muted), true);
  await page.goto(`${node.http}/mara/vod/${broadcast}?t=0m2s`);
  await until('the position', async () => (await playerState(page)).time >= 2);
  await page.getByRole('tab', { name: 'Chapters' }).press('Enter');
  await page.use('Share');
  await page.getByLabel('Start at').check();
  assert.match(await page.getByLabel('Link', { exact: true }).inputValue(), /\?t=\d+$/);
  await page.goto(node.http);
  await page.getByRole('heading', { name: 'Your channels', exact: true }).waitFor();
  await page.locator(`a[href="/mara/vod/${broadcast}"]`).first().waitFor();
  await page.getByRole('link', { name: 'The rock' }).waitFor();

  const studio = await open(t, owner, '/-/go-live/mara/broadcasts');
  await studio.getByLabel('Select the shown videos').check();
  await studio.use('Delete');
  await studio.getByText('1 clip stays').waitFor();
  await studio.getByLabel('Delete the clips too').check();
  await studio.use('Delete permanently');
  await studio.getByRole('dialog').waitFor({ state: 'detached' });
  assert.deepEqual((await node.json('/api/channels/mara/clips')).clips, []);
});

test('a recording without chapters opens on the other broadcasts', async (t) => {
  await cluster.channel('untitled', '');
  await goLive(t, 'untitled', { title: '' });
  const { broadcast } = await cluster.admin('POST', '/api/admin/channels/untitled/end', {});
  const page = await open(t, undefined, `/untitled/vod/${broadcast}`);
  await page.getByRole('tab', { name: 'untitled', selected: true }).waitFor();
  assert.equal(await page.getByRole('tab', { name: 'Chapters' }).count(), 0);
});
