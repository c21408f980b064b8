// Reads a file piece by piece. An entry of a ZIP file can't seek, and has its checksum at the end.
import { LIMITS } from '../limits';
import type { Fault, SourceFile } from '../types';
import { extensionOf } from './names';
import { release, type Bytes } from './release';

export class ReadError extends Error {
  constructor(
    readonly code: Fault,
    path: string,
  ) {
    super(`${path}: ${code}`);
  }
}

export interface Pieces {
  size: number;
  name: string;
  /**
   * One call at a time. A position before the last piece reads an entry again from its start.
   * The last byte is returned only if the whole entry is intact, so a damaged one never completes
   * an upload.
   */
  read(from: number, to: number): Promise<Blob>;
  /** It also ends a running read. */
  close(): void;
  /** Why the last read has failed. */
  error?: ReadError;
}

/** Browsers report a file that was moved or changed with a DOMException. */
export function faultOf(error: unknown): Fault {
  if (error instanceof ReadError) return error.code;
  const name = (error as Error | undefined)?.name ?? '';
  return /^(NotReadable|NotFound|Security|Abort)Error$/.test(name) ? 'unreadable' : 'damaged';
}

/** The bytes from `start` to `end` of a stream. It releases those that it has passed. */
class StreamWindow {
  start = 0;
  private end = 0;
  private chunks: Bytes[] = [];
  private isClosed = false;

  constructor(
    private readonly stream: AsyncGenerator<Bytes>,
    private readonly size: number,
  ) {}

  async moveTo(from: number, to: number): Promise<Blob> {
    this.dropBefore(from);
    while (this.end < to || to === this.size) {
      const { done, value } = await this.stream.next();
      if (this.isClosed) throw new Error('the entry was closed');
      if (done) break;
      this.chunks.push(value);
      this.end += value.length;
      if (this.end > this.size) throw new Error('the entry is longer than it says');
      this.dropBefore(from);
    }
    if (this.end < to) throw new Error('the entry is shorter than it says');
    let at = this.start;
    const parts = this.chunks.map((chunk) => {
      const part = chunk.subarray(Math.max(from - at, 0), Math.max(to - at, 0));
      at += chunk.length;
      return part;
    });
    return new Blob(parts);
  }

  close(): void {
    this.isClosed = true;
    this.dropBefore(this.end);
    this.stream.return(undefined).catch(() => undefined);
  }

  private dropBefore(position: number): void {
    while (this.chunks.length > 0 && this.start + this.chunks[0].length <= position) {
      this.start += this.chunks[0].length;
      release(this.chunks.shift()!);
    }
  }
}

class FilePieces implements Pieces {
  readonly size: number;
  readonly name: string;
  error?: ReadError;
  private window?: StreamWindow;
  private isClosed = false;

  constructor(private readonly file: SourceFile) {
    this.size = file.size;
    this.name = file.name;
  }

  async read(from: number, to: number): Promise<Blob> {
    try {
      return await this.piece(from, Math.min(to, this.size));
    } catch (error) {
      this.forget();
      this.error = new ReadError(this.isClosed ? 'unreadable' : faultOf(error), this.file.path);
      throw this.error;
    }
  }

  close(): void {
    this.isClosed = true;
    this.forget();
  }

  private async piece(from: number, to: number): Promise<Blob> {
    const { content, fault, path } = this.file;
    if (fault) throw new ReadError(fault, path);
    if (this.isClosed) throw new ReadError('unreadable', path);
    if (typeof content !== 'function') {
      await content.slice(from, from + 1).arrayBuffer(); // a slice alone hides a missing file
      return content.slice(from, to);
    }
    if (this.window && from < this.window.start) this.forget();
    this.window ??= new StreamWindow(content(), this.size);
    return this.window.moveTo(from, to);
  }

  private forget(): void {
    this.window?.close();
    this.window = undefined;
  }
}

export function openPieces(file: SourceFile): Pieces {
  return new FilePieces(file);
}

const TYPES = new Map([
  ['jpg', 'image/jpeg'],
  ['jpeg', 'image/jpeg'],
  ['png', 'image/png'],
  ['webp', 'image/webp'],
]);

export async function readWhole(file: SourceFile, maxBytes = LIMITS.sideFileBytes): Promise<Blob> {
  if (file.size > maxBytes) throw new ReadError(file.fault ?? 'too_large', file.path);
  const pieces = openPieces(file);
  try {
    const blob = await pieces.read(0, file.size);
    return blob.slice(0, blob.size, TYPES.get(extensionOf(file.name)));
  } finally {
    pieces.close();
  }
}
