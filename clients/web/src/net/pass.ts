// The log-in at other nodes. Its cookie counts only at the page's own address, so the page keeps a
// pass in memory for the others (docs/reference/api.md).
import { signal } from '@preact/signals';

export interface Pass {
  user: string;
  pass: string;
  /** The log-in was made at another node, and has no cookie yet. */
  replacesCookie: boolean;
  /** False for staff and operators, whose rights a relay could use, and for an unknown role. */
  suitsRelays: boolean;
}

export const pass = signal<Pass | undefined>(undefined);

/** The name is known at once, from a cookie beside the log-in. */
export function cookieUser(): string | undefined {
  return /(?:^|; )weir_user=([a-z0-9_]+)/.exec(document.cookie)?.[1];
}

/** The pass for a request to this origin; undefined where the cookie counts. */
export function passFor(origin: string): string | undefined {
  const held = pass.peek();
  return origin !== location.origin || held?.replacesCookie ? held?.pass : undefined;
}
