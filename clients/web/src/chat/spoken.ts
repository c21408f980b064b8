// Lets the user of a screen reader stop it from reading each new message.
import { signal } from '@preact/signals';
import { h } from '../app/dom';
import { recall, remember } from '../app/store';
import { t } from '../text';

export const isSpoken = signal(recall('chatSpoken') !== 'false');

export function setSpoken(isOn: boolean): void {
  isSpoken.value = isOn;
  remember('chatSpoken', isOn ? null : 'false');
}

/** Only screen readers show the button. It is no Tab stop, because it means nothing to others. */
export class SpokenButton {
  readonly element = h(
    'button',
    { type: 'button', class: 'sr', tabindex: -1, onclick: () => setSpoken(!isSpoken.value) },
    t.chatSpoken,
  );
  readonly close = isSpoken.subscribe((isOn) =>
    this.element.setAttribute('aria-pressed', String(isOn)),
  );
}
