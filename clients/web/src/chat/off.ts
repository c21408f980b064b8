// Whether the owner has turned a channel's chat off.
import { useEffect } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { channel, type Channel } from '../net/api';
import { followShown } from '../net/site_server';

const REFRESH_MS = 30_000;

export function isChatOff(known: Channel | null | undefined): boolean {
  return known?.settings?.chat_off === true;
}

/** For a screen that has loaded its channel only once. Without `known`, it asks nothing. */
export function useChatOff(known: Channel | null | undefined): boolean {
  const name = known?.name;
  useEffect(() => (name ? followShown(name) : undefined), [name]); // so that a relay answers
  const refreshed = useLoaded(
    async (isRefresh) => (name && isRefresh ? channel(name, true) : undefined),
    name ?? '',
    name ? REFRESH_MS : 0,
  ).value;
  return isChatOff(refreshed ?? known);
}
