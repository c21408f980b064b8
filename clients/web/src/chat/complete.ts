// Completes /commands, @names and :emotes in the message box. Arrows choose, Tab takes. Enter takes only what an arrow has chosen: otherwise it sends.
import { h, replace } from '../app/dom';
import { t } from '../text';
import { choices, loadEmoji, type Choice } from './emoji';
import { emoteImage } from './line';
import { suggest } from './slash/suggest';
import type { RoomState } from './state';
import { unfinished } from './text';

const SHOWN = 6;

export class Completion {
  readonly element = h('ul', {
    class: 'completion',
    role: 'listbox',
    id: 'completion',
    'aria-label': t.suggestions,
    hidden: true,
  });
  private found: Choice[] = [];
  private at = -1;

  constructor(
    private readonly input: HTMLTextAreaElement,
    private readonly room: RoomState,
  ) {
    input.setAttribute('aria-autocomplete', 'list');
    input.setAttribute('aria-controls', this.element.id);
    input.addEventListener('input', () => {
      this.find();
      if (this.word().startsWith(':')) void loadEmoji().then(() => this.find());
    });
    input.addEventListener('blur', () => this.close());
  }

  /** False: the key is not for the list. */
  key(e: KeyboardEvent): boolean {
    const n = this.found.length;
    if (
      n === 0 ||
      e.isComposing ||
      e.shiftKey ||
      (this.word() === '' && !suggest(this.room, this.before()))
    )
      return false;
    if (e.key === 'ArrowDown') this.show(this.found, (this.at + 1) % n);
    else if (e.key === 'ArrowUp') this.show(this.found, (Math.max(this.at, 0) + n - 1) % n);
    else if (e.key === 'Tab' || (e.key === 'Enter' && this.at >= 0))
      this.take(this.found[Math.max(this.at, 0)]!);
    else if (e.key === 'Escape') this.close();
    else return false;
    e.preventDefault();
    return true;
  }

  close(): void {
    this.show([]);
  }

  private before(): string {
    return this.input.value.slice(0, this.input.selectionStart);
  }

  private word(): string {
    return (
      suggest(this.room, this.before())?.word ?? unfinished(this.before())?.toLowerCase() ?? ''
    );
  }

  private find(): void {
    const forCommand = suggest(this.room, this.before());
    if (forCommand) return this.show(forCommand.choices.slice(0, SHOWN));
    const word = this.word();
    const names = [...this.room.names]
      .reverse()
      .map((name) => ({ name: '', text: `@${name}` }))
      .filter((c) => word !== '' && c.text.startsWith(word));
    this.show(
      (word.startsWith(':') ? choices(this.room, word).filter((c) => !c.lockedTier) : names).slice(
        0,
        SHOWN,
      ),
    );
  }

  private take(choice: Choice): void {
    const end = this.input.selectionStart;
    this.input.setRangeText(`${choice.text} `, end - this.word().length, end, 'end');
    this.input.dispatchEvent(new Event('input'));
  }

  private show(found: Choice[], at = -1): void {
    [this.found, this.at] = [found, at];
    this.element.hidden = found.length === 0;
    replace(
      this.element,
      ...found.map((c, i) =>
        h(
          'li',
          {
            role: 'option',
            id: `completion-${i}`,
            'aria-selected': String(i === at),
            onmousedown: (e: Event) => {
              e.preventDefault(); // the focus stays in the box
              this.take(c);
            },
          },
          c.picture ? emoteImage(c.picture) : h('bdi', {}, c.text),
          ' ',
          c.name,
        ),
      ),
    );
    if (at < 0) this.input.removeAttribute('aria-activedescendant');
    else this.input.setAttribute('aria-activedescendant', `completion-${at}`);
  }
}
