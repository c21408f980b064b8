// Finds out how the page is steered, and loads the code for a remote control if that is needed.
import { effect } from '@preact/signals';
import { detectTv, isTv } from './mode';
import { guess, hasSpatialNavigation, isPlainArrow, steering } from './steering';

const loadRemote = () => import('./remote');
const loadTv = () => Promise.all([loadRemote(), import('./sofa')]);

/** With spatial navigation, Chromium can focus anything that listens for clicks. */
function probeSpatialNavigation(): void {
  const before = document.activeElement as HTMLElement | null;
  const probe = document.body.appendChild(document.createElement('div'));
  probe.onclick = () => undefined;
  probe.focus({ preventScroll: true });
  if (document.activeElement === probe) {
    before?.focus({ preventScroll: true });
    hasSpatialNavigation.value = true;
  }
  probe.remove();
}

/** Other browsers show it by moving the focus after an arrow that the page has left alone. */
function noticeMove(from: Element): void {
  setTimeout(() => {
    const to = document.activeElement;
    const hasMoved = to !== from && to?.matches('a, button, input:not([type=radio]), .player');
    if (hasMoved && from.isConnected) hasSpatialNavigation.value = true;
  });
}

function watchKeys(): void {
  let isDesktop = false;
  const noteDesktop = () => {
    isDesktop = true;
    guess.value = 'none';
  };
  addEventListener('pointerdown', noteDesktop);
  addEventListener('wheel', noteDesktop, { passive: true });
  addEventListener('pointermove', (e) => (e.movementX || e.movementY) && noteDesktop());
  addEventListener('keydown', (e) => {
    const at = e.target as Element;
    const isLetter = /^[^\d]$/.test(e.key) && !at.matches('input, textarea');
    if (e.key === 'Tab' || isLetter) return noteDesktop();
    if (!isPlainArrow(e) || e.defaultPrevented || steering.peek() !== 'off') return;
    const isIdleAtHome = location.pathname === '/' && at.matches('body, main');
    if (isDesktop || !isIdleAtHome) return noticeMove(at);
    guess.value = /Left|Right/.test(e.key) ? 'confirmed' : 'guessed';
  });
}

/** Resolves when the page may be shown: on a TV, its text must not change size afterwards. */
export async function startSteering(): Promise<void> {
  detectTv();
  // In a frame, the probe would take the focus from the page around it.
  if (window.top === window) probeSpatialNavigation();
  else addEventListener('focus', () => setTimeout(probeSpatialNavigation), { once: true });
  watchKeys();
  effect(() => {
    if (isTv.value) void loadTv();
    else if (steering.value !== 'off') void loadRemote();
  });
  if (isTv.peek()) await loadTv();
}
