// The frames of videos, collections, events, the archive and the chat, and their codes.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, pressOn } from '../lib/browser.mjs';
import { Chat } from '../lib/chat.mjs';
import { until } from '../lib/cluster.mjs';
import { recording } from '../lib/media.mjs';
import { publish } from '../lib/stream.mjs';
import { assertReadable, frameOf, inspectFrame, playsFrom, seek, Town } from './website.mjs';

const QUOTED = 'Rates "2027" <b>& fees';
const LENGTH_S = 600;

let town, council, collection, event;
const ids = {};
before(async () => {
  town = await Town.start();
  ({ council } = town);
  ids.rates = await town.publish(QUOTED, LENGTH_S);
  ids.roads = await town.publish('Roads', 60);
  ids.closed = await town.publish('Closed session', 4, 'users');
  ({ collection } = await council.must('POST', '/collections', { title: 'December' }));
  const broadcasts = [ids.roads, ids.rates];
  await council.must('POST', `/collections/${collection}/videos`, { broadcasts });
  const start = `${new Date(Date.now() + 2 * 86_400_000).toISOString().slice(0, 10)}T19:00`;
  const meeting = { title: 'Town hall', start, zone: 'UTC', minutes: 90 };
  ({ id: event } = await council.must('POST', '/schedule', meeting));
});
after(() => town?.stop());

const codeOf = (path, height = 180) =>
  `<iframe title="Council" src="${town.node.http}/embed/${path}" width="320" height="${height}"
    style="border:0"></iframe>`;
const button = (frame, name) => frame.getByRole('button', { name, exact: true });
const untilShows = (frame, id) => frame.locator(`.playing a[href$="/vod/${id}"]`).waitFor();

test("a video's code has its title, fits a phone, and waits for a click", async (t) => {
  const code = await town.sharedCode(t, `/clerk/vod/${ids.rates}`, 'Rates');
  const { page, frame } = await town.visit(t, code);
  assert.equal(await page.locator('iframe').getAttribute('title'), QUOTED);
  assert.equal((await page.locator('iframe').boundingBox()).width, 320);
  await assertReadable(frame.getByText(QUOTED), button(frame, 'Play'));
  assert.equal(await frame.locator('video').count(), 0);
  await inspectFrame(frame, 'frame-video');
  await button(frame, 'Play').click();
  assert.ok((await playsFrom(frame)) < 1);
});

test("oEmbed's frame of a collection does the same", async (t) => {
  const url = `${town.node.http}/clerk/collection/${collection}`;
  const { html } = await town.node.json(`/api/oembed?url=${url}`);
  const { page, frame } = await town.visit(t, html);
  const { width, height } = await page.locator('iframe').boundingBox();
  assert.deepEqual([width, height], [320, 180]);
  await assertReadable(frame.getByText('Video 1 of 2'), button(frame, 'Play'));
});

test('a frame resumes, and does not move the position back by itself', async (t) => {
  const path = `/clerk/vod/${ids.rates}`;
  const page = await town.open(t, undefined, `${path}?t=400`);
  const stored = () => page.evaluate(() => localStorage.getItem('weir.positions'));
  await playsFrom(page);
  await until('a position', stored);
  // A page of the same site shares the browser's storage with Weir.
  const show = async (query) => {
    await page.goto(await town.website(t, codeOf(`clerk/${ids.rates}${query}`), '127.0.0.1'));
    return frameOf(page);
  };
  assert.ok((await playsFrom(await show(''))) >= 399);
  const unattended = await show('?t=100');
  assert.ok((await playsFrom(unattended)) < 110);
  await unattended.waitForFunction(() => document.querySelector('video').currentTime > 103);
  await page.goto(town.node.http + path);
  assert.ok((await playsFrom(page)) >= 399);
});

