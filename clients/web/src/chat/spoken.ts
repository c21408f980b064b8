// Lets the user of a screen reader stop it from reading each new message.
import { h } from '../app/dom';
import { recall, remember } from '../app/store';
import { t } from '../text';

/** Only screen readers show the button. It is no Tab stop, because it means nothing to others. */
export function spokenSwitch(list: HTMLElement): HTMLElement {
  const button = h('button', { type: 'button', class: 'sr', tabindex: -1 }, t.chatSpoken);
  let isOn = recall('chatSpoken') !== 'false';
  const apply = () => {
    button.setAttribute('aria-pressed', String(isOn));
    list.setAttribute('aria-live', isOn ? 'polite' : 'off');
  };
  button.onclick = () => {
    isOn = !isOn;
    remember('chatSpoken', isOn ? null : 'false');
    apply();
  };
  apply();
  return button;
}
