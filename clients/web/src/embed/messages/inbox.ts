// Keeps the messages of a frame's parent until the receiver has been loaded. A page may send them
// as soon as the frame's `load` event fires, so the main script imports this file.
const KEPT_MAX = 100;

const kept: MessageEvent[] = [];
let receive = (event: MessageEvent): void => {
  if (kept.length < KEPT_MAX) kept.push(event);
};

export const isFramed = window.parent !== window;
/** The page's library finds its frame by this URL. */
export const firstUrl = location.href;

export function openInbox(receiver: (event: MessageEvent) => void): void {
  receive = receiver;
  for (const event of kept.splice(0)) receiver(event);
}

if (isFramed) {
  addEventListener('message', (event) => {
    if (event.source === window.parent) receive(event);
  });
}
