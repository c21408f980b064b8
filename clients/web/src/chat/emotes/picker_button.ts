// The button beside the message box that opens the picker. The picker's code is loaded then.
import { createElement, render } from 'preact';
import { prepareWithScreens } from '../../app/router';
import { h, icon } from '../../app/dom';
import { t, withTexts } from '../../text';
import { loadEmoji } from './emoji';
import type { PickerProps } from './picker';

const loadPicker = () => withTexts('picker', import('./picker'));
prepareWithScreens(loadPicker);

interface Around extends Omit<PickerProps, 'close'> {
  trouble(message: string): void;
}

export class PickerButton {
  readonly place = h('div', { class: 'picker-place' });
  readonly button = h(
    'button',
    {
      type: 'button',
      class: 'ib',
      'aria-label': t.emotes,
      'aria-expanded': 'false',
      title: t.emotes,
      onclick: () => {
        if (!this.close()) void this.open();
      },
    },
    icon('smile'),
  );
  private isOpen = false;

  constructor(private readonly around: Around) {}

  /** False: it was not open. */
  close(): boolean {
    if (!this.isOpen) return false;
    this.setOpen(false);
    render(null, this.place);
    return true;
  }

  private setOpen(isOpen: boolean): void {
    this.isOpen = isOpen;
    this.button.setAttribute('aria-expanded', String(isOpen));
  }

  private async open(): Promise<void> {
    this.setOpen(true);
    void loadEmoji();
    const code = await loadPicker().catch(() => undefined);
    if (!code) {
      this.setOpen(false);
      this.around.trouble(t.emojiFailed);
      return;
    }
    const close = () => {
      this.close();
      // After a tap, the box would open the on-screen keyboard.
      if (matchMedia('(pointer: coarse)').matches) this.button.focus();
      else this.around.toBox();
    };
    if (this.isOpen) render(createElement(code.Picker, { ...this.around, close }), this.place);
  }
}
