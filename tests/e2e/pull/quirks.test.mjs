// Cameras that break the RFCs, or use rare formats. Weir records what ffmpeg gets from them.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { until } from '../lib/cluster.mjs';
import { ffmpegInput } from '../lib/names.mjs';
import {
  Camera,
  CHALLENGE,
  footage,
  fragments,
  FRAME_RATE,
  isSet,
  lavfi,
  START_CODE,
} from './camera.mjs';
import { Source, startSite } from './sources.mjs';

const SECONDS = 3; // that are compared
const SENT_SECONDS = 8; // of generated audio and MPEG-TS
const HZ = 8000;
const DTS = 'dca -strict -2 -b:a 256k'; // which is not supported
const film = footage(1);
let cluster;
let files = 0;
let ordinary;

const newFile = () => join(cluster.dir, `quirk${files++}`);
const ffmpeg = (...args) => promisify(execFile)('ffmpeg', ['-v', 'error', ...args]);

/** Frame checksums, and the pitch and level of each half second of audio but the first. */
async function decode(input) {
  const file = newFile();
  const outputs = `-an -fps_mode passthrough -enc_time_base -1
    -frames ${SECONDS * FRAME_RATE} -f framemd5 -
    -t ${SECONDS} -ac 1 -ar ${HZ} -f s16le`;
  const { stdout, stderr } = await ffmpeg('-threads', '1', ...input, ...outputs.split(/\s+/), file);
  const samples = new Int16Array(new Uint8Array(readFileSync(file)).buffer);
  const audio = [1, 2, 3, 4].map((i) => {
    const half = samples.subarray((i * HZ) / 2, ((i + 1) * HZ) / 2);
    return {
      hz: 2 * half.filter((x, at) => x < 0 && half[at + 1] >= 0).length,
      db: 10 * Math.log10(half.reduce((sum, x) => sum + x * x, 0) / half.length),
    };
  });
  return { frames: stdout.match(/(?<=^0,.*)\w{32}$/gm), audio, stderr };
}

const urlOf = (camera) => (camera.password ? camera.urlWith(camera.password) : camera.url);

async function byFfmpeg(options) {
  const camera = await Camera.start(film, options);
  return decode(['-rtsp_transport', 'tcp', '-timeout', '30000000', '-i', urlOf(camera)]);
}

async function pull(options) {
  const camera = await Camera.start(film, options);
  return Object.assign(await Source.set(cluster, urlOf(camera)), { camera });
}

async function byWeir(options) {
  const source = await pull(options);
  await source.grows(SECONDS + 0.5);
  assert.equal((await source.becomes('live')).detail, null);
  await source.ask('DELETE');
  return decode(ffmpegInput(await source.recording()));
}

async function assertSame(recorded, reference) {
  const [found, expected] = await Promise.all([recorded, reference]);
  assert.equal(found.stderr, '');
  assert.equal(found.frames.length, SECONDS * FRAME_RATE);
  assert.deepEqual(found.frames, expected.frames);
  found.audio.forEach(({ hz, db }, i) => {
    const wanted = expected.audio[i];
    // Mono is 3 dB lower in each channel of stereo.
    assert.ok(
      Math.abs(hz - wanted.hz) < 20 && Math.abs(db - wanted.db) < 4,
      JSON.stringify([found.audio, expected.audio]),
    );
  });
}

// --- Parts of cameras ---

const framed = (n) => film.frames[n % film.frames.length];
const coded = (unit) => Buffer.concat([START_CODE, unit]);
const sdp = (pattern, text) => ({ editSdp: (all) => all.replace(pattern, text) });
const audioSdp = (...lines) => sdp('AVP 8', `AVP ${lines.join('\r\n')}`);
const video = (change) => ({ editPacket: (p) => [p.channel === 4 ? { ...p, ...change(p) } : p] });
const digest = (algorithm) => `Digest ${CHALLENGE}, algorithm=${algorithm}`;
const locked = { algorithm: 'MD5', password: 'secret' };
const inMedia = { paths: /\d\/media\/video$|sound$/ };

