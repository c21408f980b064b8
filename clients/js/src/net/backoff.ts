// Pauses between attempts. A fault reaches all open pages at the same moment, so each pause is
// random, and grows while the fault lasts.

export interface Backoff {
  firstMs: number;
  maxMs: number;
  /** 2 by default. */
  factor?: number;
}

/** Between half of `ms` and all of it. */
export function jittered(ms: number): number {
  return ms * (0.5 + Math.random() / 2);
}

/** `pauses`: how many there were before this one. */
export function backoffMs({ firstMs, maxMs, factor = 2 }: Backoff, pauses: number): number {
  return jittered(Math.min(maxMs, firstMs * factor ** pauses));
}
