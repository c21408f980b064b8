// A list of choices that a button opens, for mouse, touch and keyboard.
import { h } from '../app/dom';

export interface Choice {
  /** Stays the same while other entries come and go. */
  id: string;
  name: string;
  isChosen: boolean;
  /** On or off, whatever else is chosen. */
  isSwitch?: boolean;
  choose(): void;
}

export class Menu {
  readonly element = h('div', { class: 'menu', role: 'menu', hidden: true });

  constructor(private readonly opener: HTMLElement) {
    opener.setAttribute('aria-expanded', 'false');
    this.element.addEventListener('keydown', (e) => this.key(e));
    this.element.addEventListener('focusout', (e) => {
      const to = e.relatedTarget as Node | null;
      if (to && to !== opener && !this.element.contains(to)) this.close();
    });
  }

  get isOpen(): boolean {
    return !this.element.hidden;
  }

  /** Also true for its button. */
  contains(node: Node): boolean {
    return this.element.contains(node) || this.opener.contains(node);
  }

  /** Entries that stay keep their buttons, so that a press or the focus on one is not lost. */
  draw(choices: Choice[]): void {
    const { children } = this.element;
    const buttons = new Map(([...children] as HTMLElement[]).map((b) => [b.dataset.id, b]));
    buttons.forEach((b, id) => {
      if (!choices.some((c) => c.id === id)) b.remove();
    });
    choices.forEach((c, i) => {
      const button = buttons.get(c.id) ?? h('button', { 'data-id': c.id });
      if (children[i] !== button) this.element.insertBefore(button, children[i] ?? null);
      button.setAttribute('role', c.isSwitch ? 'menuitemcheckbox' : 'menuitemradio');
      button.onclick = () => {
        this.close();
        c.choose();
      };
      button.setAttribute('aria-checked', String(c.isChosen));
      if (button.textContent !== c.name) button.textContent = c.name;
    });
  }

  toggle(): void {
    if (this.isOpen) return this.close();
    this.element.hidden = false;
    this.opener.setAttribute('aria-expanded', 'true');
    this.element.querySelector<HTMLElement>('[aria-checked=true]')?.focus({ preventScroll: true });
  }

  close(): void {
    if (!this.isOpen) return;
    const hadFocus = this.element.contains(document.activeElement);
    this.element.hidden = true;
    this.opener.setAttribute('aria-expanded', 'false');
    if (hadFocus) this.opener.focus({ preventScroll: true });
  }

  private key(e: KeyboardEvent): void {
    const all = [...this.element.children] as HTMLElement[];
    const at = all.indexOf(document.activeElement as HTMLElement);
    const to: Record<string, number> = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: -1 };
    const next = to[e.key];
    if (next !== undefined) all[(next + all.length) % all.length]?.focus();
    else if (e.key === 'Escape') this.close();
    else return;
    e.preventDefault();
  }
}
