// An encoder that sends captions: CEA-608 in the user data of H.264, as OBS and broadcast encoders do.
import { Child } from './child.mjs';

const RATE = 30;
const SECOND = RATE; // frames
const RESUME = [0x14, 0x25]; // two rows that roll up
const RETURN = [0x14, 0x2d];

/** With odd parity. */
function parity(byte) {
  const ones = byte.toString(2).replaceAll('0', '').length;
  return ones % 2 === 0 ? byte | 0x80 : byte;
}

/** The two bytes of each frame that write `text` once a second. */
function codes(text) {
  const letters = [...text, ...(text.length % 2 ? [' '] : [])].map((c) => c.charCodeAt(0));
  const pairs = [RESUME, RESUME, RETURN, RETURN];
  for (let i = 0; i < letters.length; i += 2) pairs.push([letters[i], letters[i + 1]]);
  return Array.from({ length: SECOND }, (_, i) => (pairs[i] ?? [0, 0]).map(parity));
}

/** A NAL unit with supplemental information: ATSC's captions, one pair of field 1. */
function unit([a, b]) {
  const data = [0xb5, 0, 0x31, ...Buffer.from('GA94'), 3, 0xc1, 0xff, 0xfc, a, b, 0xff];
  const escaped = [];
  for (const byte of [4, data.length, ...data, 0x80]) {
    if (byte <= 3 && escaped.length > 1 && escaped.at(-1) === 0 && escaped.at(-2) === 0)
      escaped.push(3);
    escaped.push(byte);
  }
  return Buffer.from([0, 0, 0, 1, 6, ...escaped]);
}

/** Adds `text` to every second of raw H.264 that has one slice a frame, and no B-frames. */
export function withCaptions(h264, text) {
  const all = codes(text);
  const start = '\0\0\x01';
  let frame = 0;
  return Buffer.concat(
    h264
      .toString('latin1')
      .split(start)
      .slice(1)
      .flatMap((bytes) => {
        const nal = Buffer.from(start + bytes, 'latin1');
        return [1, 5].includes(nal[3] & 0x1f) ? [unit(all[frame++ % all.length]), nal] : [nal];
      }),
  );
}

/** Streams until `stop()`, with `text` as the captions of every second. */
export function publishCaptioned(url, text) {
  const camera = new Child(
    'ffmpeg',
    [
      '-loglevel',
      'error',
      '-nostdin',
      '-re',
      '-f',
      'lavfi',
      '-i',
      `testsrc2=size=640x360:rate=${RATE}`,
      '-c:v',
      'libx264',
      '-preset',
      'ultrafast',
      '-tune',
      'zerolatency',
      '-x264-params',
      'slices=1:sliced-threads=0',
      '-g',
      String(RATE),
      '-pix_fmt',
      'yuv420p',
      '-f',
      'h264',
      '-',
    ],
    { stdio: ['ignore', 'pipe', 'ignore'] },
  );
  const encoder = new Child(
    'ffmpeg',
    [
      '-loglevel',
      'error',
      '-f',
      'h264',
      '-framerate',
      String(RATE),
      '-i',
      '-',
      '-re',
      '-f',
      'lavfi',
      '-i',
      'sine=sample_rate=48000',
      '-c:v',
      'copy',
      '-c:a',
      'aac',
      '-flush_packets',
      '1',
      '-f',
      'flv',
      url,
    ],
    { stdio: ['pipe', 'ignore', 'pipe'] },
  );
  const all = codes(text);
  let rest = Buffer.alloc(0);
  let frame = 0;
  encoder.stdin.on('error', () => {});
  camera.process.stdout.on('data', (data) => {
    rest = Buffer.concat([rest, data]);
    for (;;) {
      const next = rest.indexOf('000001', 4, 'hex'); // the begin of the unit after this one
      if (next < 0) break;
      const end = rest[next - 1] === 0 ? next - 1 : next;
      const nal = rest.subarray(0, end);
      const type = nal[nal.indexOf('000001', 0, 'hex') + 3] & 0x1f;
      if (type === 1 || type === 5) encoder.stdin.write(unit(all[frame++ % all.length]));
      encoder.stdin.write(nal);
      rest = rest.subarray(end);
    }
  });
  return {
    async stop() {
      camera.kill('SIGTERM');
      await camera.ended;
      encoder.kill('SIGTERM');
      encoder.stdin.end(); // FFmpeg 7 does not end while it waits for input
      await encoder.ended;
    },
  };
}
