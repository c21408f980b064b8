// The bytes of an upload.

/** A file that takes time to read, such as an entry of an archive. */
export interface ByteSource {
  size: number;
  name?: string;
  /** The ranges ascend, except after a fault. The first one of a continued upload starts late. */
  read(from: number, to: number): Promise<Blob>;
}

export type UploadFile = Blob | ByteSource;

/** undefined: it can't be read, or has become shorter. */
export async function readPiece(
  file: UploadFile,
  from: number,
  bytesMax: number,
): Promise<Blob | undefined> {
  const to = Math.min(from + bytesMax, file.size);
  try {
    const piece = 'slice' in file ? file.slice(from, to) : await file.read(from, to);
    return piece.size === to - from ? piece : undefined;
  } catch {
    return undefined;
  }
}

/** A Blob is read while it is sent, so a changed or removed file fails like a broken line. */
export async function isReadable(file: UploadFile): Promise<boolean> {
  try {
    if ('slice' in file) await file.slice(0, 1).arrayBuffer();
    return true;
  } catch {
    return false;
  }
}
