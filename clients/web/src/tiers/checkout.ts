// Sends a buyer to the provider's page.
import { useRef } from 'preact/hooks';
import { placeOf } from '../app/router';
import { keepWish } from '../app/wish';
import { askUnchecked } from '../net/api';

export type What = 'me' | 'gift' | 'tip';

const KEY_BYTES = 16;

/** Not crypto.randomUUID: browsers have it on https pages only. */
function randomKey(): string {
  const bytes = [...crypto.getRandomValues(new Uint8Array(KEY_BYTES))];
  return bytes.map((b) => b.toString(16).padStart(2, '0')).join('');
}

/** The video or clip that the buyer looks at. undefined: the channel's page. */
function pageToReturnTo(): string | undefined {
  const { screen, id } = placeOf(location.href);
  return { broadcast: `vod/${id}`, clip: `clip/${id}` }[screen];
}

/** The same order again buys once. */
export function useCheckout(channel: string) {
  const last = useRef({ content: '', key: '' });
  return async (what: What, order: object) => {
    const content = JSON.stringify(order);
    if (last.current.content !== content) last.current = { content, key: randomKey() };
    const path = `/api/channels/${channel}/${what === 'tip' ? 'tip' : 'subscribe'}`;
    const body = { ...order, page: pageToReturnTo(), key: last.current.key };
    const answer = await askUnchecked<{ location: string }>('POST', path, body);
    if (!answer.ok) return answer;
    keepWish('checkout', location.pathname + location.search);
    keepWish('gift', what === 'me' ? '' : channel);
    location.assign(answer.value.location);
    return answer;
  };
}
