// Streams that are damaged, or unusual: viewers get a correct picture, and the owner learns of a
// refusal.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { launch, openAs, withoutInstantMode } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import {
  AUDIO_PID,
  firstPicture,
  FPS,
  H264,
  HEVC,
  lose,
  make,
  save,
  sendRtmp,
  sendSrt,
  VIDEO_PID,
} from './flawed.mjs';
import { masterPlaylist } from '../lib/hls.mjs';
import { pictures } from '../lib/inputs.mjs';
import { pitch, probe, recording } from '../lib/media.mjs';

let cluster, n1, browser;

const health = (name) => cluster.admin('GET', `/api/channels/${name}/health`);
const near = (found, wanted, most) =>
  assert.ok(
    found.every((x, i) => Math.abs(x - wanted[i]) <= most),
    `${found} instead of ${wanted}`,
  );

/** Waits until the live playlist has so many complete segments, of a second each. */
function stored(name, segments) {
  return until(`${segments} segments of ${name}`, async () => {
    const {
      broadcasts: [{ playlist }],
    } = await n1.json(`/api/channels/${name}/broadcasts`);
    const text = await (await n1.get(playlist.replace('.m3u8', '/source.m3u8'))).text();
    return text.match(/#EXTINF/g).length >= segments;
  });
}

async function finish(name, encoder) {
  encoder.stdin.end();
  await encoder.ended;
  const one = await recording(n1, name);
  return { ...one, url: (rendition) => n1.http + one.of(rendition) };
}

/** Streams the bytes in a new channel; `whileLive` runs before the end. */
async function record(name, send, bytes, segments = 3, whileLive = () => {}) {
  const encoder = send(n1, (await cluster.channel(name)).key, bytes);
  await stored(name, segments);
  await whileLive();
  return finish(name, encoder);
}

/** The path of a recording's MP4 file. */
async function exported(name, { broadcast }) {
  const path = `/api/channels/${name}/broadcasts/${broadcast}/export`;
  await cluster.admin('POST', path, {});
  const { download, bytes } = await until(`the export of ${name}`, async () => {
    const state = await cluster.admin('GET', path);
    assert.equal(state.state, 'done', state.error);
    return state;
  });
  assert.equal((await (await n1.get(download)).arrayBuffer()).byteLength, bytes);
  return download;
}

const thumbnail = async (one) => firstPicture(n1.http + one.thumbnail);
const advises = async (name, code) =>
  assert.ok(
    (await health(name)).advice.some((a) => a.code === code),
    code,
  );

/** Plays a page, or an MP4 file, to its end. Returns the decoding errors on the way. */
async function errorsUpToTheEnd(path, prepare = () => {}) {
  const page = await browser.newPage();
  try {
    await withoutInstantMode(page);
    await page.addInitScript(() => {
      window.seen = { errors: [], ended: false };
      document.addEventListener(
        'error',
        (e) => e.target.error && window.seen.errors.push(e.target.error.message),
        true,
      );
      document.addEventListener(
        'ended',
        () => {
          window.seen.ended = true;
        },
        true,
      );
    });
    await prepare(page);
    await page.goto(n1.http + (path.endsWith('.mp4') ? '/embed/nobody' : path));
    if (path.endsWith('.mp4'))
      await page.evaluate((src) => {
        document.body.append(
          Object.assign(document.createElement('video'), { src, autoplay: true }),
        );
      }, path);
    await until(`the end of ${path}`, () => page.evaluate(() => window.seen.ended));
    return await page.evaluate(() => window.seen.errors);
  } finally {
    await page.close();
  }
}

describe('repairs', { concurrency: 3 }, () => {
  before(async () => {
    cluster = await Cluster.start(
      'media.ladder = 360p30\nmedia.segment_ms = 1000\nmedia.grace_ms = 60000',
      undefined,
      1,
      { srt: true, direct: true, plain: true },
    );
    [n1] = cluster.nodes;
    browser = await launch();
  });

  after(async () => {
    await browser?.close();
    await cluster?.stop();
  });

  it('SRT replaces damaged sound, and leaves out damaged pictures', async () => {
    const whole = await make('mpegts', `${H264} -c:a aac`, { seconds: 5 });
    const one = await record(
      'lossy',
      sendSrt,
      lose(lose(lose(whole, AUDIO_PID, 0.2), AUDIO_PID, 0.7), VIDEO_PID, 0.3),
      4,
    );
    const { audio } = await probe(one.url('source'));
    const { size } = new Set(await pictures(one.url('source'))); // copies fill the gap
    assert.ok(size >= 3.5 * FPS && size < 5 * FPS, `${size} different pictures`);
    assert.ok(audio.times.at(-1) - audio.times[0] > 4.5);
  });

  it('SRT follows other PIDs, with other codecs', async () => {
    const first = await make('mpegts', `${H264} -c:a aac`, { seconds: 2 });
    const second = await make(
      'mpegts',
      `${H264} -c:a mp2 -ac 2 -output_ts_offset 2.1 -tables_version 1 -mpegts_start_pid 512`,
      { seconds: 2 },
    );
    const { video } = await probe(
      (await record('moved', sendSrt, Buffer.concat([first, second]))).url('source'),
    );
    assert.ok(video.times.length >= 4 * FPS - 2, `${video.times.length} pictures`);
  });

  it('SRT follows another codec on the same PID, and another program', async () => {
    const parts = await Promise.all(
      [
        '-c:a aac',
        '-c:a ac3 -output_ts_offset 2.1 -tables_version 1',
        '-c:a mp2 -output_ts_offset 4.2 -mpegts_service_id 7 -mpegts_pmt_start_pid 300',
      ].map((options) => make('mpegts', `${H264} ${options}`, { seconds: 2 })),
    );
    const source = (await record('switched', sendSrt, Buffer.concat(parts), 5)).url('source');
    assert.equal((await probe(source)).video.times.length, 6 * FPS);
    assert.deepEqual([await pitch(source, 3), await pitch(source, 5)], [440, 440]);
  });

  const sounds = {
    mp2: 'mp2 -ar 44100',
    ac3: 'ac3 -ac 6',
    latm: 'aac -mpegts_flags latm',
    side: 'aac -af aformat=channel_layouts=5.1(side)',
  };
  for (const [name, codec] of Object.entries(sounds)) {
    it(`SRT converts sound: ${name}`, async () => {
      const source = (
        await record(`sound_${name}`, sendSrt, await make('mpegts', `${H264} -c:a ${codec}`))
      ).url('source');
      const { audio } = await probe(source);
      assert.deepEqual([audio.codec_name, audio.channels, await pitch(source)], ['aac', 2, 440]);
    });
  }

  it('the owner sees why an encoder was refused, until one works', async (t) => {
    const { key } = await cluster.channel('refused');
    const owner = {
      name: 'refused',
      ...(await cluster.admin('POST', '/api/admin/users/refused/tokens', {
        scopes: ['chat', 'channel', 'account'],
      })),
    };
    sendSrt(n1, key, await make('mpegts', '-c:v mpeg2video -c:a aac', { seconds: 1 }));
    const page = await openAs(t, browser, n1, owner, '/-/go-live/refused');
    await page.getByText('The codec mpeg2video is not supported').waitFor();
    assert.match((await health('refused')).refusal.reason, /mpeg2video/);
    const encoder = sendSrt(n1, key, await make('mpegts', `${H264} -c:a aac`));
    await until('the refusal is solved', async () => !(await health('refused')).refusal);
    encoder.kill();
  });

  it("a refusal is in the account's export, and is erased with the channel", async () => {
    const { key } = await cluster.channel('erased');
    const { token } = await cluster.admin('POST', '/api/admin/users/erased/tokens', {
      scopes: ['account'],
    });
    await sendSrt(n1, key, await make('mpegts', '-c:v mpeg2video -c:a aac', { seconds: 1 })).ended;
    await until('the refusal', async () => (await health('erased')).refusal);
    const headers = { Authorization: `Bearer ${token}` };
    const data = await (await n1.fetch('/api/me/export', { headers })).text();
    assert.match(data, /"encoder_refusal": ?\{\s*"reason": ?"[^"]*mpeg2video/);
    await cluster.cli('channel', 'delete', 'erased', '--now', '--reason', 'Asked for it');
    await cluster.cli('channel', 'owner', 'erased', 'erased', '--reason', 'Came back');
    assert.equal((await health('erased')).refusal, undefined);
  });

  it('a copy replaces a source with open GOPs, also in clips and their files', async () => {
    const ts = await make(
      'mpegts',
      `${H264} -x264-params open-gop=1:b-adapt=0:bframes=3 -c:a aac`,
      { seconds: 8 },
    );
    const one = await record('open', sendSrt, ts, 7, () => advises('open', 'open_gop'));
    assert.deepEqual(await masterPlaylist(n1, one.playlist), [`${one.broadcast}/360p.m3u8`]);
    const clip = await cluster.admin('POST', '/api/channels/open/clips', {
      title: 'Middle',
      broadcast: one.broadcast,
      from_ms: 2500,
      to_ms: 7600,
    });
    assert.deepEqual(
      await Promise.all(
        [`/embed/open/clip-${clip.clip}`, clip.download].map((path) => errorsUpToTheEnd(path)),
      ),
      [[], []],
    );
    await cluster.admin('POST', '/api/channels/open/cut', {
      broadcast: one.broadcast,
      from_ms: 1200,
      to_ms: 4800,
    });
    const file = await exported('open', one);
    assert.deepEqual(await errorsUpToTheEnd(file), []);
    assert.ok((await probe(n1.http + file)).video.times.length >= 4 * FPS - 6);
  });

  it('an export and a clip are converted where the codecs change', async () => {
    const noise = `testsrc2=s=256x144:r=${FPS},noise=alls=100:allf=t`; // more than one piece
    const parts = await Promise.all([
      make('mpegts', `${H264} -qp 10 -c:a aac -ar 44100`, { seconds: 2, picture: noise }),
      make('mpegts', `${HEVC} -c:a libopus -output_ts_offset 2.1 -tables_version 1`, {
        seconds: 2,
      }),
      make('mpegts', `${H264} -c:a aac -ar 8000 -output_ts_offset 4.2 -tables_version 2`, {
        seconds: 2,
      }),
    ]);
    const one = await record('mixed', sendSrt, Buffer.concat(parts), 5);
    const clip = await cluster.admin('POST', '/api/channels/mixed/clips', {
      title: 'All',
      broadcast: one.broadcast,
      from_ms: 0,
      to_ms: 6000,
    });
    const files = [await exported('mixed', one), clip.download];
    assert.deepEqual(await Promise.all(files.map((path) => errorsUpToTheEnd(path))), [[], []]);
    for (const url of files.map((path) => n1.http + path)) {
      assert.ok((await (await fetch(url)).arrayBuffer()).byteLength > 1 << 20);
      const { video, audio } = await probe(url);
      assert.deepEqual([video.codec_name, audio.codec_name], ['h264', 'aac']);
      assert.ok(video.times.length >= 6 * FPS - 2, `${video.times.length} pictures`);
      near([audio.times.at(-1)], [video.times.at(-1)], 0.1);
      for (const from of [0.5, 2.7, 4.8]) assert.equal(await pitch(url, from), 440);
    }
  });

  it('a recording plays, and is saved, across a change to HEVC', async () => {
    const parts = await Promise.all([
      make('mpegts', `${H264} -c:a aac`, { seconds: 2 }),
      make('mpegts', `${HEVC} -c:a aac -output_ts_offset 2.1 -tables_version 1`, { seconds: 2 }),
    ]);
    const one = await record('to_hevc', sendSrt, Buffer.concat(parts));
    assert.deepEqual(await errorsUpToTheEnd(`/embed/to_hevc/${one.broadcast}`), []);
    const { video } = await probe(await save(n1.http + one.playlist, join(cluster.dir, 'to.mp4')));
    assert.ok(video.times.length >= 4 * FPS - 2, `${video.times.length} pictures`);
  });

  it('a progressive copy replaces an interlaced source', async () => {
    const picture = 'color=s=160x96:r=25,format=gray,geq=lum=255*mod(Y\\,2),setfield=tff';
    const flv = await make('flv', `${H264} -flags +ildct+ilme -top 1 -c:a aac`, { picture });
    const one = await record('fields', sendRtmp, flv, 3, () => advises('fields', 'interlaced'));
    assert.deepEqual(await masterPlaylist(n1, one.playlist), [`${one.broadcast}/360p.m3u8`]);
    const copy = await firstPicture(one.url('360p'));
    near(copy.at(80, 40), copy.at(80, 41), 10);
  });

  it('a file that is saved after a change of size decodes', async () => {
    const { key } = await cluster.channel('resized');
    const [small, large] = await Promise.all(
      ['160x90', '256x144'].map((s) =>
        make('flv', `${H264} -c:a aac`, { seconds: 3, picture: `testsrc2=s=${s}:r=${FPS}` }),
      ),
    );
    const first = sendRtmp(n1, key, small);
    await stored('resized', 2);
    first.kill();
    await stored('resized', 3);
    const second = sendRtmp(n1, key, large);
    await stored('resized', 5);
    const one = await finish('resized', second);
    const { video } = await probe(await save(one.url('source'), join(cluster.dir, 'saved.mp4')));
    assert.ok(video.times.length > 5 * FPS, `${video.times.length} pictures`);
    const playlist = await (await n1.get(one.of('source'))).text();
    assert.match(playlist, /^# .*#EXT-X-KEY:METHOD=$/m); // yt-dlp then uses FFmpeg
    assert.deepEqual(await errorsUpToTheEnd(`/embed/resized/${one.broadcast}`), []);
  });

  it('the player continues behind a segment that can not be decoded', async () => {
    const one = await record('broken', sendRtmp, await make('flv', `${H264} -c:a aac`));
    const errors = await errorsUpToTheEnd(`/embed/broken/${one.broadcast}`, (page) =>
      page.route('**/seg-1.m4s', async (route) => {
        const body = Buffer.from(
          await (await n1.get(new URL(route.request().url()).pathname)).arrayBuffer(),
        );
        await route.fulfill({ body: body.fill(0x5a, body.length - 400) }); // the end has the sound
      }),
    );
    assert.notEqual(errors.length, 0);
  });

  it('the player ends a recording whose buffer has a small hole', async () => {
    const { key } = await cluster.channel('holed');
    const first = sendRtmp(n1, key, await make('flv', `${H264} -bf 0 -c:a aac`, { seconds: 2 }));
    await stored('holed', 1);
    first.kill();
    await stored('holed', 2);
    // Its B-frames delay the picture.
    const second = sendRtmp(n1, key, await make('flv', `${H264} -c:a aac`, { seconds: 2 }));
    await stored('holed', 3);
    assert.deepEqual(
      await errorsUpToTheEnd(`/embed/holed/${(await finish('holed', second)).broadcast}`),
      [],
    );
  });

  it('the player ends a clip whose last segment has little sound', async () => {
    const { key } = await cluster.channel('hushed');
    const [plain, delayed] = await Promise.all([
      make('mpegts', `${H264} -bf 0 -c:a aac`, { seconds: 5 }),
      // Its B-frames leave a hole, and its sound comes in large packets.
      make('mpegts', `${H264} -c:a aac`),
    ]);
    const first = sendSrt(n1, key, plain);
    await stored('hushed', 4);
    first.kill();
    await stored('hushed', 5);
    const second = sendSrt(n1, key, delayed);
    await stored('hushed', 7);
    const one = await finish('hushed', second);
    const [early] = (await (await n1.get(one.of('source'))).text()).split('#EXT-X-DISCONTINUITY');
    const seconds = [...early.matchAll(/#EXTINF:([\d.]+)/g)].map((m) => Number(m[1]));
    const clip = await cluster.admin('POST', '/api/channels/hushed/clips', {
      title: 'Across',
      broadcast: one.broadcast,
      from_ms: 0,
      to_ms: Math.round(1000 * seconds.reduce((sum, s) => sum + s)) + 500,
    });
    assert.deepEqual(await errorsUpToTheEnd(`/embed/hushed/clip-${clip.clip}`), []);
  });

  it('a thumbnail has the colours of BT.709, and all pictures are turned alike', async () => {
    const picture =
      'color=c=0x20c040:s=160x96,format=rgb24,drawbox=w=40:h=40:c=white:t=fill,' +
      'scale=out_color_matrix=bt709,format=yuv420p';
    const options =
      `${H264} -flags +ildct -colorspace bt709 ` +
      '-bsf:v h264_metadata=display_orientation=insert:rotate=90 -c:a aac';
    const one = await record('turned', sendSrt, await make('mpegts', options, { picture }));
    for (const shown of await Promise.all([
      firstPicture(one.url('source')),
      firstPicture(one.url('360p')),
      thumbnail(one),
    ])) {
      assert.ok(shown.height > shown.width);
      near(shown.at(20, 140), [255, 255, 255], 6);
      near(shown.at(60, 40), [32, 192, 64], 6);
    }
  });

  it('full range becomes limited range', async () => {
    const picture = 'color=c=0x202020:s=160x90,format=rgb24,scale=out_range=pc,format=yuv420p10le';
    const one = await record(
      'dark',
      sendSrt,
      await make('mpegts', `${HEVC} -color_range pc -c:a aac`, { picture }),
    );
    for (const shown of [await firstPicture(one.url('360p')), await thumbnail(one)])
      near(shown.at(80, 40), [32, 32, 32], 4);
  });

  for (const [range, transfer] of [
    ['PQ', 'smpte2084'],
    ['HLG', 'arib-std-b67'],
  ]) {
    it(`${range} is declared for the source, and mapped to SDR elsewhere`, async () => {
      const picture =
        'color=c=0xb03020:s=160x90,format=gbrp,' +
        'zscale=tin=iec61966-2-1:pin=bt709:min=gbr:rin=full:' +
        `t=${transfer}:p=bt2020:m=bt2020nc:r=tv:npl=203,format=yuv420p10le`;
      const options =
        `${HEVC} -colorspace bt2020nc -color_primaries bt2020 ` + `-color_trc ${transfer} -c:a aac`;
      const one = await record(
        range.toLowerCase().padEnd(4, '0'),
        sendSrt,
        await make('mpegts', options, { picture }),
      );
      const master = await (await n1.get(one.playlist)).text();
      assert.deepEqual(
        [...master.matchAll(/VIDEO-RANGE=(\w+)\n.*\/(\w+)\.m3u8/g)].map((m) => m.slice(1)),
        [
          [range, 'source'],
          ['SDR', '360p'],
        ],
      );
      for (const shown of [await firstPicture(one.url('360p')), await thumbnail(one)]) {
        const [red, green, blue] = shown.at(80, 40);
        assert.ok(red > 150 && red > 2.5 * green && green > blue, `${[red, green, blue]}`);
      }
    });
  }
});
