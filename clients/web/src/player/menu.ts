// A list of choices that a button opens, for mouse, touch and keyboard.
import { h } from '../app/dom';
import { setState } from './controls/buttons';
import { Sheet } from './controls/sheet';

export interface Choice {
  /** Stays the same while other entries come and go. */
  id: string;
  name: string;
  isChosen: boolean;
  /** On or off, whatever else is chosen. */
  isSwitch?: boolean;
  choose(): void;
}

export interface Group {
  name: string;
  choices: Choice[];
}

/** Gives `parent` one child for each id. Those that stay keep a press and the focus. */
function arrange(parent: HTMLElement, tag: 'div' | 'button', ids: string[]): HTMLElement[] {
  const known = new Map(([...parent.children] as HTMLElement[]).map((el) => [el.dataset.id!, el]));
  known.forEach((el, id) => {
    if (!ids.includes(id)) el.remove();
  });
  return ids.map((id, i) => {
    const el = known.get(id) ?? h(tag, { 'data-id': id });
    if (parent.children[i] !== el) parent.insertBefore(el, parent.children[i] ?? null);
    return el;
  });
}

export class Menu {
  readonly element = h('div', { class: 'menu', role: 'menu', hidden: true });
  private sheet: Sheet | undefined;

  constructor(private readonly opener: HTMLElement) {
    opener.setAttribute('aria-expanded', 'false');
    this.element.addEventListener('keydown', (e) => this.key(e));
    this.element.addEventListener('focusout', (e) => {
      const to = e.relatedTarget as Node | null;
      if (to && !this.contains(to)) this.close();
    });
  }

  get isOpen(): boolean {
    return !this.element.hidden;
  }

  /** Also true for its button and its sheet. */
  contains(node: Node): boolean {
    const frame = this.element.closest('.sheet') ?? this.element;
    return frame.contains(node) || this.opener.contains(node);
  }

  /** Empty groups are left out. */
  draw(all: Group[]): void {
    const groups = all.filter((group) => group.choices.length > 0);
    const names = groups.map((group) => group.name);
    arrange(this.element, 'div', names).forEach((box, i) => {
      setState(box, 'role', 'group');
      setState(box, 'aria-label', names[i]);
      this.drawChoices(box, groups[i].choices);
    });
  }

  toggle(isSheet = false): void {
    if (this.isOpen) return this.close();
    this.element.hidden = false;
    this.opener.setAttribute('aria-expanded', 'true');
    if (isSheet) (this.sheet ??= new Sheet(this.element, () => this.close())).open();
    this.element.querySelector<HTMLElement>('[aria-checked=true]')?.focus({ preventScroll: true });
  }

  close(): void {
    if (!this.isOpen) return;
    const hadFocus = this.sheet?.isOpen || this.element.contains(document.activeElement);
    this.element.hidden = true;
    this.sheet?.close();
    this.opener.setAttribute('aria-expanded', 'false');
    if (hadFocus) this.opener.focus({ preventScroll: true });
  }

  private drawChoices(box: HTMLElement, choices: Choice[]): void {
    const ids = choices.map((choice) => choice.id);
    arrange(box, 'button', ids).forEach((button, i) => {
      const choice = choices[i];
      setState(button, 'role', choice.isSwitch ? 'menuitemcheckbox' : 'menuitemradio');
      setState(button, 'aria-checked', choice.isChosen);
      button.onclick = () => {
        this.close();
        choice.choose();
      };
      if (button.textContent !== choice.name) button.textContent = choice.name;
    });
  }

  private key(e: KeyboardEvent): void {
    const all = [...this.element.querySelectorAll<HTMLElement>('button')];
    const at = all.indexOf(document.activeElement as HTMLElement);
    const to: Record<string, number> = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: -1 };
    if (this.sheet?.isOpen) {
      const step = document.dir === 'rtl' ? -1 : 1; // its choices stand side by side
      Object.assign(to, { ArrowRight: at + step, ArrowLeft: at - step });
    }
    const next = to[e.key];
    if (next !== undefined) all[(next + all.length) % all.length]?.focus();
    else if (e.key === 'Escape') this.close();
    else return;
    e.preventDefault();
  }
}
