// Qualities, codecs, tracks and captions. The streams run side by side, and each loses its worker once.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { launch, playerState, plays, pressControl } from '../lib/browser.mjs';
import { publishCaptioned } from '../lib/captions.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { mediaPlaylist } from '../lib/hls.mjs';
import { offers, pitch, probe, recording, workerOf } from '../lib/media.mjs';
import { replay } from '../lib/replay.mjs';

let cluster, node, browser;
before(async () => {
  // No machine for tests has that hardware.
  cluster = await Cluster.start(
    'media.ladder = 144p60, 144P30, 90p, audio only\nmedia.encoder = h264_qsv',
  );
  node = cluster.nodes[2];
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

function encode(key, rate, gop) {
  const child = new Child('ffmpeg', [
    ...`-v error -nostdin -re -f lavfi -i testsrc2=size=320x180:rate=${rate} -re -f lavfi -i sine=330:sample_rate=48000
    -c:v libx264 -preset ultrafast -bf 2 -g ${gop} -c:a aac -aac_coder fast -f flv`.split(/\s+/),
    `${cluster.nodes[0].rtmp}/${key}`,
  ]);
  return { stop: () => (child.kill('SIGTERM'), child.ended) };
}

/** Streams until the variants are offered, `meanwhile` is done, and a second worker has made a segment. Returns the recording. */
async function broadcast(name, start, variants, meanwhile = () => {}) {
  const encoder = start((await cluster.channel(name)).key);
  const newest = async () => (await mediaPlaylist(node, `/hls/${name}/source.m3u8`)).last;
  try {
    await offers(node, name, variants);
    await meanwhile();
    const last = await newest();
    process.kill(workerOf(cluster, name).pid, 'SIGKILL');
    await until('more segments', async () => (await newest()) > last + 1);
  } finally {
    await encoder.stop();
  }
  return recording(node, name);
}

/** They have segments of their own, with the source's numbers and lengths. Returns what FFmpeg finds in the source and in each. */
async function aligned(vod, names) {
  const segments = async (name) =>
    (await mediaPlaylist(node, vod.of(name))).parsed.segments.map((s) => [
      s.uri.replace(`/${name}/`, '/'),
      s.duration,
      s.discontinuity,
      s.gap,
    ]);
  for (const name of names) assert.deepEqual(await segments(name), await segments('source'), name);
  return Promise.all(['source', ...names].map((name) => probe(node.http + vod.of(name))));
}

const steps = (times) => times.slice(1).map((time, i) => time - times[i]);
/** At its best: a busy machine leaves pictures out for a while. */
const rate = ({ times }) =>
  Math.round(1 / steps(times).sort((a, b) => a - b)[times.length >> 3] / 30) * 30;
const hasKeysOf = (video, source) =>
  source.keys.every((key) => video.keys.some((own) => Math.abs(own - key) < 0.003));

async function choose(page, name) {
  await pressControl(page, 'Quality');
  await page.getByRole('menuitemradio', { name, exact: true }).click({ timeout: 120_000 }); // it is offered once its transcoder keeps up
}

test('a ladder', { concurrency: true }, (t) =>
  Promise.all([
    t.test('has all sizes and frame rates below the source, with the same key frames', async () => {
      const names = ['144p60', '144p', '90p', 'audio'];
      const vod = await broadcast(
        'smooth',
        (key) => encode(key, 60, 120),
        ['source', ...names],
        async () => {
          const page = await browser.newPage();
          let isAlien = true;
          await page.route('**/master.m3u8', async (route) =>
            route.fulfill({
              body: (await (await fetch(route.request().url())).text()).replace(
                /avc1[^,]*/g,
                (own) => (isAlien ? 'mp4v.20.9' : own),
              ),
            }),
          );
          await page.goto(`${node.http}/smooth`);
          await page.getByText('can’t show the video format').waitFor();
          await until('the sound', async () => (await playerState(page)).time > 0);
          isAlien = false;
          await until('the picture', async () => (await playerState(page)).width > 0);
          await page.unrouteAll({ behavior: 'wait' });
          for (const [name, width] of [
            ['90p', 160],
            ['Audio only', 0],
          ]) {
            await choose(page, name);
            await until(name, async () => {
              const s = await playerState(page);
              return s.width === width && s.time > 0;
            });
          }
          await page.close();
        },
      );
      const [source, ...lower] = await aligned(vod, names);
      const sound = lower.pop();
      assert.deepEqual(
        lower.map(({ video }) => [video.height, rate(video), hasKeysOf(video, source.video)]),
        [
          [144, 60, true],
          [144, 30, true],
          [90, 30, true],
        ],
      );
      for (const { audio } of lower) assert.deepEqual(audio.times, source.audio.times);
      assert.equal(sound.video, undefined);
      assert.equal(await pitch(node.http + vod.of('audio')), 330);
      assert.match(
        cluster.nodes.map((n) => readFileSync(n.log, 'utf8')).join(),
        /h264_qsv: .*x264 is used/,
      );
    }),

    t.test('replaces a source whose key frames are too far apart', async () => {
      const vod = await broadcast('sparse', (key) => encode(key, 15, 125), [
        'full',
        '144p',
        '90p',
        'audio',
      ]);
      const [source, full] = await aligned(vod, ['full']);
      assert.equal(full.video.height, source.video.height);
      assert.ok(
        full.video.keys.length > 2 && Math.max(...steps(full.video.keys)) < 2.5,
        `${full.video.keys}`,
      );
    }),

    t.test('has captions as WebVTT, and within the lower renditions', async () => {
      const vod = await broadcast(
        'spoken',
        (key) => publishCaptioned(`${node.rtmp}/${key}`, 'tea <b> & cake'),
        ['source', '144p', '90p', 'audio'],
      );
      assert.match(
        await (await node.get(vod.playlist)).text(),
        /TYPE=SUBTITLES.*captions\.m3u8[^]*SUBTITLES="text"/,
      );
      const { uris } = await mediaPlaylist(node, vod.of('captions'));
      const answer = await fetch(new URL(uris.at(-2), node.http + vod.of('captions')));
      assert.match(answer.headers.get('content-type'), /^text\/vtt/);
      assert.match(
        await answer.text(),
        /^WEBVTT\n[^]*\d\.\d{3} --> 00:[^]*^tea &lt;b&gt; &amp; cake$/m,
      );
      assert.equal((await probe(node.http + vod.of('90p'))).video.closed_captions, 1);
    }),
  ]),
);

test('Enhanced RTMP', { concurrency: true }, (t) =>
  Promise.all([
    ...[
      ['hevc', 'hevc_1', 'hevc', 'aac'],
      ['av1_opus', 'av1_op', 'av1', 'opus'],
    ].map(([file, name, video, audio]) =>
      t.test(`passes ${video} and ${audio} through, beside H.264 and AAC`, async () => {
        const vod = await broadcast(
          name,
          (key) => replay(file, cluster.nodes[1], key),
          [...(audio === 'aac' ? ['source'] : []), 'full', '144p', '90p', 'audio'],
          () => plays(browser, node, `/${name}`),
        );
        const all = await aligned(vod, ['full']);
        assert.deepEqual(
          all.map((r) => [r.video.codec_name, r.video.height, r.audio.codec_name]),
          [
            [video, 180, audio],
            ['h264', 180, 'aac'],
          ],
        );
        assert.equal(await pitch(node.http + vod.of('full')), 330);
      }),
    ),

    t.test("makes the encoder's tracks the qualities and the languages", async () => {
      const vod = await broadcast(
        'tracks',
        (key) => replay('multitrack', cluster.nodes[1], key),
        ['split/source', 'split/track1'],
        async () => {
          await cluster.cli('channel', 'languages', 'tracks', 'EN, de');
          await until('the languages', async () =>
            /"en",DEFAULT[^]*"de",AUTOSELECT/.test(
              await (await node.get('/hls/tracks/master.m3u8')).text(),
            ),
          );
          const page = await browser.newPage();
          await page.goto(`${node.http}/tracks`);
          await Promise.all([
            page.waitForResponse(/audio1\/(part|seg)/, { timeout: 200_000 }),
            choose(page, 'Deutsch'),
          ]);
          await until(
            'picture and sound',
            async () =>
              (await playerState(page)).frames > 30 &&
              page.evaluate(() => document.querySelector('video').webkitAudioDecodedByteCount),
          );
          await page.close();
        },
      );
      const [source, second] = await aligned(vod, ['track1', 'audio', 'audio1']);
      assert.deepEqual(
        [second.video.height, second.video.keys.slice(0, 3)],
        [90, source.video.keys.slice(0, 3)],
      );
      assert.deepEqual(
        await Promise.all(
          ['source', 'audio', 'audio1'].map((name) => pitch(node.http + vod.of(name))),
        ),
        [330, 330, 880],
      );
      assert.match(await (await node.get(vod.playlist)).text(), /LANGUAGE="de"/);
      await cluster.cli('channel', 'languages', 'tracks', 'fr,fr');
      await until('the correction', async () =>
        /"Track 2",LANGUAGE="fr",URI/.test(await (await node.get(vod.playlist)).text()),
      );
    }),
  ]),
);
