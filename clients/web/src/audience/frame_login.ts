// A frame on another site gets no cookie. So a pop-up window logs in, and hands it a ticket.
// The ticket only lets its bearer watch this channel, and the embedding page never receives it.
import { placeOf } from '../app/router';
import { keepTicket } from '../net/access';
import { forgetRefusals } from '../net/tickets';
import { pastOf } from './past';

interface Handed {
  channel: string;
  /** Without one, the video needs none any more. */
  ticket?: string;
}

let popUp: Window | null = null;

async function receive({ origin, source, data }: MessageEvent<Handed>): Promise<void> {
  if (origin !== location.origin || popUp === null || source !== popUp) return;
  popUp.close();
  if (data.ticket !== undefined) await keepTicket(data.channel, data.ticket);
  forgetRefusals();
}

const listener = (e: MessageEvent<Handed>) => void receive(e);

/** In the frame, for a click on a link. If pop-ups are blocked, the link opens as usual. */
export function logInForFrame(click: Event): void {
  const place = placeOf(location.href);
  const { broadcast = '', clip } = pastOf(place);
  const path = `/-/admit-player/${place.name}/${clip ? `clip-${clip}` : broadcast}`;
  popUp = window.open(path, '_blank', 'popup,width=480,height=720');
  if (popUp === null) return;
  click.preventDefault();
  window.addEventListener('message', listener);
}

/** In the pop-up. Any site can open that, so only a page of this origin gets the message. */
export function handToFrame(handed: Handed): void {
  (window.opener as Window | null)?.postMessage(handed, location.origin);
}
