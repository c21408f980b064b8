// The public state of a channel, which an open page keeps current.
import { useEffect } from 'preact/hooks';
import { followShown } from '../net/site_server';
import { useLoaded, type Loaded } from './hooks';

/**
 * As useLoaded. The page is steered to the channel's relay meanwhile, also without video or chat.
 * `load` passes its argument to the API, so that the relay answers the refreshes.
 */
export function useChannelState<T>(
  channel: string,
  load: (isRefresh: boolean) => Promise<T>,
  everyMs: number,
  first?: T,
): Loaded<T> {
  useEffect(() => followShown(channel), [channel]);
  return useLoaded(load, channel, everyMs, first);
}
