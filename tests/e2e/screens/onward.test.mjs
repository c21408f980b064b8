// A raid moves only viewers who watch live, and who could see that they may stay.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chatLoaded, inspect, launch, openAs, playerState, pressOn } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL, stream } from '../lib/recording.mjs';
import { openRoom } from '../lib/room.mjs';

const PHONE = { viewport: { width: 390, height: 750 }, hasTouch: true, isMobile: true };

let cluster, node, browser;
before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = none`, undefined, 1);
  [node] = cluster.nodes;
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function goLive(t, name) {
  const room = await openRoom(t, cluster, name);
  const { stream_key: key } = await cluster.create(`/api/admin/channels/${name}/key`, {});
  const encoder = stream(node, key, 300, { burst: 40, size: '160x90' });
  t.after(() => encoder.kill());
  return room;
}

const plays = (page) => until('video', async () => (await playerState(page)).frames > 0);
const pathOf = (page) => new URL(page.url()).pathname;

async function watch(t, path, options) {
  const page = await openAs(t, browser, node, undefined, path, options);
  await plays(page);
  await chatLoaded(page);
  return page;
}

test('a raid counts down over the picture, and leaves those who are behind', async (t) => {
  const { owner } = await goLive(t, 'mara');
  await goLive(t, 'friend');
  const rewound = await watch(t, '/mara');
  await rewound.locator('.water').waitFor({ state: 'attached' });
  await until('the rewind', async () => {
    await rewound.keyboard.press('j');
    return rewound.getByText('Chat replay').isVisible();
  });
  const frame = await openAs(t, browser, node, undefined, '/healthz');
  const joined = frame
    .waitForEvent('websocket', (socket) => socket.url().includes('/chat'))
    .then((socket) => socket.waitForEvent('framereceived', (e) => /"joined"/.test(e.payload)));
  await frame.goto(`${node.http}/embed/mara`);
  await joined;
  const phone = await watch(t, '/mara/about', PHONE);
  const full = await watch(t, '/mara');
  await pressOn(full.locator('.player'), 'f');
  await full.waitForFunction(() => document.fullscreenElement);

  await owner.must('raid', { channel: 'friend' });
  await phone.locator('.stage').getByRole('button', { name: 'Stay here' }).tap();
  await full.locator('.stage').getByRole('timer').waitFor();
  await full.waitForURL('**/friend');
  await full.locator('.stage video').waitFor();
  await plays(full);
  assert.ok(await full.evaluate(() => document.fullscreenElement !== null));
  assert.equal(await full.locator('.mini').count(), 0);

  await rewound.getByRole('alert').getByText('mara is raiding friend').waitFor();
  assert.equal(await rewound.getByRole('timer').count(), 0);
  await inspect(rewound, 'raid');
  await frame.locator('.stage a[href="/friend"][target=_blank]').waitFor();
  assert.deepEqual([rewound, phone, frame].map(pathOf), ['/mara', '/mara/about', '/embed/mara']);
  await rewound.getByRole('link', { name: 'Go to friend' }).click();
  await rewound.waitForURL('**/friend');
});
