// A streamer designs alerts in the studio, and the open browser source shows and plays them.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openTab } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { openRoom } from '../lib/room.mjs';
import { halfRed, heard, listen, movingSquare, survey, tone } from './overlays.mjs';

const SOURCE = { viewport: { width: 800, height: 600 } };

let cluster, browser, node;
before(async () => {
  cluster = await Cluster.start(SMALL, undefined, 1);
  [node] = cluster.nodes;
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** The page notes the text of each alert that appears. */
async function openSource(t, name, path) {
  const page = await openAs(t, browser, node, undefined, path, SOURCE);
  await until('the source', () => page.evaluate((key) => localStorage[key], `weir.alerts.${name}`));
  await listen(page);
  await page.evaluate(() => {
    window.shown = [];
    const note = (changes) =>
      window.shown.push(...changes.flatMap((c) => [...c.addedNodes].map((n) => n.textContent)));
    new MutationObserver(note).observe(document.querySelector('main'), { childList: true });
  });
  return page;
}

const shownBy = (page) => page.evaluate(() => window.shown);
const hears = (page, isRight) =>
  until('the sound', async () => {
    const sound = await heard(page);
    return isRight(sound) && sound;
  });

async function save(studio) {
  const saved = studio.waitForResponse(/alerts\/design/);
  await studio.getByRole('button', { name: 'Save', exact: true }).click();
  await saved;
}

test('an alert without a design is as plain and silent as before', async (t) => {
  const { guest } = await openRoom(t, cluster, 'plain');
  const source = await openSource(t, 'plain', '/-/alerts/plain?seconds=600');
  const empty = await survey(source);
  assert.equal(empty.clear, empty.all);
  await (await guest('teo')).api('PUT', '/api/channels/plain/follow');
  await source.getByText('teo follows you').waitFor();
  assert.equal((await heard(source)).sounds, 0);
});

test('the open source of a protected channel follows the studio', async (t) => {
  const { owner } = await openRoom(t, cluster, 'mara');
  await owner.api('PUT', '/api/channels/mara/audience', { audience: 'invited', guests: [] });
  const studio = await openAs(t, browser, node, owner, '/-/go-live/mara/alerts');
  const url = new URL(await studio.getByLabel('Link', { exact: true }).inputValue());
  const source = await openSource(t, 'mara', url.pathname + url.search);

  await openTab(studio, 'Raid');
  await studio.getByLabel('Text', { exact: true }).fill('<i>{name}</i> brings {viewers}');
  await studio.getByLabel('Duration in seconds').fill('60');
  await studio.getByLabel('Highlight').fill('#00ff00');
  await studio.getByLabel('Outlined text').check();
  const buffer = halfRed('-frames 2 -c libwebp_anim -vf hue=h=n -f webp');
  await studio
    .getByLabel('Image')
    .setInputFiles({ name: 'a.webp', mimeType: 'image/webp', buffer });
  const choose = (file) =>
    studio.getByLabel('Sound file').setInputFiles({ name: 'a.wav', mimeType: '', buffer: file });
  await choose(Buffer.from('no sound'));
  await studio.getByRole('button', { name: 'Save', exact: true }).click();
  await studio.getByText('This is no MP3, Ogg or WAV file').waitFor();
  await choose(tone(5));
  await studio.getByLabel('Volume').fill('50');
  await listen(studio);
  await studio.use('Play the preview');
  await hears(studio, ({ hz }) => Math.abs(hz - 880) < 10);
  await studio.getByRole('group', { name: 'Preview' }).getByText('<i>Kofi</i> brings 42').waitFor();
  await save(studio);
  await inspect(studio, 'alert-design');

  await studio.use('Test the saved alert in OBS');
  await source.getByText('<i>Kofi</i> brings 42').waitFor();
  const { peak } = await hears(source, (now) => Math.abs(now.hz - 880) < 10 && now.peak > 0.1);
  assert.ok(peak < 0.25, `half the volume has a peak of ${peak}`);
  await until('the image', async () => (await survey(source, [255, 0, 0])).colored > 1500);
  const pixels = await survey(source, [0, 255, 0]);
  assert.ok(pixels.colored > 100 && pixels.clear > 0.95 * pixels.all, JSON.stringify(pixels));

  await studio.reload();
  await openTab(studio, 'Raid');
  assert.equal(await studio.getByLabel('Sound', { exact: true }).inputValue(), 'own');
  await studio.locator('.alert img').waitFor();
  await studio.use('Remove the image');
  await studio.use('Remove the sound file');
  await save(studio);
  const { kinds } = await (await owner.api('GET', '/api/channels/mara/alerts/design')).json();
  assert.deepEqual(kinds.raid, {
    ...{ seconds: 60, accent: '#00ff00', background: 'none', sound: 'none', volume: 50 },
    text: '<i>{name}</i> brings {viewers}',
  });
});

/** In the page: for each frame, where its opaque pixels begin, and how many they are. */
async function framesOf(url) {
  const data = await (await fetch(url)).arrayBuffer();
  const decoder = new globalThis.ImageDecoder({ data, type: 'image/webp' });
  const frames = [];
  await decoder.tracks.ready;
  for (let frameIndex = 0; frameIndex < decoder.tracks.selectedTrack.frameCount; frameIndex++) {
    const canvas = new OffscreenCanvas(64, 64).getContext('2d');
    canvas.drawImage((await decoder.decode({ frameIndex })).image, 0, 0);
    const alphas = canvas.getImageData(0, 0, 64, 64).data.filter((_, i) => i % 4 === 3);
    frames.push([alphas.indexOf(255), alphas.filter((alpha) => alpha > 0).length]);
  }
  return frames;
}

test('the browser shows each frame of an animation in its place', async (t) => {
  const { owner } = await openRoom(t, cluster, 'frames');
  const page = await openAs(t, browser, node, undefined, '/-/alerts/frames');
  const expected = [0, 1, 2, 3, 4, 5].map((n) => [8 * n * 65, 16 * 16]);
  for (const format of ['-c libwebp_anim -f webp', '-c libwebp_anim -lossless 1 -f webp']) {
    const path = '/api/channels/frames/alerts/images/sub';
    const { kinds } = await (await owner.api('PUT', path, movingSquare(format))).json();
    assert.deepEqual(await page.evaluate(framesOf, kinds.sub.image_url), expected, format);
  }
});

test('each built-in sound is heard, and does not clip', async (t) => {
  const { owner } = await openRoom(t, cluster, 'tunes');
  const source = await openSource(t, 'tunes', '/-/alerts/tunes');
  for (const [i, sound] of ['chime', 'drop', 'coin', 'fanfare'].entries()) {
    const alert_tip = `sound=${sound} volume=100 seconds=1`;
    await owner.api('PUT', '/api/channels/tunes/settings', { alert_tip });
    await owner.must('test_alert', { kind: 'tip' });
    await hears(source, ({ sounds, peak }) => sounds === i + 1 && peak > 0.1);
    await source.locator('.alert').waitFor({ state: 'detached' });
    assert.ok((await heard(source)).peak <= 1, sound);
  }
  assert.equal((await owner.ask('test_alert', { kind: 'cheer' })).type, 'error');
});

test('alerts wait for each other and show once, unless their kind is off', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'queue');
  await owner.api('PUT', '/api/channels/queue/settings', {
    alert_follow: 'show=off',
    alert_sub: 'seconds=1',
    alert_sub_text: '{name} is a {tier}',
    tier1_name: 'River {name}',
  });
  const fans = [await guest('ann'), await guest('ben'), await guest('cleo')];
  const source = await openSource(t, 'queue', '/-/alerts/queue');
  for (const { api, name } of fans) {
    await api('PUT', '/api/channels/queue/follow');
    await cluster.admin('POST', '/api/admin/subs', { user: name, channel: 'queue', key: name });
  }
  await until('three alerts', async () => (await shownBy(source)).length >= 3);
  const expected = fans.map(({ name }) => `${name} is a River {name}`);
  assert.deepEqual(await shownBy(source), expected);

  await source.reload();
  await owner.api('PUT', '/api/channels/queue/settings', { alert_follow: 'seconds=60' });
  await (await guest('dora')).api('PUT', '/api/channels/queue/follow');
  assert.equal(await source.locator('.alert').textContent(), 'dora follows you');
});
