// Sources of other programs: RTSP of GStreamer, and SRT and HLS of FFmpeg.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Child } from '../lib/child.mjs';
import { freePorts, top, until } from '../lib/cluster.mjs';
import { makeClip, pictures, send } from '../lib/inputs.mjs';
import { pitch } from '../lib/media.mjs';
import { assertPlays, Source, startSite } from './sources.mjs';

const PASSWORD = 'p#a@s:s+';
const PICTURE =
  'videotestsrc is-live=1 ! video/x-raw,format=I420,width=160,height=96,framerate=10/1';
const TONE = 'audiotestsrc is-live=1 ! audioconvert';
const X264 = 'x264enc speed-preset=ultrafast key-int-max=10 threads=1';
const H264 = `${X264} tune=zerolatency ! rtph264pay`;
const CAMERAS = {
  'B-frames and G.711': [`${X264} bframes=2 b-adapt=0 ! rtph264pay`, 'mulawenc ! rtppcmupay'],
  'HEVC and AAC in fragments': [
    'x265enc speed-preset=ultrafast tune=zerolatency key-int-max=10 ! rtph265pay',
    'avenc_aac ! rtpmp4gpay mtu=100',
  ],
  'AAC in LATM': [H264, 'avenc_aac ! rtpmp4apay'],
  Opus: [H264, 'opusenc ! rtpopuspay'],
  L16: [H264, 'rtpL16pay'],
};
const FORMATS = {
  'MPEG-TS': '',
  'MP4 with its sound apart': '-hls_segment_type fmp4 -var_stream_map a:0,agroup:g\tv:0,agroup:g',
  'byte ranges': '-hls_flags single_file',
  'AES-128': '-hls_key_info_file DIR/info',
};
let cluster, clip, gstreamer;

async function listen(server, host = '127.0.0.1') {
  await once(server.listen(0, host).unref(), 'listening');
  return `${host}:${server.address().port}`;
}

const answering = async (handle, host) => `http://${await listen(createServer(handle), host)}/`;

/** FFmpeg's live HLS, behind a log-in and a redirect. Paths that match `lost` get 404. */
async function serveHls(options, tls) {
  const dir = mkdtempSync(join(cluster.dir, 'hls'));
  writeFileSync(join(dir, 'key'), '0123456789abcdef');
  writeFileSync(join(dir, 'info'), `key\n${dir}/key\n`);
  const faults = { lost: null };
  const handle = ({ url, headers }, answer) => {
    if (faults.lost?.test(url)) return answer.writeHead(404).end();
    if (headers.authorization !== `Basic ${Buffer.from(`ann:${PASSWORD}`).toString('base64')}`)
      return answer.writeHead(401).end();
    if (url === '/?token=1') return answer.writeHead(302, { Location: 'a/master.m3u8' }).end();
    try {
      const [first, last] = headers.range?.match(/\d+/g).map(Number) ?? [0, Infinity];
      const body = readFileSync(join(dir, /^\/a\/(.*)/.exec(url)[1])).subarray(first, last + 1);
      return answer.writeHead(headers.range ? 206 : 200).end(body);
    } catch {
      return answer.writeHead(404).end();
    }
  };
  const server = await listen(tls ? createTlsServer(tls, handle) : createServer(handle));
  const args = `-v error -nostdin -re -stream_loop -1 -i ${clip} -c copy -f hls -hls_time 1
    -hls_list_size 20 -master_pl_name master.m3u8 ${options.replace('DIR', dir)} ${dir}/s%v.m3u8`;
  const start = () => new Child('ffmpeg', args.split(/[ \n]+/));
  const ffmpeg = start();
  await until('the playlist', () => readFileSync(join(dir, 'master.m3u8')));
  return {
    start,
    faults,
    ffmpeg,
    url: `http${tls ? 's' : ''}://ann:${PASSWORD}@${server}/?token=1`,
  };
}

async function assertUnchanged(source) {
  const sent = await pictures(clip);
  const received = await pictures(await source.recording());
  const from = sent.indexOf(received[0]);
  assert.deepEqual(received.slice(0, 90), [...sent, ...sent].slice(from, from + 90));
}

const newestPitch = (source) => pitch(`${source.node.http}/hls/${source.name}/source.m3u8`, 0);

