// A video's duration from its header. A browser's player can't read an entry of a ZIP file.
import type { SourceFile } from '../types';
import { openPieces, type Pieces } from './pieces';

const HEAD_BYTES = 64 << 10;
const BOXES_MAX = 100;

async function viewOf(pieces: Pieces, from: number, length: number): Promise<DataView> {
  return new DataView(await (await pieces.read(from, from + length)).arrayBuffer());
}

function wordAt(view: DataView, at: number): string {
  return String.fromCharCode(...new Uint8Array(view.buffer, at, 4));
}

/** MP4 and MOV: the box `mvhd` in `moov`, which may follow all frames. */
async function ofBoxes(pieces: Pieces, reach: number): Promise<number | undefined> {
  let at = 0;
  for (let boxes = 0; boxes < BOXES_MAX && at < Math.min(pieces.size, reach); boxes++) {
    const box = await viewOf(pieces, at, 40);
    const type = wordAt(box, 4);
    if (type === 'mvhd') {
      if (box.getUint8(8) === 1) return (Number(box.getBigUint64(32)) / box.getUint32(28)) * 1000;
      return (box.getUint32(24) / box.getUint32(20)) * 1000;
    }
    const isLarge = box.getUint32(0) === 1;
    const size = isLarge ? Number(box.getBigUint64(8)) : box.getUint32(0);
    if (size < 8 || !/^[ -~]{4}$/.test(type)) return undefined;
    const headerSize = isLarge ? 16 : 8;
    at += type === 'moov' ? headerSize : size;
  }
  return undefined;
}

const EBML = { header: 0x1a45dfa3, segment: 0x18538067, info: 0x1549a966 };
const EBML_SCALE = 0x2ad7b1;
const EBML_DURATION = 0x4489;

function unsignedAt(view: DataView, at: number, length: number, firstMask = 0xff): number {
  let value = view.getUint8(at) & firstMask;
  for (let i = 1; i < length; i++) value = value * 256 + view.getUint8(at + i);
  return value;
}

/** MKV and WebM: the elements in `Info`. Leading zero bits tell the length of an id or a size. */
function ofElements(head: DataView): number | undefined {
  const lengthAt = (at: number) => Math.clz32(head.getUint8(at)) - 23;
  let nanoseconds = 1e6;
  let ticks: number | undefined;
  let end = head.byteLength;
  for (let at = 0; at < end;) {
    const id = unsignedAt(head, at, lengthAt(at));
    at += lengthAt(at);
    const size = unsignedAt(head, at, lengthAt(at), 0xff >> lengthAt(at));
    at += lengthAt(at);
    if (id === EBML_SCALE) nanoseconds = unsignedAt(head, at, size);
    if (id === EBML_DURATION) ticks = size === 4 ? head.getFloat32(at) : head.getFloat64(at);
    if (id === EBML.info) end = at + size;
    if (id !== EBML.segment && id !== EBML.info) at += size;
  }
  return ticks === undefined ? undefined : (ticks * nanoseconds) / 1e6;
}

/** AVI: the first stream's header. The main header counts only the first GiB. */
function ofAvi(head: DataView): number | undefined {
  if (wordAt(head, 100) !== 'strh') return undefined;
  const [scale, rate, length] = [128, 132, 140].map((at) => head.getUint32(at, true));
  return ((length * scale) / rate) * 1000;
}

const ASF = { header: 0x3026b275, fileProperties: 0xa1dcab8c };

/** WMV: the time of playing in 100 ns, which includes some milliseconds of buffering. */
function ofAsf(head: DataView): number | undefined {
  const numberAt = (at: number) => Number(head.getBigUint64(at, true));
  for (let at = 30; at < head.byteLength; at += Math.max(numberAt(at + 16), 24)) {
    if (head.getUint32(at) === ASF.fileProperties) {
      return numberAt(at + 64) / 10_000 - numberAt(at + 80);
    }
  }
  return undefined;
}

async function ofContainer(pieces: Pieces, reach: number): Promise<number | undefined> {
  const head = await viewOf(pieces, 0, HEAD_BYTES);
  if (head.getUint32(0) === EBML.header) return ofElements(head);
  if (head.getUint32(0) === ASF.header) return ofAsf(head);
  if (wordAt(head, 0) === 'RIFF') return ofAvi(head);
  return ofBoxes(pieces, reach);
}

/** undefined: another container, a damaged file, or no duration before the position `reach`. */
export async function readDuration(
  file: SourceFile,
  reach: number,
  signal?: AbortSignal,
): Promise<number | undefined> {
  const pieces = openPieces(file);
  const close = () => pieces.close();
  signal?.addEventListener('abort', close);
  const ms = await ofContainer(pieces, reach).catch(() => undefined);
  signal?.removeEventListener('abort', close);
  close();
  return ms !== undefined && ms > 0 && Number.isFinite(ms) ? Math.round(ms) : undefined;
}
