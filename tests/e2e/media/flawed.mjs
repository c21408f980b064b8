// Streams with flaws that an encoder program would repair, and what FFmpeg sees of the result.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { Child } from '../lib/child.mjs';
import { ffmpegInput } from '../lib/names.mjs';

const QUIET = ['-v', 'error', '-nostdin'];
const PACKET = 188;
export const FPS = 25;
export const AUDIO_PID = 257;
export const VIDEO_PID = 256;
export const H264 =
  '-c:v libx264 -preset veryfast -threads 1 -pix_fmt yuv420p -sc_threshold 0 -g 25';
export const HEVC =
  '-c:v libx265 -preset ultrafast -x265-params log-level=0:keyint=25:open-gop=0:pools=none';

const ffmpeg = (...args) =>
  promisify(execFile)('ffmpeg', [...QUIET, ...args], { encoding: 'buffer', maxBuffer: 1 << 28 });

/**
 * The bytes of a file with a moving picture and a tone of 440 Hz. `options` are those of FFmpeg's
 * output.
 */
export async function make(
  format,
  options,
  { seconds = 4, picture = `testsrc2=s=160x90:r=${FPS}` } = {},
) {
  const inputs = ['-f', 'lavfi', '-i', picture, '-f', 'lavfi', '-i', 'sine=sample_rate=48000'];
  return (await ffmpeg(...inputs, '-t', String(seconds), ...options.split(' '), '-f', format, '-'))
    .stdout;
}

/**
 * Leaves out one packet of MPEG-TS from the middle of a frame, at that share of the PID's packets.
 */
export function lose(ts, pid, share) {
  const places = Array.from({ length: ts.length / PACKET }, (_, i) => i * PACKET).filter(
    (at) => (ts.readUInt16BE(at + 1) & 0x5fff) === pid,
  );
  const at = places[Math.floor(places.length * share)];
  return Buffer.concat([ts.subarray(0, at), ts.subarray(at + PACKET)]);
}

/** Sends MPEG-TS unchanged and at once. The connection stays until `stdin` is ended. */
export function sendSrt(node, key, ts) {
  const url = `${node.srt}?tlpktdrop=0&connect_timeout=30000&streamid=${key}`;
  const child = new Child(
    'ffmpeg',
    [
      '-v',
      'error',
      '-probesize',
      '32',
      '-f',
      'data',
      '-i',
      'pipe:',
      '-map',
      '0',
      '-c',
      'copy',
      '-flush_packets',
      '1',
      '-f',
      'data',
      url,
    ],
    { stdio: ['pipe', 'ignore', 'pipe'] },
  );
  const filler = Buffer.alloc(PACKET, 0xff);
  filler.set([0x47, 0x1f, 0xff, 0x10]);
  child.stdin.on('error', () => undefined); // the node may refuse the stream
  child.stdin.write(ts);
  const timer = setInterval(
    () => child.stdin.writable && child.stdin.write(Buffer.concat(Array(7).fill(filler))),
    100,
  );
  void child.ended.then(() => clearInterval(timer));
  return child;
}

/** Sends FLV at once. The connection stays until `stdin` is ended. */
export function sendRtmp(node, key, flv) {
  const child = new Child(
    'ffmpeg',
    [
      '-v',
      'error',
      '-analyzeduration',
      '200000',
      '-f',
      'flv',
      '-i',
      'pipe:',
      '-c',
      'copy',
      '-flush_packets',
      '1',
      '-f',
      'flv',
      `${node.rtmp}/${key}`,
    ],
    { stdio: ['pipe', 'ignore', 'pipe'] },
  );
  child.stdin.on('error', () => undefined);
  child.stdin.write(flv);
  return child;
}

/** The first picture as a player shows it: its size, and `at(x, y)` for red, green and blue. */
export async function firstPicture(url) {
  const { stdout } = await ffmpeg(
    ...ffmpegInput(url),
    '-frames:v',
    '1',
    '-sws_flags',
    'accurate_rnd+full_chroma_int',
    '-pix_fmt',
    'rgb24',
    '-c:v',
    'ppm',
    '-f',
    'image2pipe',
    '-',
  );
  const [head, width, height] = /^P6\n(\d+) (\d+)\n255\n/.exec(stdout.toString('latin1', 0, 30));
  const at = (x, y) => [...stdout.subarray(head.length + 3 * (y * width + x)).subarray(0, 3)];
  return { width: Number(width), height: Number(height), at };
}

/** The file that `ffmpeg -c copy` saves of a playlist. */
export async function save(url, path) {
  await ffmpeg(...ffmpegInput(url), '-c', 'copy', path);
  return path;
}
