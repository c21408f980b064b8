// Rewind, chat replay, clips, cuts and storage in a browser. WEIR_SHOTS names a folder for screenshots.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, withoutInstantMode } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL, stream, studio } from '../lib/recording.mjs';
import { openRoom } from '../lib/room.mjs';

let cluster, node, browser;
before(async () => {
  // An encoder that ends with unsent video resets its connection. Its broadcast then waits this long.
  cluster = await Cluster.start(
    `${SMALL}media.rung_height = 0\nmedia.grace_ms = 15000`,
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

const open = (t, person, path, options) => openAs(t, browser, node, person, path, options);
const timeOf = (page) =>
  page
    .locator('video')
    .evaluate((v) => (v.paused || v.seeking || v.readyState < 2 ? NaN : v.currentTime));
const playsAt = (page, from, to = from + 8) =>
  until(`video at ${from}`, async () => {
    const at = await timeOf(page);
    assert.ok(at > from && at < to, `at ${at}`);
    return true;
  });
/** Behind a cut, the seek bar still shows the broadcast's positions, and the video's time is less. */
const playsBehindCut = (page, from, cutS) =>
  until(`position ${from}`, async () => {
    const position = Number(await page.getByLabel('Position').inputValue());
    const behind = position - (await timeOf(page));
    assert.ok(position >= from && position < from + 8, `at ${position}`);
    assert.ok(behind > cutS - 1 && behind < cutS + 5, `the video is ${behind} s behind`);
    return true;
  });
const positionOf = (page) => page.locator('video').evaluate((v) => v.currentTime);
const replayed = (page) => page.locator('.replay .message .text').allTextContents();

async function point(page, seconds, action) {
  const bar = page.getByLabel('Position');
  await page.locator('.water').waitFor({ state: 'attached' });
  await page.locator('.player').hover();
  const [{ x, y, width, height }, end] = [
    await bar.boundingBox(),
    Number(await bar.getAttribute('max')),
  ];
  const place = [x + 8 + ((width - 16) * seconds) / end, y + height / 2];
  await page.mouse.move(place[0], place[1] - 1); // the controls may have hidden meanwhile
  await page.mouse[action](...place);
}

test('a broadcast is rewound, clipped, cut, replayed, exported and deleted', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'mara');
  const mara = await studio(cluster, 'mara', owner);
  const people = [];
  for (let i = 0; i < 24; i++) people.push(await guest(`fan${i}`));
  const [teo, rude, spammer] = people.splice(0, 3);
  await mara.must('POST', '', { title: 'Out of the harbour' });
  const encoder = stream(node, mara.key, 400, { burst: 0, rate: 20, size: '160x90' });
  const reach = (seconds) => {
    encoder.hurry(seconds);
    return mara.live(seconds + 1);
  };
  t.after(() => encoder.kill());
  const { broadcast } = await reach(15);
  await teo.send('early');
  await owner.must('delete', { offset: (await teo.send('deleted')).offset });
  await owner.must('send', { text: 'no', reply_to: (await rude.send('banned')).offset });
  await spammer.send('purged');
  await owner.must('ban', { user: rude.name, seconds: 600 });
  await owner.must('purge', { user: spammer.name });
  await reach(60);
  await mara.must('POST', '', { title: 'First storm', category: 'Boats' });
  await until('the chapter', async () => (await mara.timeline(broadcast)).chapters.length === 2);
  await reach(85);
  await Promise.all(people.map((p) => p.send('wow')));
  await reach(110);
  const chat = (query) => node.json(`/api/channels/mara/broadcasts/${broadcast}/chat?${query}`);
  const overview = await mara.timeline(broadcast);
  const stormAt = overview.chapters[1].at_ms / 1000;
  const { items } = await chat('from_ms=110000&history=100');
  const earlyAt = items[0].at_ms / 1000;

  await t.test(
    'the timeline has chapters and a busy moment; removed messages and their quotes are absent',
    () => {
      assert.deepEqual(
        overview.chapters.map((c) => [c.title, c.category]),
        [
          ['Out of the harbour', ''],
          ['First storm', 'Boats'],
        ],
      );
      assert.ok(
        stormAt >= 60 && overview.chat.busy_ms.length > 0 && earlyAt >= 14,
        JSON.stringify([overview, earlyAt]),
      );
      assert.deepEqual([...new Set(items.map((i) => i.event.text))], ['early', 'no', 'wow']);
      assert.doesNotMatch(JSON.stringify(items), /deleted|banned|purged/);
    },
  );

  const page = await open(t, teo, '/mara');
  await t.test(
    'the bar shows pictures, and the chat follows a seek in both directions',
    async () => {
      await playsAt(page, 0, Infinity);
      await point(page, stormAt + 3, 'move');
      await page.waitForFunction(() => document.querySelector('.preview img').naturalWidth === 160);
      assert.equal(await page.locator('.marks .chapter').count(), 1);
      assert.ok((await page.locator('.marks .moment').count()) > 0);
      const delta = page.waitForResponse(/vod.*_HLS_skip/);
      await point(page, stormAt + 3, 'click');
      await playsAt(page, stormAt + 2);
      assert.equal((await delta).headers()['content-encoding'], 'gzip');
      await until('earlier messages', async () => (await replayed(page)).includes('no'));
      await point(page, 30, 'move');
      await inspect(page, 'rewind');
      await point(page, earlyAt - 4, 'click');
      await until('an empty replay', async () => (await replayed(page)).length === 0);
      await until('the first message', async () => (await replayed(page)).includes('early'));
      assert.ok((await positionOf(page)) >= earlyAt - 0.01);
      assert.ok(!(await replayed(page)).includes('wow'));
    },
  );

  await t.test(
    'a returning viewer sees what was missed, catches up, and returns to live',
    async () => {
      await page.locator('a[href="/"]').first().click();
      const card = page.getByRole('link', { name: 'First storm' }).first();
      await card.waitFor();
      await page.use('Close the mini player');
      await page.locator('video').waitFor({ state: 'detached' });
      const left = await page.evaluate(() =>
        Math.floor(
          JSON.parse(localStorage.getItem('weir.user_positions')).list[0].position_ms / 1000,
        ),
      );
      assert.ok(left > earlyAt - 1, `left at ${left}`);
      await card.click();
      await page.locator('.missed', { hasText: /You were away.*First storm/ }).waitFor();
      await inspect(page, 'missed');
      await page.use('Catch up');
      await playsAt(page, left - 1);
      await page.waitForFunction(() => document.querySelector('video').playbackRate > 1);
      await page.locator('.live-button').dispatchEvent('click');
      await page.locator('.player:not(.behind)').waitFor();
      await page.getByLabel('Message', { exact: true }).waitFor();
    },
  );

  await t.test('a viewer makes a clip, and the browser plays its page and its file', async () => {
    await page.use(/^Clip$/);
    await page.getByLabel('Title').fill('The cat steers');
    await inspect(page, 'make-clip');
    await page.use('Save');
    await page.getByRole('link', { name: 'Watch the clip' }).click();
    await page.getByRole('heading', { name: 'The cat steers' }).waitFor();
    await playsAt(page, 0.3);
    await inspect(page, 'clip');
    const seconds = await page
      .getByRole('link', { name: 'Download MP4' })
      .evaluate(async ({ href }) => {
        const video = Object.assign(document.createElement('video'), {
          src: `${href}#t=20`,
          muted: true,
        });
        await video.play();
        return video.videoWidth === 160 && video.duration;
      });
    assert.ok(seconds >= 29.9 && seconds <= 32.3, `${seconds}`);
  });

  const desk = await open(t, owner, '/-/go-live/mara/broadcasts');
  await t.test(
    'LL-HLS plays on after a live cut, and a rewound viewer jumps over a new cut',
    async () => {
      await withoutInstantMode(page);
      await page.goto(`${node.http}/mara`);
      await playsAt(page, 0, Infinity);
      await desk.use('Cut the last 30 s');
      await desk.use(/^10 s$/);
      await inspect(desk, 'cut');
      await desk.use('Cut it everywhere, now');
      await desk.getByText('It is cut.').waitFor();
      await playsAt(page, (await positionOf(page)) + 6, Infinity);
      await point(page, 36, 'click');
      await playsAt(page, 35);
      await mara.must('POST', '/cut', { from_ms: 40_000, to_ms: 96_000, exact: true });
      await playsBehindCut(page, 96, 56);
      await point(page, 2, 'click');
      await playsAt(page, 1);
      await page.locator('video').evaluate((v) => v.pause()); // the end may take any time
    },
  );

  await t.test(
    'after the end the viewer continues in the recording, and the owner edits it',
    async () => {
      await encoder.stop();
      await page.locator('.live-button[hidden]').waitFor({ state: 'attached' });
      await page.locator('video').evaluate((v) => {
        v.play().catch(() => {});
      });
      await page.waitForURL(/\/vod\/\w+\?t=/);
      await playsAt(page, 2, 30);
      await point(page, 38, 'click');
      await playsBehindCut(page, 96, 56);
      await inspect(page, 'recording');
      await page.getByRole('tab', { name: 'Chapters' }).click();
      await page.getByRole('link', { name: 'Out of the harbour' }).click();
      await playsAt(page, 0);
      await page.setViewportSize({ width: 360, height: 740 });
      await inspect(page, 'recording-phone');
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360);
      await page.route('**/*.m4s', (route) => route.fulfill({ status: 503 }));
      await page.reload();
      await page.locator('.stalled').waitFor();
      await page.unroute('**/*.m4s');
      await playsAt(page, 0, Infinity);
      await page.locator('.stalled').waitFor({ state: 'hidden' });
      await page.getByRole('tab', { name: 'Chat' }).click();
      const clip = page
        .locator('[data-tab=chat]')
        .getByRole('button', { name: 'Clip', exact: true });
      await clip.waitFor();
      assert.ok((await page.locator('.info h1').boundingBox()).width > 200);
      assert.equal(
        (await mara.ask('PUT', '/storage', { clips: false, retain_day: 3 })).error,
        'malformed',
      );
      await mara.must('PUT', '/storage', { clips: false });
      await clip.waitFor({ state: 'detached' });
      await page.close();

      await desk.setViewportSize({ width: 360, height: 740 });
      await desk.goto(`${node.http}/mara/vod/${broadcast}`);
      await desk.use('Cut a part');
      await desk.getByLabel('From').fill('1.10');
      await desk.use('Cut it everywhere, now');
      await desk.getByText('such as 1:05').waitFor();
      await desk.getByLabel('From').fill('0:00');
      await desk.getByLabel('To', { exact: true }).fill('0:34');
      await desk.use('Cut it everywhere, now');
      await playsBehindCut(desk, 34, 34);
      await desk.setViewportSize({ width: 1440, height: 900 });
      assert.ok(!(await chat('from_ms=34000&history=100')).items.some((i) => i.at_ms < 34_000));
      await desk.goto(`${node.http}/-/go-live/mara/storage`);
      await desk.getByLabel('GiB to keep').fill('1,5');
      await desk.use('Save');
      await until(
        'the limit',
        async () => (await mara.must('GET', '/storage')).retain_mib === 1536,
      );
      await desk.goto(`${node.http}/-/go-live/mara/videos?edit=${broadcast}`);
      await desk.use('Export as MP4');
      await desk.getByRole('link', { name: 'Download MP4' }).waitFor();
      await desk.reload();
      const [download] = await Promise.all([
        desk.waitForEvent('download'),
        desk.getByRole('link', { name: 'Download MP4' }).click(),
      ]);
      assert.equal(await download.failure(), null);
      await inspect(desk, 'storage');
      await mara.must('POST', '/cut', { broadcast, seconds: 9999 });
      await desk.goto(`${node.http}/mara/vod/${broadcast}`);
      await desk.getByRole('heading', { name: 'Removed' }).waitFor();
      await desk.goBack();
      await desk.use('Delete');
      await desk.use('Delete permanently');
      await until('the deletion', async () => (await mara.must('GET', '/storage')).bytes === 0);
    },
  );
});
