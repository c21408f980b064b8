// Streams that browsers can't play unchanged.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { launch, withSourceQuality } from '../lib/browser.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady, masterPlaylist } from '../lib/hls.mjs';
import { ffmpegInput } from '../lib/names.mjs';

let cluster, browser, channel;
before(async () => {
  cluster = await Cluster.start();
  channel = await cluster.channel('radio');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

test('audio without video, in a channel layout that browsers refuse, plays with a picture', async () => {
  const [n] = cluster.nodes;
  // The whole address in the server field, with a trailing slash, as users enter it.
  const encoder = new Child(
    'ffmpeg',
    [
      '-hide_banner',
      '-loglevel',
      'warning',
      '-nostdin',
      '-re',
      '-f',
      'lavfi',
      '-i',
      'sine=frequency=330:sample_rate=48000',
      '-af',
      'aformat=channel_layouts=5.1(side)',
      '-c:a',
      'aac',
      '-f',
      'flv',
      `${n.rtmp}/${channel.key}/`,
    ],
    { stdio: ['ignore', 'ignore', 'pipe'] },
  );
  try {
    await until('radio is live', () => liveReady(n, 'radio'));
    const page = await browser.newPage();
    await withSourceQuality(page);
    await page.goto(`${n.http}/radio`);
    const state = () =>
      page.evaluate(() => {
        const v = document.querySelector('video');
        return (
          v && { time: v.currentTime, width: v.videoWidth, sound: v.webkitAudioDecodedByteCount }
        );
      });
    const start = await until('the page plays', async () => {
      const s = await state();
      return s?.time > 0 && s.sound > 0 && s;
    });
    assert.equal(start.width, 640);
    await until('the page continues', async () => {
      const s = await state();
      return s.time > start.time + 3 && s.sound > start.sound;
    });
    await page.close();
  } finally {
    encoder.kill('SIGTERM');
    await encoder.ended;
  }
});

test('a small picture in RGB has a rendition in a colour format that all browsers play', async () => {
  const [n] = cluster.nodes;
  const { key } = await cluster.channel('desktop');
  const run = promisify(execFile);
  await run('ffmpeg', [
    '-loglevel',
    'error',
    '-nostdin',
    '-f',
    'lavfi',
    '-i',
    'testsrc=size=160x90:rate=15',
    '-t',
    '4',
    '-c:v',
    'libx264rgb',
    '-preset',
    'ultrafast',
    '-g',
    '30',
    '-f',
    'flv',
    `${n.rtmp}/${key}`,
  ]);
  const { playlist } = await until('the recording', async () => {
    const { live, broadcasts } = await n.json('/api/channels/desktop/broadcasts');
    return !live && broadcasts[0];
  });
  const lower = (await masterPlaylist(n, playlist)).find((u) => u.endsWith('/360p.m3u8'));
  const { stdout } = await run('ffprobe', [
    '-v',
    'error',
    '-select_streams',
    'v:0',
    '-show_entries',
    'stream=height,pix_fmt,color_space',
    '-of',
    'default=noprint_wrappers=1',
    ...ffmpegInput(new URL(lower, n.http + playlist).href),
  ]);
  assert.match(stdout, /^height=90\npix_fmt=yuv420p\ncolor_space=smpte170m\n/);
});