/** Audio from FFmpeg's RTP muxer. Its packets are found by their SSRC. */
async function encodedAudio(codec) {
  const file = newFile();
  const { stdout } = await ffmpeg(
    ...`-f lavfi -i sine=d=${SENT_SECONDS} -c:a ${codec} -max_delay 100000 -packetsize 1000
      -ssrc ${Buffer.from('SSRC').readInt32BE()} -f rtp ${file}`.split(/\s+/),
  );
  const packets = readFileSync(file, 'latin1')
    .split(/(?=\x80[^]{7}SSRC|\x80\xc8[^]{2}SSRC)/)
    .map((text) => Buffer.from(text, 'latin1'))
    .filter((p) => p[1] !== 200)
    .map((p) => ({
      type: p[1] & 127,
      isMarked: p[1] > 127,
      time: p.readUInt32BE(4),
      payload: p.subarray(12),
    }));
  const [{ type, time }] = packets;
  const hz = /rtpmap.*?\/(\d+)/.exec(stdout)?.[1] ?? (type === 14 ? 90000 : 8000);
  return {
    ...audioSdp(type, ...(stdout.match(/^a=(rtpmap|fmtp).*/gm) ?? [])),
    audioOf: (n) =>
      packets.filter((p) => Math.floor((((p.time - time) >>> 0) * FRAME_RATE) / hz) === n),
  };
}

/** Audio whose packets are plain frames, of which `bytes` last for `ticks` of 8 kHz. */
function plainAudio(type, format, bytes, ticks) {
  const all = lavfi(`sine=r=8000:d=${SENT_SECONDS} ${format}`);
  const first = (n) => Math.floor((n * 8000) / FRAME_RATE / ticks);
  return {
    ...audioSdp(type),
    audioOf: (n) => [
      {
        type,
        time: first(n) * ticks,
        payload: all.subarray(first(n) * bytes, first(n + 1) * bytes),
      },
    ],
  };
}

function adtsAudio() {
  const packets = [];
  for (let rest = lavfi(`sine=r=8000:d=${SENT_SECONDS} -f adts`); rest.length > 0;) {
    const size = (rest.readUIntBE(3, 3) >> 5) & 8191;
    const payload = Buffer.from([0, 16, size >> 5, size << 3, ...rest.subarray(0, size)]);
    packets.push({ type: 97, isMarked: true, time: 1024 * packets.length, payload });
    rest = rest.subarray(size);
  }
  return {
    ...audioSdp(97, 'a=rtpmap:97 MPEG4-GENERIC/8000', 'a=fmtp:97 sizelength=13;indexlength=3'),
    audioOf: (n) => packets.filter((p) => Math.floor((p.time * FRAME_RATE) / 8000) === n),
  };
}

function ac3Audio() {
  const all = lavfi(`sine=r=32000:d=${SENT_SECONDS} -b:a 32k -f ac3`);
  const first = (n) => Math.floor((n * 32000) / FRAME_RATE / 1536);
  const payloadOf = (from, to) => {
    const at = 192 * (from % first((SENT_SECONDS - 1) * FRAME_RATE)); // it must not run out
    return Buffer.from([0, to - from, ...all.subarray(at, at + 192 * (to - from))]);
  };
  return {
    ...audioSdp(97, 'a=rtpmap:97 AC3/32000'),
    audioOf: (n) => [
      {
        type: 97,
        isMarked: true,
        time: 1536 * first(n),
        payload: payloadOf(first(n), first(n + 1)),
      },
    ],
  };
}

/** Debian's ffmpeg has no encoder for it, but any bits are a valid frame. */
function amrAudio() {
  const payload = Buffer.from(`f03c${'55'.repeat(31)}`, 'hex');
  return {
    ...audioSdp(97, 'a=rtpmap:97 AMR/8000', 'a=fmtp:97 octet-align=1'),
    audioOf: (n) => [0, 1, 2, 3, 4].map((i) => ({ type: 97, time: 800 * n + 160 * i, payload })),
  };
}

function mpegTs(audio = 'aac') {
  const all = lavfi(`testsrc2=s=160x90:r=${FRAME_RATE} -f lavfi -i sine -t ${SENT_SECONDS}
    -c:v libx264 -preset ultrafast -g ${FRAME_RATE} -c:a ${audio} -pes_payload_size 0 -f mpegts`);
  const size = 188 * Math.ceil(all.length / 188 / SENT_SECONDS / FRAME_RATE);
  return {
    isMute: true,
    ...sdp(/96[^]*(?=a=control)/, '33\r\n'),
    ...video(() => ({ type: 33 })),
    payloadsOf: (n) => [all.subarray(n * size, (n + 1) * size)],
  };
}

function hevc() {
  const frames = lavfi(`testsrc2=s=160x90:r=${FRAME_RATE}:d=1 -c:v libx265 -preset ultrafast
    -x265-params log-level=0:aud=1:bframes=0:info=0:repeat-headers=1 -f hevc`)
    .toString('latin1')
    .split('\0\0\x01\x46')
    .slice(1)
    .map((frame) => frame.split('\0\0\x01').slice(1));
  return {
    codec: 'H265',
    payloadsOf: (n) => frames[n % frames.length].map((unit) => Buffer.from(unit, 'latin1')),
  };
}

