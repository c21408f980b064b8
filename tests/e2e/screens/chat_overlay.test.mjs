// The transparent chat for OBS.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { openRoom, picture } from '../lib/room.mjs';
import { survey } from './overlays.mjs';

const SOURCE = { viewport: { width: 500, height: 600 } };

let cluster, browser, node;
before(async () => {
  cluster = await Cluster.start(`${SMALL}chat.sample_per_s = 10000`, undefined, 1);
  [node] = cluster.nodes;
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const offsetOf = ({ offset }) => ({ offset });
const textsOf = (page) => page.locator('.overlay-chat .text').allTextContents();
const shows = (page, ...texts) =>
  until(`only ${texts}`, async () => String(await textsOf(page)) === String(texts));

for (const audience of ['public', 'users']) {
  test(`the link from the studio shows the chat of a channel for ${audience}`, async (t) => {
    const name = `for_${audience}`;
    const { owner, guest } = await openRoom(t, cluster, name);
    await owner.api('PUT', `/api/channels/${name}/audience`, { audience });
    await owner.api('PUT', `/api/channels/${name}/emotes/wave`, picture(1));
    const troll = await guest(`troll_${audience}`);
    await owner.must('delete', await owner.must('send', { text: 'mistake' }).then(offsetOf));
    await owner.must('send', { text: '<b>earlier</b>:wave:' });

    const studio = await openAs(t, browser, node, owner, `/-/go-live/${name}/alerts`);
    await studio.getByLabel('Text size in pixels').fill('30');
    const link = studio.getByLabel('Link to the transparent chat', { exact: true });
    const url = new URL(await link.inputValue());
    const source = await openAs(t, browser, node, undefined, url.pathname + url.search, SOURCE);
    await shows(source, '<b>earlier</b>');
    await source.locator('.chat-badge.owner').waitFor();
    await until('the emote', () => source.locator('.emote').evaluate((e) => e.naturalWidth > 0));
    assert.equal(await source.locator('li').evaluate((e) => getComputedStyle(e).fontSize), '30px');
    assert.equal(await source.locator('header, button, input, textarea, a[href]').count(), 0);
    const pixels = await survey(source);
    assert.ok(pixels.clear > 0.85 * pixels.all, JSON.stringify(pixels));
    assert.ok(pixels.colored > 200 && pixels.black > 200, JSON.stringify(pixels));

    const rude = offsetOf(await troll.must('send', { text: 'rude' }));
    await troll.must('send', { text: 'ruder' });
    await owner.must('send', { text: 'stop' });
    await shows(source, '<b>earlier</b>', 'rude', 'ruder', 'stop');
    await owner.must('delete', rude);
    await shows(source, '<b>earlier</b>', 'ruder', 'stop');
    await owner.must('ban', { user: troll.name });
    await shows(source, '<b>earlier</b>', 'stop');
    await source.reload();
    await shows(source, '<b>earlier</b>', 'stop');
    await owner.must('clear');
    await shows(source);
  });
}

test('messages fade, and no more than 100 are kept', async (t) => {
  const { owner } = await openRoom(t, cluster, 'busy');
  const fading = await openAs(t, browser, node, undefined, '/-/chat-overlay/busy?fade=5', SOURCE);
  const lasting = await openAs(t, browser, node, undefined, '/-/chat-overlay/busy?size=x', SOURCE);
  await owner.must('send', { text: 'first' });
  await shows(lasting, 'first');
  const texts = Array.from({ length: 120 }, (_, i) => `message ${i}`);
  for (const text of texts) await owner.must('send', { text });
  await fading.getByText('message 119').waitFor();
  await shows(fading);
  await shows(lasting, ...texts.slice(-100));
  const { y, height } = await lasting.getByText('message 119').boundingBox();
  assert.ok(y + height <= SOURCE.viewport.height);
  await inspect(lasting, 'chat-overlay');
});

test('it goes on after a change of the audience and a restart of the node', async (t) => {
  const { owner, enter } = await openRoom(t, cluster, 'again');
  const { chat_key } = await (await owner.api('POST', '/api/channels/again/alerts/address')).json();
  const source = await openAs(t, browser, node, undefined, `/-/chat-overlay/again?key=${chat_key}`);
  const restartAndSend = async (text) => {
    await node.kill();
    await node.start();
    await cluster.ready();
    await (await enter(owner)).must('send', { text });
  };
  await owner.must('send', { text: 'one' });
  await shows(source, 'one');
  await restartAndSend('two');
  await shows(source, 'one', 'two');
  const polls = source.waitForResponse(/chat\/overlay\?key=/);
  await owner.api('PUT', '/api/channels/again/audience', { audience: 'users' });
  await polls;
  await restartAndSend('three');
  await shows(source, 'one', 'two', 'three');
  await owner.api('POST', '/api/channels/again/alerts/address', { renew: true });
  await shows(source);
});
