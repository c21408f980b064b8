// What only TV mode adds to the remote control: its look, text entry, and controls that fade.
import '../style/tv.css';
import { needsKeyboard, openEntry } from './entry';
import { isTv } from './mode';
import { MENU, PICTURE } from './targets';

const REST_MS = 5000;

/** Who has typed with a real keyboard sends the form with Enter. */
let typedIn: EventTarget | null = null;
let isPointing = false;
let restTimer: number | undefined;

/** The player's controls stay while one of them has the focus. */
function returnToPicture(): void {
  const at = document.activeElement;
  if (!at?.matches('.ctl *') || at.closest(MENU)) return;
  const player = at.closest<HTMLElement>(PICTURE);
  if (player?.querySelector('video')?.paused === false) player.focus({ preventScroll: true });
}

function onKey(e: KeyboardEvent): void {
  if (!isTv.peek()) return;
  clearTimeout(restTimer);
  restTimer = window.setTimeout(returnToPicture, REST_MS);
  if (e.key !== 'Enter' || e.isComposing || e.target === typedIn) return;
  if (!openEntry(e.target as Element)) return;
  e.preventDefault();
  e.stopPropagation();
}

/** Some TVs would open their keyboard whenever the focus passes a field. */
function onFocus({ target }: Event): void {
  const field = target as Element;
  typedIn = null;
  if (!isTv.peek() || !needsKeyboard(field) || isPointing) return;
  const { inputMode } = field;
  field.inputMode = 'none';
  field.addEventListener('blur', () => (field.inputMode = inputMode), { once: true });
}

addEventListener('pointerdown', () => (isPointing = true), true);
addEventListener('keydown', () => (isPointing = false), true);
addEventListener('keydown', onKey, true);
addEventListener('focusin', onFocus);
addEventListener('input', (e) => (typedIn = e.isTrusted ? e.target : null), true);
