// What both browser sources do: a transparent page, and a source of events that comes back.
import { useLayoutEffect, useState } from 'preact/hooks';
import { adoptTicket, ticketAtHand } from '../net/access';
import { tickets } from '../net/tickets';
import { keySource, roomSource, type Needs, type Source } from './feed';
import './overlay.css';

const AGAIN_MS = 5000;

/** `start` returns what stops it. Without a key, it starts again until the room admits the page. */
export function useOverlay(
  channel: string,
  key: string | null,
  needs: Needs,
  start: (source: Source) => () => void,
): void {
  const hasTicket = tickets.value.has(channel);
  const [turn, again] = useState(0);
  useLayoutEffect(() => {
    const { classList } = document.documentElement;
    classList.add('see-through'); // the browser of OBS may not know :has
    const ticket = ticketAtHand(channel);
    if (ticket !== undefined && !hasTicket) void adoptTicket(channel, ticket);
    // The room may open again, as after a private test.
    let timer: number | undefined;
    const refused = () => {
      timer ??= window.setTimeout(() => again(turn + 1), AGAIN_MS);
    };
    const stop = start(key ? keySource(channel, needs, key) : roomSource(channel, needs, refused));
    return () => {
      classList.remove('see-through');
      clearTimeout(timer);
      stop();
    };
  }, [channel, hasTicket, turn]);
}
