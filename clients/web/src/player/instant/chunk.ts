// A message of instant mode: one picture with its sound. docs/reference/instant.md has the layout.

const VERSION = 1;
const CHUNK = 24;
const HEAD = 40;
const HZ = 90_000;
const SEQUENCE_AT = 20; // in the fragment's mfhd box
const utf8 = new TextDecoder();

export interface Chunk {
  isKey: boolean;
  /** Decoding time, and how much later the picture is shown, in seconds. */
  time: number;
  reorder: number;
  /** The wall clock at time 0, in ms. */
  epoch: number;
  /** These two come with key frames. */
  codecs: string;
  init: Uint8Array;
  caption: string;
  fragment: Uint8Array;
}

export function parseChunk(message: ArrayBuffer): Chunk | undefined {
  const view = new DataView(message);
  if (view.byteLength < HEAD || view.getUint8(8) !== VERSION || view.getUint8(9) !== CHUNK)
    return undefined;
  const bytes = new Uint8Array(message);
  let at = HEAD;
  const next = (lengthAt: number) => bytes.subarray(at, (at += view.getUint16(lengthAt, true)));
  return {
    isKey: view.getUint8(13) !== 0,
    time: Number(view.getBigInt64(20, true)) / HZ,
    reorder: view.getInt32(28, true) / HZ,
    epoch: Number(view.getBigInt64(32, true)),
    codecs: utf8.decode(next(14)),
    init: next(16),
    caption: utf8.decode(next(18)),
    fragment: bytes.subarray(at),
  };
}

export function isFirstOfWorker({ fragment }: Chunk): boolean {
  return new DataView(fragment.buffer, fragment.byteOffset).getUint32(SEQUENCE_AT) === 1;
}
