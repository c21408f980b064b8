// The bytes of an entry of a ZIP file. The streams of zip.js make copies that nobody can release.
import type { FileEntry } from '@zip.js/zip.js/lib/zip-core-custom.js';
import { release, type Bytes } from './release';

/** No browser reads Deflate64, which Windows uses for files above 2 GiB. */
export const STORED = 0;
export const DEFLATE = 8;

const SLICE_BYTES = 1 << 20;
/** A browser inflates all that it gets at once, to at most 1,032 times its size. */
const INFLATED_AT_ONCE = 64 << 10;
const GZIP_HEADER = [0x1f, 0x8b, DEFLATE, 0, 0, 0, 0, 0, 0, 0];

const CRC_TABLE = Int32Array.from({ length: 256 }, (_, crc) => {
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  return crc;
});

function crc32(bytes: Bytes, before: number): number {
  let crc = ~before;
  for (let i = 0; i < bytes.length; i++) crc = (crc >>> 8) ^ CRC_TABLE[(crc ^ bytes[i]) & 0xff];
  return ~crc >>> 0;
}

/** Reads only on request. How far `Blob.stream()` reads ahead is up to the browser. */
export async function readSlice(blob: Blob, from: number, length: number): Promise<Bytes> {
  return new Uint8Array(await blob.slice(from, from + length).arrayBuffer());
}

async function* slicesOf(zip: Blob, entry: FileEntry): AsyncGenerator<Bytes> {
  // It finds the data and checks its bounds. The checksum decides whether the directory is right.
  const onlyBounds = { checkOverlappingEntryOnly: true, checkLocalDirectory: false };
  await entry.getData(new WritableStream(), onlyBounds);
  const start = entry.localDirectory!.dataOffset;
  for (let at = 0; at < entry.compressedSize; at += SLICE_BYTES) {
    yield readSlice(zip, start + at, Math.min(SLICE_BYTES, entry.compressedSize - at));
  }
}

async function* stored(zip: Blob, entry: FileEntry): AsyncGenerator<Bytes> {
  let crc = 0;
  for await (const slice of slicesOf(zip, entry)) {
    crc = crc32(slice, crc);
    yield slice;
  }
  if (crc !== entry.crc32) throw new Error('the checksum is wrong');
}

/** In this format, the browser compares the checksum. */
async function writeAsGzip(writer: WritableStreamDefaultWriter, zip: Blob, entry: FileEntry) {
  await writer.write(Uint8Array.from(GZIP_HEADER));
  for await (const slice of slicesOf(zip, entry)) {
    for (let at = 0; at < slice.length; at += INFLATED_AT_ONCE) {
      await writer.write(slice.subarray(at, at + INFLATED_AT_ONCE));
    }
    if (slice.length === SLICE_BYTES) release(slice); // a short write may still be queued
  }
  const trailer = new DataView(new ArrayBuffer(8));
  trailer.setUint32(0, entry.crc32!, true);
  trailer.setUint32(4, entry.uncompressedSize, true);
  await writer.write(new Uint8Array(trailer.buffer));
  await writer.close();
}

async function* inflated(zip: Blob, entry: FileEntry): AsyncGenerator<Bytes> {
  const { readable, writable } = new DecompressionStream('gzip');
  const reader = readable.getReader();
  const cancel = () => reader.cancel().catch(() => undefined);
  const written = writeAsGzip(writable.getWriter(), zip, entry);
  written.catch(cancel);
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
    await written;
  } finally {
    void cancel();
  }
}

/** Each chunk belongs to the caller. It throws at the end if the checksum is wrong. */
export function chunksOf(zip: Blob, entry: FileEntry): AsyncGenerator<Bytes> {
  const isDeflated = entry.compressionMethod === DEFLATE && entry.compressedSize > 0;
  return isDeflated ? inflated(zip, entry) : stored(zip, entry);
}