test("a collection's code embeds the collection, which plays on", async (t) => {
  const code = await town.sharedCode(t, `/clerk/collection/${collection}`, 'December');
  const { frame } = await town.visit(t, code);
  await assertReadable(frame.getByText('Roads'), frame.getByText('Video 1 of 2'));
  await inspectFrame(frame, 'frame-collection');
  await button(frame, 'Play').click();
  await playsFrom(frame);
  await seek(frame, 59);
  await untilShows(frame, ids.rates);
  await playsFrom(frame);
  await pressOn(button(frame, 'All videos'));
  await frame.getByRole('heading', { name: 'December' }).waitFor();
  await frame.getByRole('link', { name: 'Roads' }).click();
  await untilShows(frame, ids.roads);
});

test('the archive is searched and played in its frame, whoever may watch live', async (t) => {
  await council.must('PUT', '/audience/live', { audience: 'users' });
  t.after(() => council.must('PUT', '/audience/live', { audience: 'public' }));
  const { frame } = await town.visit(t, codeOf('clerk/videos?autoplay=0', 560));
  const titles = () => frame.locator('.card h3').allTextContents();
  await until('the list', async () => (await titles()).length === 2);
  await inspectFrame(frame, 'frame-archive');
  await frame.getByRole('searchbox').fill('roads');
  await until('the result', async () => (await titles()).join() === 'Roads');
  await frame.getByRole('link', { name: 'Roads' }).click();
  await playsFrom(frame);
  await frame.evaluate(() => document.querySelector('video').pause());
  await frame.locator('.player').hover();
  await assertReadable(frame.locator('.options button:visible').last(), frame.locator('.from'));
  await pressOn(button(frame, 'All videos'));
  await until('the same result', async () => (await titles()).join() === 'Roads');
});

test("an event's code counts down to it", async (t) => {
  const { frame } = await town.visit(t, await town.sharedCode(t, `/clerk/event/${event}`));
  await assertReadable(frame.getByText('Town hall'), frame.getByRole('timer'));
  await inspectFrame(frame, 'frame-event');
});

test('a frame says why it has no video', async (t) => {
  const missing = '0123456789abcdef';
  for (const [path, text] of [
    ['nobody', 'No such channel'],
    [`clerk/${missing}`, 'No such broadcast'],
    [`clerk/clip-${missing}`, 'There is no such clip'],
    [`clerk/collection-${missing}`, /collection/],
    [`clerk/event-${missing}`, 'This event is not on the schedule'],
    [`clerk/${ids.closed}`, /protected|not public/],
  ]) {
    const { page, frame } = await town.visit(t, codeOf(path));
    await assertReadable(frame.locator('.big', { hasText: text }), frame.locator('.from'));
    await inspectFrame(frame, `frame-without-${path.replace(/\W/g, '-')}`);
    await page.close();
  }
});

test('a refused video leads back to the list', async (t) => {
  const { frame } = await town.visit(t, codeOf(`clerk/videos?video=${ids.closed}`, 560));
  await frame.getByRole('link', { name: 'Log in' }).waitFor();
  await button(frame, 'Back').click();
  await frame.getByRole('link', { name: 'Roads' }).waitFor();
});

test("the parameter `captions` chooses a language, but not the viewer's setting", async (t) => {
  for (const language of ['en', 'de']) {
    const file = `WEBVTT\n\n00:00.000 --> 00:50.000\n${language}\n`;
    const video = `${town.node.inner}/api/channels/clerk/broadcasts/${ids.roads}`;
    const url = `${video}/captions/${language}`;
    assert.ok((await fetch(url, { method: 'PUT', headers: council.login, body: file })).ok);
  }
  const { frame } = await town.visit(t, codeOf(`clerk/${ids.roads}?captions=de`));
  const shown = () =>
    [...(document.querySelector('video')?.textTracks ?? [])].find((one) => one.mode === 'showing')
      ?.language;
  assert.equal(await until('captions', () => frame.evaluate(shown)), 'de');
  assert.equal(await frame.evaluate(() => localStorage.getItem('weir.captions')), null);
});

