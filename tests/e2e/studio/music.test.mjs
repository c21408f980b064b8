// The music mode. The microphone has a held note at -23 dB on its left side only.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect, launch } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { makeFile } from '../uploads/upload.mjs';
import {
  CONFIG,
  FAKE_DEVICES,
  button,
  decode,
  endBroadcast,
  goLive,
  openStudio,
  smallDevices,
  storesMore,
} from './studio.mjs';

const UNFILTERED = [false, false, false, 2];
const filtersOf = (s) => [
  s.echoCancellation,
  s.noiseSuppression,
  s.autoGainControl,
  s.channelCount,
];

const site = {};
let node;
before(async () => {
  site.cluster = await Cluster.start(CONFIG, undefined, 1, {
    whip: true,
    direct: 'its subject is the browser',
  });
  [node] = site.cluster.nodes;
  const { dir } = site.cluster;
  await makeFile(dir, 'note.wav', '-f lavfi -i aevalsrc=0.1*sin(2*PI*440*t)|0:s=48000:d=2');
  site.browser = await launch(undefined, [
    ...FAKE_DEVICES,
    `--use-file-for-fake-audio-capture=${join(dir, 'note.wav')}`,
  ]);
});
after(async () => {
  await site.browser?.close();
  await site.cluster?.stop();
});

/** Runs in the page. */
function noteBitrates() {
  window.bitrates = [];
  window.AudioEncoder = class extends window.AudioEncoder {
    configure(config) {
      window.bitrates.push(config.bitrate);
      super.configure(config);
    }
  };
}

const switchOf = (page) => page.getByRole('switch', { name: 'Music mode' });
const newestAudio = (page) =>
  page.evaluate(() => window.tracks.findLast(({ kind }) => kind === 'audio').getSettings());

/** A busy machine leaves gaps, so it looks for intact pieces of 50 ms. */
async function assertNoteIsRecorded(t, page, name) {
  await page.locator('.studio [role=meter][aria-valuenow="67"]').waitFor(); // a peak of -20 dB
  await storesMore(node, name, 2);
  assert.deepEqual(filtersOf(await newestAudio(page)), UNFILTERED);
  const pcm = await decode(await endBroadcast(page, node, name), '-ac 2 -ar 8000 -f f32le');
  const levelOf = (piece, side) => {
    let sum = 0;
    for (let i = 0; i < 400; i++) sum += pcm.readFloatLE(3200 * piece + 8 * i + 4 * side) ** 2;
    return 10 * Math.log10(sum / 400);
  };
  const pieces = Array.from({ length: pcm.length / 3200 }, (_, i) => [
    levelOf(i, 0),
    levelOf(i, 1),
  ]);
  const intact = pieces.filter(([left, right]) => Math.abs(left + 23) < 1 && right < -50);
  t.diagnostic(`${intact.length} of ${pieces.length} pieces are intact`);
  assert.ok(intact.length >= 5, JSON.stringify(pieces));
}

test('the mode can be turned on during a broadcast', async (t) => {
  const { page } = await openStudio(t, site, 'mara', [smallDevices, noteBitrates]);
  await goLive(page);
  await until('audio', () => page.evaluate('bitrates.length'));
  assert.equal((await newestAudio(page)).noiseSuppression, true);
  await switchOf(page).check();
  await until('another microphone', async () => (await newestAudio(page)).channelCount === 2);
  await assertNoteIsRecorded(t, page, 'mara');
  assert.deepEqual(await page.evaluate('bitrates'), [96_000, 128_000]);
  await page.setViewportSize({ width: 390, height: 900 });
  await switchOf(page).scrollIntoViewIfNeeded();
  await inspect(page, 'music-390');
});

test('the mode is remembered, and works with WHIP', async (t) => {
  const { page } = await openStudio(t, site, 'teo', [smallDevices, 'delete window.AudioEncoder']);
  await page.context().grantPermissions(['camera', 'microphone']); // else WebRTC needs a route
  await button(page, 'Camera').click();
  await switchOf(page).check();
  await page.reload();
  await goLive(page);
  await assertNoteIsRecorded(t, page, 'teo');
});

test("a shared tab's audio is unfiltered without the mode", async (t) => {
  const { page } = await openStudio(t, site, 'noor', [smallDevices]);
  await button(page, 'Screen').click();
  const settings = await until('its audio', () =>
    page.evaluate(() => window.tracks?.find(({ kind }) => kind === 'audio').getSettings()),
  );
  assert.deepEqual(filtersOf(settings), UNFILTERED);
});
