// A sheet at the bottom of the screen. It holds a menu for which a small picture has no room.
import { h, icon } from '../../app/dom';
import { t } from '../../text';

export class Sheet {
  private readonly body = h('div');
  private readonly dialog = h('dialog', { class: 'sheet', 'aria-label': t.settings }, this.body);
  private home: HTMLElement | undefined;

  /** `dismissed` is called for its button, for Escape or Back, and for a press beside it. */
  constructor(
    private readonly content: HTMLElement,
    dismissed: () => void,
  ) {
    const close = h('button', { type: 'button', class: 'ib', 'aria-label': t.close }, icon('x'));
    close.onclick = dismissed;
    this.body.append(h('div', { class: 'row' }, h('h2', { class: 'grow' }, t.settings), close));
    this.dialog.onclose = () => {
      if (this.isOpen && !this.dialog.open) dismissed();
    };
    this.dialog.onclick = (e) => {
      if (e.target === this.dialog) dismissed();
    };
  }

  get isOpen(): boolean {
    return this.home !== undefined;
  }

  /** The sheet takes its content's place in the page, so that it also shows in full screen. */
  open(): void {
    this.home = this.content.parentElement!;
    this.home.append(this.dialog);
    this.body.append(this.content);
    this.dialog.showModal();
  }

  close(): void {
    this.home?.append(this.content);
    this.home = undefined;
    this.dialog.close();
    this.dialog.remove();
  }
}
