// Starts the player.js messages in a frame, and tells them what it shows.
import { useLayoutEffect } from 'preact/hooks';
import { isFramed } from './inbox';
import { isChannelLive, shown, type Shown } from './shown';

const RETRY_MS = 3000;

function loadReceiver(): void {
  import('./receiver').catch(() => setTimeout(loadReceiver, RETRY_MS));
}

/** Give undefined until the video is known: its audience decides who may get messages. */
export function useMessages(now: Shown | undefined): void {
  useLayoutEffect(() => {
    if (!now || !isFramed) return undefined;
    shown.value = { ...now, channel: now.channel.toLowerCase() };
    const own = shown.peek();
    loadReceiver();
    return () => {
      if (shown.peek() === own) shown.value = undefined;
    };
  }, [JSON.stringify(now)]);
}

export function useLiveMessages(isLive: boolean | undefined): void {
  useLayoutEffect(() => void (isChannelLive.value = isLive), [isLive]);
}
