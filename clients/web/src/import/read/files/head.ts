// Cameras give the files of each card the same names and sizes, so their contents tell them apart.
import type { SourceFile } from '../types';
import { openPieces } from './pieces';

const HEAD_BYTES = 64 << 10;

/** FNV-1a with 32 bits. It is part of stored sources, so the result must never change. */
export async function readHeadHash(file: SourceFile): Promise<number | undefined> {
  const pieces = openPieces(file);
  try {
    const bytes = new Uint8Array(await (await pieces.read(0, HEAD_BYTES)).arrayBuffer());
    return bytes.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5) >>> 0;
  } catch {
    return undefined; // its upload reports the fault
  } finally {
    pieces.close();
  }
}
