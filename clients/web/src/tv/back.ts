// The Back key closes a menu or dialog, then leaves full screen, then goes to the screen before.
import { go } from '../app/router';
import { hasEarlierVisit } from '../app/visit';
import { openDialog } from './targets';

/** The events that `closeWithEscape` has made. */
export const escapes = new WeakSet<Event>();

/** Whatever Escape closes, such as a menu or a list of suggestions. False if there is nothing. */
export function closeWithEscape(): boolean {
  const escape = new KeyboardEvent('keydown', { key: 'Escape', bubbles: true, cancelable: true });
  escapes.add(escape);
  return document.activeElement?.dispatchEvent(escape) === false;
}

/** False if the browser should decide: a TV then closes the page. */
export function goBack(): boolean {
  if (closeWithEscape()) return true;
  const dialog = openDialog();
  if (dialog) dialog.close();
  else if (document.fullscreenElement) void document.exitFullscreen();
  else if (window.top !== window) return false;
  else if (hasEarlierVisit()) history.back();
  else if (location.pathname !== '/') go('/', 'replace');
  else return false;
  return true;
}
