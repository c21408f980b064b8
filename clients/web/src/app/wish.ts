// What a visitor wanted before logging in. It is not in the address, where a link could set it.
import { recall, remember } from './store';

const LIFETIME_MS = 15 * 60_000;

/** The page to return to from a log-in provider, a channel to follow, or an event's reminder. */
type Kind = 'page' | 'follow' | 'remind';

export function keepWish(kind: Kind, value: string): void {
  remember(`wish.${kind}`, `${Date.now()} ${value}`);
}

/** Returns it once; '' if there is none. */
export function takeWish(kind: Kind): string {
  const [, time, value = ''] = /^(\d+) (.*)$/.exec(recall(`wish.${kind}`) ?? '') ?? [];
  remember(`wish.${kind}`, null);
  return Date.now() - Number(time) < LIFETIME_MS ? value : '';
}
