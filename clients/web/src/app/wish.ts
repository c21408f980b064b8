// What a visitor wanted before logging in. It is not in the address, where a link could set it.
import { recall, remember } from './store';

/** Each kind, and for how many minutes it is kept. */
const MINUTES = {
  /** The page to return to from an OpenID provider. */
  page: 15,
  follow: 15,
  remind: 15,
  invitation: 15,
  /** What a visitor has chosen to buy. */
  purchase: 60,
  /** Where that was, for the links in mails. */
  video: 24 * 60,
  /** The page to return to from the payment provider. */
  checkout: 24 * 60,
  /** The channel, if that payment is a gift or a tip. */
  gift: 24 * 60,
  /** The channel of a subscription that is paid, until the site knows it. */
  paid: 24 * 60,
};
type Kind = keyof typeof MINUTES;

export function keepWish(kind: Kind, value: string): void {
  remember(`wish.${kind}`, `${Date.now()} ${value}`);
}

/** '' if there is none. */
export function readWish(kind: Kind): string {
  const [, time, value = ''] = /^(\d+) (.*)$/.exec(recall(`wish.${kind}`) ?? '') ?? [];
  return Date.now() - Number(time) < MINUTES[kind] * 60_000 ? value : '';
}

/** Returns it once. */
export function takeWish(kind: Kind): string {
  const value = readWish(kind);
  remember(`wish.${kind}`, null);
  return value;
}
