// Back returns to the scroll position. The browser's own attempt comes before the screen is there.
import { keep, recall } from './visit';

/** The parts of a screen may arrive, and move the rest, for this long. */
const SETTLE_MS = 5000;
const USER_EVENTS = ['wheel', 'pointerdown', 'keydown'];

let frame = 0;
const stopRestoring = () => cancelAnimationFrame(frame);

export function takeOverScrolling(): void {
  history.scrollRestoration = 'manual';
  addEventListener('pageshow', () => (history.scrollRestoration = 'manual'));
  addEventListener('pagehide', () => (history.scrollRestoration = 'auto'));
  for (const name of USER_EVENTS)
    addEventListener(name, stopRestoring, { passive: true, capture: true });
}

export function keepScroll(): void {
  stopRestoring();
  keep('scroll', scrollY);
}

/** false: the user has not returned to this screen. */
export function restoreScroll(): boolean {
  const top = recall<number>('scroll');
  if (top === undefined) return false;
  keep('scroll', undefined);
  const end = performance.now() + SETTLE_MS;
  let lastHeight = 0;
  const restore = (now: number) => {
    const height = document.documentElement.scrollHeight;
    if (height !== lastHeight) scrollTo(0, top);
    lastHeight = height;
    if (now < end) frame = requestAnimationFrame(restore);
  };
  frame = requestAnimationFrame(restore);
  return true;
}