// --- Cameras ---

/** Each has the frames and the audio of an ordinary camera. */
const QUIRKS = {
  'a start code before each unit': { unitsOf: (n) => framed(n).map(coded) },
  'whole frames with short start codes': {
    unitsOf: (n) => [Buffer.concat(framed(n).map((unit) => coded(unit).subarray(1))).subarray(3)],
  },
  'start codes in the SDP': {
    sets: 'description',
    ...sdp(
      /sets=.*/,
      `sets=${framed(0)
        .filter(isSet)
        .map((unit) => coded(unit).toString('base64'))}`,
    ),
  },
  'two frames with one timestamp': video(
    (p) => p.n % 5 === 0 && p.n > 0 && { time: p.time - 9000 },
  ),
  'a timestamp for each packet': video((p) => ({ time: p.time + p.sequence })),
  'fragments without end bits or markers': {
    ...video(() => ({ isMarked: false })),
    payloadsOf: (n) =>
      framed(n)
        .flatMap(fragments)
        .map((p) => p.map((byte, i) => (i === 1 && (p[0] & 31) === 28 ? byte & ~64 : byte))),
  },
  'sequence numbers in steps of two': video((p) => ({ sequence: 2 * p.sequence })),
  'sequence numbers that skip between two frames': video(
    (p) => p.n >= 15 && { sequence: p.sequence + 7 },
  ),
  'one sequence for both tracks': {
    editPacket: (p, next) => [{ ...p, sequence: next[4] + next[6] }],
  },
  'each packet twice': { editPacket: (p) => [p, p] },
  'metadata of another payload type': {
    editPacket: (p, next) => [
      p,
      { ...p, type: 112, sequence: next[p.channel]++, payload: Buffer.alloc(99, 0x41) },
    ],
  },
  'H.264 that is described as HEVC': { codec: 'H265' },
  'video without rtpmap': sdp(/a=rtpmap.*/, ''),
  'A-law that is described as µ-law': audioSdp(0),
  'a talk-back track first': { moreSdp: ['m=audio 0 RTP/AVP 0', 'a=control:talk', 'a=sendonly'] },
  'only send-only tracks': sdp(/a=control/g, 'a=sendonly\r\n$&'),
  'the base in the control of the session': {
    ...inMedia,
    moreSdp: ['a=control:rtsp://127.0.0.1/media/'],
  },
  'a wrong control of the session': { paths: /stream/, moreSdp: ['a=control:rtsp://127.0.0.1/x'] },
  'Content-Location': { ...inMedia, headers: ['Content-Location: rtsp://127.0.0.1/media/'] },
  'a path as Content-Base': { ...inMedia, headers: ['Content-Base: /media/'] },
  'a path as control': { ...inMedia, ...sdp(':video', ':/media/video') },
  'the control before the query': { paths: /a\/video\?b$|sound/, headers: ['Content-Base: /a?b'] },
  'SHA-256 that is offered but refused': { ...locked, challenges: ['SHA-256', 'MD5'].map(digest) },
  'two challenges in one header': { ...locked, challenges: [`Basic realm="x", ${digest('MD5')}`] },
  'a challenge without commas': { ...locked, challenges: [digest('MD5').replaceAll('",', '"')] },
  'a close after each 401': {
    ...locked,
    closesAfter401: true,
    challenges: ['SHA-256', 'MD5'].map(digest),
  },
};

const ENCODERS = [
  'mp2 -ar 32000 -b:a 64k',
  'mp2 -ar 48000 -b:a 384k', // its frames need two packets
  'libmp3lame -ar 16000',
  'g722',
  'g726le -ar 8000 -b:a 32k',
  'g726 -ar 8000 -b:a 16k',
  'pcm_s24be -ar 16000',
  'libspeex -ar 16000',
  'libvorbis -ar 16000',
  'libopus -ac 2',
  'aac -ar 16000',
  'aac -ar 16000 -rtpflags latm',
];
const FORMATS = {
  ...Object.fromEntries(ENCODERS.map((codec) => [codec, () => encodedAudio(codec)])),
  GSM: () => ({ ...plainAudio(3, '-f gsm', 33, 160), ...audioSdp(3, 'a=rtpmap:3 GSM/8000') }),
  'G.723.1': () => plainAudio(4, '-f g723_1', 24, 240),
  'AAC with ADTS headers and no configuration': adtsAudio,
  'AC-3': ac3Audio,
  AMR: amrAudio,
  'MPEG-TS': mpegTs,
};

