// The player's buttons. Their names say their state, and their key while letters are switched on.
import { h, setIcon } from '../../app/dom';
import type { IconName } from '../../parts/icons';
import { hasLetterKeys } from '../letter_keys';

const KEY = / \([a-z]\)$/;

/** `kind` is its class. `showAs` gives it an icon and a name. */
export function button(kind: string, onclick: () => void): HTMLButtonElement {
  return h('button', { type: 'button', class: `ib ${kind}-button`, onclick });
}

/** Screen readers may repeat an attribute that is set again. */
export function setState(element: Element, attribute: string, value: string | boolean): void {
  if (element.getAttribute(attribute) !== String(value))
    element.setAttribute(attribute, String(value));
}

/** `label` may end in its key: "Mute (m)". */
export function showAs(target: HTMLElement, icon: IconName, label: string): void {
  const name = hasLetterKeys() ? label : label.replace(KEY, '');
  setIcon(target, icon);
  setState(target, 'aria-label', name);
  setState(target, 'title', name);
}