test("the chat's frame only shows it, even with the owner's cookie", async (t) => {
  const page = await town.open(t, council.owner, '/-/channels');
  await page.goto(await town.website(t, codeOf('clerk/chat', 480), '127.0.0.1'));
  const frame = await frameOf(page);
  const chat = await Chat.open(town.node.ws, { token: council.owner.token, room: 'clerk' });
  t.after(() => chat.close());
  const { offset } = await chat.must('send', { text: 'Good evening' });
  await frame.getByText('Good evening').hover();
  assert.equal(await frame.locator('.lines button:visible, textarea').count(), 0);
  await inspectFrame(frame, 'frame-chat');
  await chat.must('delete', { offset });
  await frame.getByText('Good evening').waitFor({ state: 'detached' });
  const opened = page.context().waitForEvent('page');
  await frame.getByRole('link', { name: 'Write in the chat' }).click();
  await (await opened).getByLabel('Message', { exact: true }).waitFor();
});

test('a link in a frame opens the site outside it', async (t) => {
  const path = `clerk/collection-0123456789abcdef`;
  const { page, frame } = await town.visit(t, codeOf(path, 400));
  const opened = page.context().waitForEvent('page');
  await frame.getByRole('link', { name: 'All collections' }).click();
  await (await opened).waitForURL(/\/clerk\/collections$/);
  assert.match(frame.url(), /\/embed\//);
});

test('the studio previews each kind, and its options are in the code', async (t) => {
  const studio = await town.open(t, council.owner, '/-/go-live/clerk/embedding');
  const code = () => studio.getByLabel('Embed code', { exact: true }).inputValue();
  const preview = studio.frameLocator('iframe');
  for (const [kind, part, text] of [
    ['A video', ids.closed, 'Closed session'],
    ['A collection', `collection-${collection}`, 'December'],
    ['An event', `event-${event}`, 'Town hall'],
    ['The chat', 'chat', 'Write in the chat'],
    ['The archive', 'videos', 'Roads'],
  ]) {
    await studio.getByLabel('What to embed').selectOption(kind);
    await until(kind, async () => (await code()).includes(`/embed/clerk/${part}`));
    await preview.getByText(text).first().waitFor();
  }
  await inspect(studio, 'embedding-archive');
  for (const option of ['Start without a click', 'Start muted', 'Show captions']) {
    await studio.getByLabel(option).check();
  }
  assert.match(await code(), /\/embed\/clerk\/videos\?muted=1&captions=1"/);
});

test("the chat's frame says when the owner has turned the chat off", async (t) => {
  await council.must('PUT', '/settings', { chat_off: true });
  const { frame } = await town.visit(t, codeOf('clerk/chat', 480));
  await frame.getByText('This channel has no chat').waitFor();
});

test("an event's frame turns into its stream, and later into its recording", async (t) => {
  const start = new Date().toISOString().slice(0, 16);
  const meeting = { title: 'Hearing', start, zone: 'UTC', minutes: 90 };
  const { id } = await council.must('POST', '/schedule', meeting);
  const code = codeOf(`clerk/event-${id}?autoplay=0`);
  const { frame } = await town.visit(t, code);
  await frame.getByText('Waiting for the stream').waitFor();
  const encoder = publish(`${town.node.rtmp}/${council.key}`, undefined, 'testsrc2=size=160x90');
  t.after(() => encoder.stop());
  await frame.locator('.poster .live').waitFor();
  const { broadcast } = await council.live(3);
  await encoder.stop();
  await recording(town.node, 'clerk');
  const later = (await town.visit(t, code)).frame;
  await button(later, 'Play').click();
  await untilShows(later, broadcast);
});

test("the channel's list of sites applies to every frame", async () => {
  await council.must('PUT', '/settings', { embed_sites: 'town.example' });
  for (const part of ['chat', 'videos', `collection-${collection}`, `event-${event}`]) {
    const { status, headers } = await town.node.fetch(`/embed/clerk/${part}`);
    assert.equal(status, 200);
    assert.match(headers.get('content-security-policy'), /frame-ancestors 'self' town\.example;/);
  }
});
