// The player's keys. They work wherever the focus is, except where a key already means something: typing, menus, lists of choices.
import { hasLetterKeys } from './letter_keys';

export type Action =
  | 'play'
  | 'mute'
  | 'full'
  | 'live'
  | 'back'
  | 'forward'
  | 'theatre'
  | 'captions'
  | 'picture'
  | 'louder'
  | 'softer';

const KEYS: Record<string, Action> = {
  k: 'play',
  ' ': 'play',
  m: 'mute',
  f: 'full',
  l: 'live',
  j: 'back',
  ArrowLeft: 'back',
  ArrowRight: 'forward',
  t: 'theatre',
  c: 'captions',
  i: 'picture',
  ArrowUp: 'louder',
  ArrowDown: 'softer',
};
const REPEATING: Action[] = ['back', 'forward', 'louder', 'softer'];

const LETTERS_MATTER =
  'input:not([type=range]), textarea, select, dialog, [contenteditable], [role=dialog], ' +
  '[role=alertdialog], [role=menu], [role=menubar], [role=listbox], [role=tablist], [role=combobox], [role=textbox]';
// Space presses, opens or scrolls these, and arrows move them.
const SPACE_MATTERS = 'button, a, summary, input, .chat';

/** A Latin letter counts as it is printed on the key. In other scripts, the key's place counts. */
export function keyOf({ key, code }: Pick<KeyboardEvent, 'key' | 'code'>): string {
  if (/^[ -~]$/.test(key)) return key.toLowerCase();
  return /^Key([A-Z])$/.exec(code)?.[1]?.toLowerCase() ?? key;
}

/** At its limit, the volume leaves the arrow to the browser, which may move the focus with it. */
function isAtLimit(action: Action, at: Element): boolean {
  const video = at.closest('.player')?.querySelector('video');
  const volume = video?.muted ? 0 : video?.volume;
  return (action === 'louder' && volume === 1) || (action === 'softer' && volume === 0);
}

/** What `e` asks of the player, or nothing. A key that is held down toggles once. */
export function shortcut(e: KeyboardEvent): Action | undefined {
  const at = e.target instanceof Element ? e.target : document.body;
  if (e.defaultPrevented || e.isComposing || e.ctrlKey || e.metaKey || e.altKey || e.shiftKey)
    return undefined;
  if (at.closest(LETTERS_MATTER)) return undefined;
  const key = keyOf(e);
  if (/^[a-z]$/.test(key) && !hasLetterKeys()) return undefined;
  if (key === 'ArrowUp' || key === 'ArrowDown') {
    if (!at.closest('.player') || at.closest('input')) return undefined; // they scroll the page, and move sliders
  } else if (key.length !== 1 || key === ' ') {
    if (at.closest(SPACE_MATTERS)) return undefined;
  }
  const action = KEYS[key];
  if (action === undefined) return undefined;
  if (e.repeat || !isAtLimit(action, at)) e.preventDefault();
  return e.repeat && !REPEATING.includes(action) ? undefined : action;
}
