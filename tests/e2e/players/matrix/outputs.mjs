// Reads the pictures and the sound that desktop players write. A reader of pictures takes the bytes
// so far, and returns how many of them it has used.
import { listener, readFrame } from './marks.mjs';

const HEAD_BYTES = 128;
const headOf = (bytes) => bytes.toString('latin1', 0, HEAD_BYTES);

function seeGray(viewing, pixels, width, height) {
  viewing.see(
    readFrame(width, height, (x, y) => pixels[y * width + x]),
    height,
  );
}

/** VLC writes YUV4MPEG2 under another name. A new header may come before any frame. */
export function y4mReader(viewing) {
  let [width, height] = [0, 0];
  return (bytes) => {
    const header = /^I420 W(\d+) H(\d+).*\n/.exec(headOf(bytes));
    if (header) {
      [width, height] = header.slice(1).map(Number);
      return header[0].length;
    }
    const mark = 'FRAME\n';
    const size = mark.length + width * height * 1.5;
    if (!headOf(bytes).startsWith(mark) || bytes.length < size) return 0;
    seeGray(viewing, bytes.subarray(mark.length), width, height);
    return size;
  };
}

/** One binary PGM file after another. */
export function pgmReader(viewing) {
  return (bytes) => {
    const header = /^P5\n(\d+) (\d+)\n255\n/.exec(headOf(bytes));
    if (!header) return 0;
    const [width, height] = header.slice(1).map(Number);
    const size = header[0].length + width * height;
    if (bytes.length < size) return 0;
    seeGray(viewing, bytes.subarray(header[0].length), width, height);
    return size;
  };
}

/** mpv's pictures for a terminal have a coloured space for each pixel. `linesOf` is the video's. */
export function terminalReader(viewing, width, height, linesOf) {
  return (bytes) => {
    const lights = [];
    for (const match of bytes.toString('latin1').matchAll(/\[48;2;(\d+);\d+;\d+m /g)) {
      if (lights.push(Number(match[1])) < width * height) continue;
      viewing.see(
        readFrame(width, height, (x, y) => lights[y * width + x]),
        linesOf(),
      );
      return match.index + match[0].length;
    }
    return 0;
  };
}

/** Mono samples of 16 bits. */
export function soundReader(viewing) {
  const take = listener((tone) => viewing.hear(tone));
  return (bytes) => {
    let at = 0;
    for (; at + 2 <= bytes.length; at += 2) take(bytes.readInt16LE(at) / 32768);
    return at;
  };
}

/** Gives a stream's bytes to a reader. */
export function feed(stream, reader) {
  let rest = Buffer.alloc(0);
  stream.on('data', (chunk) => {
    rest = Buffer.concat([rest, chunk]);
    for (let used = reader(rest); used > 0; used = reader(rest)) rest = rest.subarray(used);
  });
}
