// The payment provider sends buyers back to the channel with ?thanks.
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { go, placeOf } from '../app/router';
import { toast } from '../app/toast';
import { keepWish, readWish, takeWish } from '../app/wish';
import { t } from '../text';

const AWAITED_MS = 60_000;

/** The user has paid for a subscription there. The provider's webhook may arrive later. */
export const awaitedChannel = signal('');

export function awaitPayment(channel: string): void {
  awaitedChannel.value = channel;
  setTimeout(() => (awaitedChannel.value = ''), AWAITED_MS);
}

if (readWish('paid') !== '') awaitPayment(readWish('paid')); // after a reload

/** The provider knows only the video's path, and this browser the whole URL. */
function pageOfBuyer(channel: string): string {
  const page = takeWish('checkout');
  const isOfChannel = page !== '' && placeOf(location.origin + page).name === channel;
  return isOfChannel ? page : location.pathname;
}

export function useThanks(query: URLSearchParams): void {
  useEffect(() => {
    if (!query.has('thanks') || !location.search.includes('thanks')) return;
    const { name } = placeOf(location.href);
    if (takeWish('gift') !== name) {
      awaitPayment(name);
      if (readWish('checkout') !== '') keepWish('paid', name); // any link can have ?thanks
    }
    toast(t.thanks);
    go(pageOfBuyer(name), 'replace');
  }, []);
}
