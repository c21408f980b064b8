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

/** The user's channels. Their chat stays at a node, because a pass can't give roles. */
export const ownChannels = signal<string[]>([]);

/** Counts how often another tab has replaced the log-in. Open chats then connect again. */
export const replacements = signal(0);

export const pass = signal<Pass | undefined>(undefined);

/** The name is known at once, from a cookie beside the log-in. */
export function cookieUser(): string | undefined {
  // A server on a sibling name can set only the second one.
  const ofHost = /(?:^|; )__Host-weir_user=([a-z0-9_]+)/.exec(document.cookie);
  return (ofHost ?? /(?:^|; )weir_user=([a-z0-9_]+)/.exec(document.cookie))?.[1];
}

/** After a log-out at another node, which can't delete the cookies of this address. */
export function forgetCookieUser(): void {
  document.cookie = '__Host-weir_user=; Path=/; Max-Age=0; Secure';
  document.cookie = 'weir_user=; Path=/; Max-Age=0';
}

/** The pass for a request to this origin; undefined where the cookie counts. */
export function passFor(origin: string): string | undefined {
  const held = pass.peek();
  return origin !== location.origin || held?.replacesCookie ? held?.pass : undefined;
}
