// What a visitor wanted before logging in. It is not in the address, where a link could set it.
import { recall, remember } from './store';

const LIFETIME_MS = 15 * 60_000;

/** The page to return to from a provider, a channel to follow, a reminder, or an invitation. */
type Kind = 'page' | 'follow' | 'remind' | 'invitation';

export function keepWish(kind: Kind, value: string): void {
  remember(`wish.${kind}`, `${Date.now()} ${value}`);
}

/** '' if there is none. */
export function readWish(kind: Kind): string {
  const [, time, value = ''] = /^(\d+) (.*)$/.exec(recall(`wish.${kind}`) ?? '') ?? [];
  return Date.now() - Number(time) < LIFETIME_MS ? value : '';
}

/** Returns it once. */
export function takeWish(kind: Kind): string {
  const value = readWish(kind);
  remember(`wish.${kind}`, null);
  return value;
}
