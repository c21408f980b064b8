// Keeps the address bar at the address that a channel uses.
import { useEffect } from 'preact/hooks';
import * as api from '../net/api';
import { channelAt, rememberAddress } from './addresses';
import { go, placeOf } from './router';

const nameInPath = () => /^\/(\w+)/.exec(location.pathname)?.[1]?.toLowerCase() ?? '';

function replaceName(name: string): void {
  const path = location.pathname.replace(/^\/[^/]+/, `/${name}`);
  go(`${path}${location.search}${location.hash}`, 'replace');
}

/** null: no such channel. undefined: `name` is an address, and the page goes on to its channel. */
export async function loadChannel(
  name: string,
  isRefresh: boolean,
): Promise<api.Channel | null | undefined> {
  const channel = await api.channel(name, isRefresh);
  if (channel) return channel;
  const holder = await api.json<{ channel: string }>(`/api/addresses/${name}`);
  if (!holder) return null;
  if (nameInPath() === name) replaceName(holder.channel);
  return undefined;
}

export function useAddress(channel: api.Channel | undefined): void {
  const shown = nameInPath();
  const address = channel?.address ?? channel?.name;
  useEffect(() => {
    if (!channel || !address) return;
    rememberAddress(channel);
    const isStillHere =
      placeOf(location.href).screen === 'channel' && channelAt(nameInPath()) === channel.name;
    if (isStillHere && nameInPath() !== address) replaceName(address);
  }, [address, shown]);
}
