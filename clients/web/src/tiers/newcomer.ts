// A visitor needs an account in order to buy. The purchase goes on afterwards.
import { useEffect } from 'preact/hooks';
import { go } from '../app/router';
import { me } from '../app/session';
import { keepWish, readWish, takeWish } from '../app/wish';
import { site } from '../net/api';

/** The part of the page that has made the offer. */
type Source = 'paywall' | 'page' | 'chat';

const prefixOf = (source: Source) => `${source} ${location.pathname} `;

export async function signUpToBuy(source: Source, choice: string): Promise<void> {
  const to = location.pathname + location.search;
  keepWish('purchase', prefixOf(source) + choice);
  keepWish('video', to);
  const known = await site().catch(() => undefined);
  const screen = known?.signup === 'open' ? 'signup' : 'login';
  go(`/-/${screen}?${new URLSearchParams({ to })}`);
}

/** Calls `resume` once, on the same page. A visitor who returns without a log-in has given up. */
export function useResumed(source: Source, resume: (choice: string) => void): void {
  const user = me.value && me.value.user;
  useEffect(() => {
    const prefix = prefixOf(source);
    if (user === undefined || !readWish('purchase').startsWith(prefix)) return;
    const choice = takeWish('purchase').slice(prefix.length);
    if (user !== null) resume(choice);
  }, [user]);
}
