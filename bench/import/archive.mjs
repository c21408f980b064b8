// A large ZIP file of Takeout. `zip` would compress for minutes, so one block of noise is repeated.
import { randomBytes } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { createRequire } from 'node:module';
import { Writable } from 'node:stream';
import { constants, crc32, deflateRawSync } from 'node:zlib';
import { media, sampleVideos, takeoutFiles } from '../../tests/e2e/import/exports.mjs';
import { top } from '../../tests/e2e/lib/cluster.mjs';
import { sum } from '../lib/run.mjs';

const { ZipWriter } = createRequire(`${top}/clients/web/`)('@zip.js/zip.js');

const MIB = 2 ** 20;
const VIDEO_MIB = 1024;
const DEFLATE = 8;

/** Such blocks can follow each other in any order. */
const blockOf = (bytes) => deflateRawSync(bytes, { finishFlush: constants.Z_FULL_FLUSH });

/** A short film with a large box of filling, which shrinks as little as video does. */
function deflatedVideo() {
  const box = Buffer.from('....free');
  box.writeUInt32BE(box.length + VIDEO_MIB * MIB);
  const film = media('mp4', '-i testsrc=s=160x90:r=5 -t 2 -pix_fmt yuv420p');
  const [head, noise] = [Buffer.concat([film, box]), randomBytes(MIB)];
  const parts = [head, ...Array(VIDEO_MIB).fill(noise)];
  return {
    blocks: [blockOf(head), ...Array(VIDEO_MIB).fill(blockOf(noise)), deflateRawSync('')],
    uncompressedSize: sum(parts, (part) => part.length),
    crc32: parts.reduce((crc, part) => crc32(part, crc), 0),
  };
}

/** Each video has 1 GiB. */
export async function writeArchive(path, count) {
  const { blocks, ...facts } = deflatedVideo();
  const zip = new ZipWriter(Writable.toWeb(createWriteStream(path)), { useWebWorkers: false });
  for (const [i, [name, content]] of takeoutFiles({ videos: sampleVideos(count) }).entries()) {
    const asIs = { passThrough: true, compressionMethod: DEFLATE, ...facts };
    if (i < count) await zip.add(name, ReadableStream.from(blocks), asIs);
    else await zip.add(name, new Blob([content]).stream());
  }
  await zip.close();
}
