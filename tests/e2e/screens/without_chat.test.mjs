// Pages whose chat the owner has turned off, or the viewer has folded.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chatLoaded, inspect, launch, openAs, pressControl } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { openRoom, picture } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

let cluster, node, browser;
before(async () => {
  cluster = await Cluster.start('chat.rate_ms = 0\nmedia.rung_height = 0', undefined, 1);
  [node] = cluster.nodes;
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (t, person, path, options) => openAs(t, browser, node, person, path, options);
const widthOf = async (page) => (await page.locator('main').boundingBox()).width;

async function goLive(t, name) {
  const { stream_key } = await cluster.admin('POST', `/api/admin/channels/${name}/key`, {});
  const stream = publish(`${node.rtmp}/${stream_key}`, undefined, 'smptebars=size=320x180:rate=10');
  t.after(() => stream.stop());
  const live = await until('the stream', () => liveReady(node, name));
  return { stream, video: `/${name}/vod/${live.broadcast}` };
}

test('open pages lose their chat when it is turned off, and get it back', async (t) => {
  const { owner } = await openRoom(t, cluster, 'council');
  const { stream, video } = await goLive(t, 'council');
  await owner.must('send', { text: 'The agenda is online' });
  await stream.stop();
  const [channel, recording, dock, phone] = [
    await open(t, undefined, '/council'),
    await open(t, undefined, video),
    await open(t, undefined, '/dock/council'),
    await open(t, undefined, '/council/chat', { viewport: { width: 390, height: 750 } }),
  ];
  const pages = [channel, recording, dock, phone];
  const chats = (state) => Promise.all(pages.map((p) => p.locator('.chat').waitFor({ state })));
  await chats('visible');

  const studio = await open(t, owner, '/-/go-live/council/chat');
  const turn = async (isOff) => {
    await studio.getByRole('switch', { name: 'Turn the chat off' }).setChecked(isOff);
    await studio.use('Save');
  };
  await turn(true);
  await chats('detached');
  assert.deepEqual([await widthOf(channel), await widthOf(recording)], [1440, 1440]);
  assert.equal(await phone.getByRole('tab', { name: 'Chat' }).count(), 0);
  await dock.getByText('The chat is turned off.').waitFor();
  const connections = () => node.metric('weir_chat_connections');
  await until("only the owner's connection", async () => (await connections()) === 1);
  await inspect(channel, 'chat-off');
  await inspect(dock, 'chat-off-dock');

  await turn(false);
  await chats('visible');
  for (const page of [channel, dock, phone]) await page.getByText('The agenda is online').waitFor();
});

test('a folded chat draws nothing, catches up when it opens, and is remembered', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'mara');
  await openRoom(t, cluster, 'friend');
  await owner.api('PUT', '/api/channels/mara/emotes/maraHi', picture(1));
  const { video } = await goLive(t, 'mara');
  const { offset } = await owner.must('send', { text: 'A mistake' });
  await owner.must('send', { text: 'maraHi :fire:' });
  const page = await open(t, await guest('teo'), '/mara');
  const fold = page.getByRole('button', { name: 'Hide chat', expanded: true });
  const unfold = page.getByRole('button', { name: 'Show chat', expanded: false });
  await chatLoaded(page);
  await page.getByText('A mistake').waitFor();
  await fold.click();
  await unfold.waitFor();
  assert.ok((await widthOf(page)) > 1380);
  await inspect(page, 'chat-folded');

  await owner.must('send', { text: 'Meanwhile' });
  await owner.must('delete', { offset });
  await owner.must('raid', { channel: 'friend' });
  await page.getByRole('button', { name: 'Stay' }).click();
  assert.equal(await page.locator('.lines .message').count(), 2);
  await unfold.click();
  await page.getByText('Meanwhile').waitFor();
  assert.equal(await page.getByText('A mistake').count(), 0);

  await pressControl(page, 'Theatre');
  await fold.click();
  await until(
    'a wide picture',
    async () => (await page.locator('.stage').boundingBox()).width > 1380,
  );

  await page.goto(node.http + video);
  await unfold.waitFor();
  assert.ok((await widthOf(page)) > 1380);
  assert.equal(await page.locator('.replay .lines').count(), 0);
  await unfold.click();
  await page.locator('.replay .text', { hasText: '🔥' }).getByAltText('maraHi').waitFor();
  await fold.click();

  await page.setViewportSize({ width: 390, height: 750 }); // a tab does not fold
  await page.goto(`${node.http}/mara/chat`);
  await page.getByText('Meanwhile').waitFor();
});
