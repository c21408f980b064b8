// Lists a ZIP file, and reads nothing but its directory.
// This entry point of zip.js has no inflater, which would exceed the screen's size.
import { Reader, ZipReader, type FileEntry } from '@zip.js/zip.js/lib/zip-core-custom.js';
import { LIMITS } from '../limits';
import type { Fault, ProblemCode, SourceFile } from '../types';
import { chunksOf, DEFLATE, readSlice, STORED } from './entry';
import { cleanPath, nameOf } from './names';
import { faultOf } from './pieces';
import { japanese } from './text';

class SliceReader extends Reader<Blob> {
  constructor(private readonly blob: Blob) {
    super(blob);
    this.size = blob.size;
  }

  readUint8Array(offset: number, length: number): Promise<Uint8Array<ArrayBuffer>> {
    return readSlice(this.blob, offset, length);
  }
}

function faultOfEntry(entry: FileEntry): Fault | undefined {
  if (entry.encrypted) return 'encrypted';
  if (![STORED, DEFLATE].includes(entry.compressionMethod)) return 'compression';
  const most = Math.max(entry.compressedSize * LIMITS.expansion, LIMITS.freeEntryBytes);
  return entry.uncompressedSize > most ? 'expands' : undefined;
}

function fileOf(entry: FileEntry, zip: File): SourceFile {
  const path = cleanPath(entry.filename);
  return {
    // Without the archive's name, so that a part that was downloaded twice counts once.
    id: `${path}:${entry.uncompressedSize}:${entry.crc32}`,
    path,
    name: nameOf(path),
    archive: zip.name,
    size: entry.uncompressedSize,
    fault: faultOfEntry(entry),
    content: () => chunksOf(zip, entry),
  };
}

async function whyUnlisted(zip: Blob, error: unknown): Promise<ProblemCode> {
  const start = await zip
    .slice(0, 2)
    .text()
    .catch(() => undefined);
  if (start === undefined) return 'unreadable';
  const message = String((error as Error | undefined)?.message);
  if (/split zip/i.test(message) || start.startsWith('\x1f')) return 'not_zip';
  return /encrypted/i.test(message) ? 'encrypted' : faultOf(error);
}

/** `room` is the number of entries that it may have. */
export async function listZip(zip: File, room: number): Promise<SourceFile[] | ProblemCode> {
  const reader = new ZipReader(new SliceReader(zip), {
    // No entry is written to a disk, so no name is dangerous.
    filenameValidation: 'tolerant',
    decodeText: (bytes, encoding) => (/^utf-?8$/i.test(encoding) ? undefined : japanese(bytes)),
  });
  const mostBytes = Math.max(zip.size * LIMITS.expansion, LIMITS.freeArchiveBytes);
  // Safari has it since 16.4.
  const canInflate = typeof DecompressionStream === 'function';
  const files: SourceFile[] = [];
  let entries = 0;
  let bytes = 0;
  try {
    for await (const entry of reader.getEntriesGenerator()) {
      entries++;
      bytes += entry.uncompressedSize;
      if (entries > room) return 'too_many_files';
      if (bytes > mostBytes) return 'expands';
      if (entry.compressionMethod === DEFLATE && !canInflate) return 'old_browser';
      if (!entry.directory) files.push(fileOf(entry, zip));
    }
  } catch (error) {
    return whyUnlisted(zip, error);
  }
  return files;
}
