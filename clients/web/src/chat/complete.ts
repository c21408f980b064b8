// Completes /commands, @names and :emotes in the message box. Arrows choose, Tab takes. Enter takes
// only what an arrow has chosen: otherwise it sends. Tab also completes an emote's bare name.
import { h, replace } from '../app/dom';
import { t } from '../text';
import { channelChoices, noteUse, search, type Choice } from './emotes/choices';
import { loadEmoji } from './emotes/emoji';
import { emoteImage } from './line';
import { suggest } from './slash/suggest';
import type { RoomState } from './state';
import { unfinished, unfinishedName } from './text';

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
      else if (/:[a-z+-][\w+-]*:/i.test(input.value)) void loadEmoji(); // a pasted code
    });
    input.addEventListener('blur', () => this.close());
  }

  /** False: the key is not for the list. */
  key(e: KeyboardEvent): boolean {
    if (e.isComposing || e.shiftKey) return false;
    const n = this.found.length;
    if (n === 0) return e.key === 'Tab' && this.completeName(e);
    if (this.word() === '' && !suggest(this.room, this.before())) return false;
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
    const before = this.before();
    const word = unfinished(before) ?? unfinishedName(before) ?? '';
    return suggest(this.room, before)?.word ?? word.toLowerCase();
  }

  /** One match is taken, and several are listed. Without any, Tab moves the focus as usual. */
  private completeName(e: KeyboardEvent): boolean {
    const start = unfinishedName(this.before())?.toLowerCase();
    if (start === undefined || start !== this.word()) return false;
    const found = channelChoices(this.room)
      .filter(({ name, lockedTier }) => !lockedTier && name.startsWith(start))
      .map((choice) => ({ ...choice, text: choice.name }));
    if (found.length === 0) return false;
    if (found.length === 1) this.take(found[0]!);
    else this.show(found.slice(0, SHOWN), 0);
    e.preventDefault();
    return true;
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
      (word.startsWith(':') ? search(this.room, word).filter((c) => !c.lockedTier) : names).slice(
        0,
        SHOWN,
      ),
    );
  }

  private take(choice: Choice): void {
    const end = this.input.selectionStart;
    if (choice.picture || choice.shortNames) noteUse(this.room, choice);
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