/** The state or problem, and the detail. */
const UNPLAYABLE = [
  [audioSdp(97, 'a=rtpmap:97 EVS/16000'), 'live', /audio is EVS/],
  [audioSdp(8, 'a=rtpmap:8 AC3/8000'), 'live', /decoded as AC3/],
  [mpegTs(DTS), 'live', /dts is not supported/],
  [{ paths: /video/ }, 'live', /audio, with status 404/],
  [{ audioOf: () => [] }, 'live', /audio, but sends none/],
  [{ payloadsOf: () => [] }, 'connecting', /video, but sends none/],
  [{ sets: 'description', ...sdp(/a=fmtp.*/, '') }, 'connecting', /parameter sets/],
  [{ payloadsOf: () => [Buffer.from('000001ba44', 'hex')] }, 'format', /MPEG-PS/],
];

const LOSSES = {
  packet: (p) => p.isMarked && [0, 15].includes(p.n),
  frame: (p) => p.n === 15,
  'start of a frame': (p) => p.n === 15 && !p.isMarked,
};

describe('cameras', { concurrency: 8 }, () => {
  before(async () => {
    cluster = await startSite(1);
    ordinary = await byFfmpeg({});
  });
  after(() => cluster?.stop());

  for (const [name, options] of Object.entries(QUIRKS)) {
    it(`plays with ${name}`, () => assertSame(byWeir(options), ordinary));
  }

  for (const [name, make] of Object.entries(FORMATS)) {
    it(`plays ${name}`, async () => {
      const options = await make();
      await assertSame(byWeir(options), byFfmpeg(options));
    });
  }

  for (const make of [hevc, mpegTs]) {
    it(`plays ${make.name} that is described as H.264`, async () => {
      const options = make();
      await assertSame(byWeir({ ...options, codec: 'H264', editSdp: String }), byFfmpeg(options));
    });
  }

  for (const [options, state, detail] of UNPLAYABLE) {
    it(`the status says "${detail.source}"`, async () => {
      const source = await pull(options);
      await until(
        'the detail',
        async () => detail.test((await source.becomes(state)).detail),
        60_000,
        500,
      );
      await source.ask('DELETE');
    });
  }

  it('the status names unsupported audio in HLS', async () => {
    const segment = lavfi(`testsrc2=s=160x90:r=${FRAME_RATE} -f lavfi -i sine -t 1
      -c:v libx264 -preset ultrafast -c:a ${DTS} -f mpegts`);
    let playlist = '#EXTM3U\n#EXT-X-TARGETDURATION:1\n';
    const server = createServer(({ url }, response) => {
      if (url.endsWith('.ts')) return response.end(segment);
      playlist += `#EXTINF:1,\n${playlist.length}.ts\n`;
      return response.end(playlist);
    });
    await once(server.listen(0, '127.0.0.1').unref(), 'listening');
    const source = await Source.set(cluster, `http://127.0.0.1:${server.address().port}/a.m3u8`);
    assert.match((await source.becomes('live')).detail, /audio is dts/);
    await source.ask('DELETE');
  });

  for (const [name, isLost] of Object.entries(LOSSES)) {
    it(`a lost ${name} leaves no damaged frame`, async () => {
      const editPacket = (p) => (p.channel === 4 && isLost(p) ? [] : [p]);
      const { frames, stderr } = await byWeir({ editPacket });
      assert.equal(stderr, '');
      assert.ok(frames.every((frame) => ordinary.frames.includes(frame)));
    });
  }

  it('a refused password is never sent with Basic after Digest', async () => {
    const challenges = ['Basic realm="x"', digest('MD5')];
    const source = await pull({ ...locked, challenges, closesAfter401: true, admits: () => false });
    await source.fails('login');
    assert.doesNotMatch(source.camera.requests.join(), /Basic/);
  });

  for (const scheme of ['rtsp', 'rtsps']) {
    it(`a removed camera gets TEARDOWN over ${scheme}`, async () => {
      const source = await pull({ ...locked, tls: scheme === 'rtsps' && cluster.sourceTls });
      const { camera } = source;
      await source.becomes('live');
      await source.ask('DELETE');
      await until('the close', () => camera.sockets.size === 0);
      const last = camera.requests.at(-1);
      assert.match(
        last,
        new RegExp(`^TEARDOWN ${camera.url} [^]*CSeq: ${camera.requests.length}\r[^]*Session: 7`),
      );
      assert.ok(camera.admits(last));
    });
  }
});
