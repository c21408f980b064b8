// Channels that have taken a new address. Everything but the address bar uses the channel's name.
import type { Channel } from '../net/api';
import { peekFirst } from './state';

const names = new Map<string, string>();

export function rememberAddress(channel: Channel): void {
  if (channel.address) names.set(channel.address, channel.name);
}

/** The name of the channel at /ADDRESS, as far as the page knows it. */
export function channelAt(address: string): string {
  const { channel } = peekFirst();
  if (channel) rememberAddress(channel);
  return names.get(address) ?? address;
}
