const BYTES = 16;

/** A name for one request that no other request has, also after the program has restarted. */
export function newNonce(): string {
  // Node 18 has no global `crypto`. A nonce must be unique, but it is no secret.
  const bytes =
    globalThis.crypto?.getRandomValues(new Uint8Array(BYTES)) ??
    Uint8Array.from({ length: BYTES }, () => Math.random() * 256);
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