describe('sources', { concurrency: 4 }, () => {
  before(async () => {
    const pipelines = Object.values(CAMERAS).map(
      ([video, sound]) => `${PICTURE} ! ${video} name=pay0 ${TONE} ! ${sound} name=pay1`,
    );
    gstreamer = new Child('/usr/bin/python3', [
      join(top, 'tests/e2e/pull/gst_camera.py'),
      PASSWORD,
      ...pipelines,
    ]);
    cluster = await startSite(1);
    clip = await makeClip(
      join(cluster.dir, 'clip.mp4'),
      '-s 160x90 -c:v libx264 -preset ultrafast -bf 2 -c:a aac'.split(' '),
    );
  });
  after(() => {
    gstreamer?.kill();
    return cluster?.stop();
  });

  for (const name of Object.keys(FORMATS).slice(0, 2)) {
    it(`HLS goes on when its sequence and times restart: ${name}`, async () => {
      const hls = await serveHls(FORMATS[name]);
      const source = await Source.set(cluster, hls.url);
      await source.grows(5);
      hls.ffmpeg.kill();
      const second = hls.start();
      await source.grows(8);
      second.kill('SIGTERM');
      await source.fails('ended');
      const url = await source.recording();
      const { video, audio } = await assertPlays(url, { gapS: 1.5 });
      assert.ok(Math.abs(video.times.at(-1) - audio.times.at(-1)) < 1.5);
      assert.equal((await source.broadcasts()).length, 1);
      assert.equal(
        readFileSync(source.node.log, 'utf8').split(`publish_started channel=${source.name} `)
          .length,
        2,
      );
    });
  }

  for (const [name, options] of Object.entries(FORMATS)) {
    it(`HLS over HTTPS keeps its pictures: ${name}`, async () => {
      const hls = await serveHls(options, cluster.sourceTls);
      const source = await Source.set(cluster, hls.url);
      await source.plays().finally(() => hls.ffmpeg.kill());
      await assertUnchanged(source);
    });
  }

  for (const lost of [/s0\.m3u8/, /s0\d+\.m4s/]) {
    it(`HLS has silence while its separate sound is lost: ${lost}`, async (t) => {
      const hls = await serveHls(FORMATS['MP4 with its sound apart']);
      t.after(() => hls.ffmpeg.kill());
      hls.faults.lost = lost;
      const source = await Source.set(cluster, hls.url);
      const sounds = (hz) =>
        until(
          `${hz} Hz`,
          async () => Math.abs((await newestPitch(source)) - hz) <= 40,
          60_000,
          1000,
        );
      await source.grows(2);
      await sounds(0);
      hls.faults.lost = null;
      await sounds(440);
      hls.faults.lost = lost;
      await sounds(0);
      assert.ok(
        !readFileSync(source.node.log, 'utf8').includes(`pull_failed channel=${source.name} `),
      );
      await source.ask('DELETE');
    });
  }

  it('the playlist of a dead encoder is not played', async () => {
    const hls = await serveHls('');
    hls.ffmpeg.kill();
    await hls.ffmpeg.ended;
    const source = await Source.set(cluster, hls.url);
    await source.fails('silent');
    assert.deepEqual(await source.broadcasts(), []);
  });

  it('private addresses are refused after a redirect, and anywhere in a playlist', async () => {
    let connections = 0;
    const hidden = `http://${await listen(
      createServer().on('connection', () => connections++),
      '127.0.0.2',
    )}/x`;
    const texts = [
      `#EXT-X-STREAM-INF:BANDWIDTH=1\n${hidden}`,
      `#EXTINF:1,\n${hidden}`,
      `#EXT-X-MAP:URI="${hidden}"\na`,
      `#EXT-X-KEY:METHOD=AES-128,URI="${hidden}"\na`,
    ];
    const handlers = [
      (_, answer) => answer.writeHead(302, { Location: hidden }).end(),
      ...texts.map((text) => (_, answer) => answer.end(`#EXTM3U\n${text}\n`)),
    ];
    await Promise.all(
      handlers.map(async (handle) =>
        (await Source.set(cluster, await answering(handle))).fails('private_address'),
      ),
    );
    assert.equal(connections, 0);
  });

  it('the owner sees why HLS fails', async () => {
    const cases = [
      [404, '', 'not_found'],
      [401, '', 'login'],
      [200, '<html>', 'protocol'],
      [200, 'x'.repeat(9 << 20), 'format'],
      [200, `#EXTM3U\nfile://${clip}`, 'protocol'],
      [200, '#EXTM3U\na\n#EXT-X-ENDLIST', 'ended'],
      [200, '#EXTM3U\n#EXT-X-KEY:METHOD=SAMPLE-AES\na', 'format'],
      [200, '#EXTM3U\n#EXTINF:1,\nthis-is-no-video', 'format'],
    ];
    await Promise.all(
      cases.map(async ([status, text, problem]) => {
        const url = await answering((_, answer) => answer.writeHead(status).end(text));
        await (await Source.set(cluster, url)).fails(problem);
      }),
    );
  });

  it('SRT needs a listener and its passphrase, and keeps its pictures', async () => {
    const url = `srt://127.0.0.1:${await freePorts(1)}?passphrase=long-enough`;
    const source = await Source.set(cluster, `${url}-but-wrong`);
    await source.becomes('unreachable');
    const listener = send(clip, `${url}&mode=listener`);
    await source.becomes('login');
    await source.ask('PUT', { address: `${url}&latency=500000&streamid=#!::r=a,m=request` });
    await source.plays().finally(() => listener.kill());
    await assertUnchanged(source);
  });

  for (const [path, name] of Object.keys(CAMERAS).entries()) {
    it(`RTSP with Digest plays: ${name}`, async () => {
      const port = await until('GStreamer', () => parseInt(gstreamer.out));
      await (
        await Source.set(cluster, `rtsp://admin:${PASSWORD}@127.0.0.1:${port}/${path}`)
      ).plays();
    });
  }
});
