// Browsers collect garbage too late for the gigabytes that pass through an import.

export type Bytes = Uint8Array<ArrayBuffer>;

const BALLAST_EVERY_BYTES = 8 << 20;
/** Such growth of arrays starts a collection in both Chromium and Firefox. */
const BALLAST_BYTES = 64 << 20;

let sinceBallast = 0;

/**
 * Only a collection frees a Blob, and Chromium's own reference to an array that it has made.
 * The ballast is never written, so it takes addresses but no memory.
 */
function provokeCollection(): void {
  try {
    new ArrayBuffer(BALLAST_BYTES);
  } catch {
    // The browser has collected before it gave up.
  }
}

/** Every view of the bytes becomes empty, unless they share their buffer with others. */
export function release(bytes: Bytes): void {
  sinceBallast += bytes.length;
  const buffer: ArrayBuffer & { transfer?(length: number): ArrayBuffer } = bytes.buffer;
  if (bytes.length > 0 && bytes.length === buffer.byteLength) buffer.transfer?.(0);
  if (sinceBallast < BALLAST_EVERY_BYTES) return;
  sinceBallast = 0;
  provokeCollection();
}
