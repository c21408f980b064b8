// The list of a room's events. It follows the newest one, except while somebody reads above, and stands still while a user has the
// pointer or the keyboard on it: a click must meet the line it was meant for.
import { siteTime } from '../net/clock';
import type { RoomEvent } from 'weir-client/chat/events';
import { messageLine, textNodes, tipLine, type LineActions } from './line';
import { changedSetting, changedText } from './settings';
import { noticeText } from './notices';
import { isSpoken, SpokenButton } from './spoken';
import type { RoomState } from './state';
import { h, icon, replace } from '../app/dom';
import { dayName, span } from '../app/format';
import { t } from '../text';

const LINES_MAX = 400;
const READING_MAX = 2000; // while older lines are read
const PRUNE_STEP = 100; // removing lines above those that are read needs their height
const NEAR_BOTTOM_PX = 60;
const UNDO_MS = 60_000;
const QUIET_MS = 1000; // what came while the list was hidden is not announced

interface Removed {
  time: number;
  texts: [HTMLElement, Node[]][];
}

/** Selects the text of a message, and its quotes. */
function textsAt(offset: number): string {
  return `.message[data-offset="${offset}"] .text, .quote[data-target="${offset}"] bdi`;
}

/** The same for all messages of a user; with '', of everyone. */
function textsOf(user: string): string {
  return user === ''
    ? '.message .text, .quote bdi'
    : `.message[data-user="${user}"] .text, .quote[data-to="${user}"] bdi`;
}

function banText(user: string, seconds: number): string {
  return seconds === 0 ? t.wasBanned(user) : t.wasTimedOut(user, span(seconds));
}

export class Lines {
  private readonly list = h('ol', {
    class: 'lines',
    'aria-label': t.messages,
    tabindex: 0,
  });
  private readonly newer = h('button', {
    type: 'button',
    class: 'btn main newer',
    hidden: true,
    onclick: () => {
      this.release();
      this.toBottom();
    },
  });
  readonly element = h('div', { class: 'chat-body' });
  private readonly removed = new Map<string, Removed>();
  private readonly sizes = new ResizeObserver(() => this.settle());
  private readonly spoken = new SpokenButton();
  private readonly stopSpeaking = isSpoken.subscribe((isOn) => this.speak(isOn));
  private postponed: (() => void)[] | undefined; // while the list is hidden
  private quiet: number | undefined;
  private follows = true;
  private top = 0;
  private frame = 0; // the next picture shows the newest line
  private unseen = 0;
  private time = siteTime(); // of the newest event
  private day = dayName(siteTime());
  private user: string | undefined;
  private hasTools = false; // lines can be chosen: somebody may moderate or report
  private isMouse = false; // what last pointed at the list; after a finger :hover stays
  private stop: HTMLElement | undefined; // the one line that Tab reaches; arrows move on from there

  /** `tools` stand over the oldest lines. */
  constructor(
    private readonly room: RoomState,
    private readonly actions: LineActions,
    private readonly tools: HTMLElement,
  ) {
    this.element.append(tools, this.spoken.element, this.list, this.newer);
    this.sizes.observe(this.list);
    this.sizes.observe(tools);
    this.list.addEventListener('scroll', () => this.scrolled());
    this.list.addEventListener('keydown', (e) => this.key(e));
    this.list.addEventListener('focusin', (e) =>
      this.setStop((e.target as Element).closest<HTMLElement>('.message') ?? undefined),
    );
    this.list.addEventListener('click', (e) => {
      if (e.detail !== 0 && (e.target as Element).closest('.tools, .name')) this.release(); // else a dialog would return the focus here
    });
    this.list.addEventListener('focusout', () => window.setTimeout(() => this.settle()));
    this.list.addEventListener('pointerover', (e) => {
      this.isMouse = e.pointerType === 'mouse';
      this.hold();
    });
    this.list.addEventListener('focusin', () => this.hold());
    for (const element of [this.list, this.newer] as HTMLElement[])
      element.addEventListener('pointerleave', (e) => this.left(e));
  }

  close(): void {
    cancelAnimationFrame(this.frame);
    this.sizes.disconnect();
    this.stopSpeaking();
    this.spoken.close();
    clearTimeout(this.quiet);
  }

  /** A hidden list keeps the newest events, and draws them when it is shown again. */
  setHidden(isHidden: boolean): void {
    const { postponed } = this;
    if (isHidden) this.postponed ??= [];
    if (isHidden || !postponed) return;
    this.postponed = undefined;
    this.follows = true;
    this.speak(false);
    postponed.forEach((draw) => draw());
    clearTimeout(this.quiet);
    this.quiet = window.setTimeout(() => this.speak(isSpoken.value), QUIET_MS);
  }

  setUser(user: string | undefined): void {
    this.user = user;
    this.hasTools = user !== undefined;
    const lines = [...this.list.querySelectorAll<HTMLElement>('.message')].filter(
      (line) => !this.mark(line).hidden,
    );
    this.setStop(lines[lines.length - 1]);
  }

  has(offset: number): boolean {
    return this.list.querySelector(`.message[data-offset="${offset}"]`) !== null;
  }

  /** The offset of the user's newest message that still shows its text. */
  newestOf(user: string): number | undefined {
    const lines = [...this.list.querySelectorAll<HTMLElement>('.message')];
    const line = lines
      .filter((l) => l.dataset.user === user && l.querySelector('.text em') === null)
      .pop();
    return line && Number(line.dataset.offset);
  }

  show(e: RoomEvent, isUndo = false): void {
    if (this.postpone(() => this.show(e, isUndo))) return;
    this.time = e.time;
    switch (e.type) {
      case 'message':
        if (e.user !== this.user || !this.has(e.offset))
          this.append(this.mark(messageLine(this.room, e, this.actions)));
        break;
      case 'notice':
        if (e.kind === 'tip') {
          this.append(tipLine(e, this.actions));
          break;
        }
        if (noticeText(e, this.user) === '') break; // a badge that goes, or another gift of one purchase
        this.append(
          h(
            'li',
            { class: 'notice', 'data-offset': e.offset },
            icon('star'),
            h('bdi', {}, noticeText(e, this.user)),
          ),
        );
        break;
      case 'deleted':
        this.delete(textsAt(e.target));
        break;
      case 'purged':
        this.delete(textsOf(e.user));
        break;
      case 'restored':
        if (e.text === '') break; // deleted again since
        this.list
          .querySelectorAll<HTMLElement>(textsAt(e.target))
          .forEach((el) =>
            replace(el, ...textNodes(this.room, e.text, el.dataset.emotes?.split(' '))),
          );
        break;
      case 'raid':
      case 'raided':
        this.append(
          h(
            'li',
            { class: 'notice' },
            icon('users'),
            h(
              'a',
              { href: `/${e.channel}`, target: '_blank' },
              e.type === 'raid' ? t.raiding(e.channel) : t.raided(e.channel, e.viewers),
            ),
          ),
        );
        break;
      case 'ban':
        this.removed.forEach((r, user) => {
          if (!r.texts.some(([el]) => el.isConnected)) this.removed.delete(user);
        });
        this.removed.set(e.user, {
          time: e.time,
          texts: [
            ...(this.removed.get(e.user)?.texts ?? []),
            ...this.erase(textsOf(e.user), t.messageRemoved),
          ],
        });
        this.system(banText(e.user, e.seconds ?? 0), e.offset);
        break;
      case 'unban':
        this.restore(e.user, isUndo ? 0 : e.time);
        this.system(t.mayWriteAgain(e.user), e.offset);
        break;
      case 'slow':
      case 'setting': {
        const changed = changedSetting(e);
        if (changed) this.system(changedText(...changed), e.offset);
        break;
      }
    }
  }

  system(text: string | HTMLElement, offset?: number): void {
    if (this.postpone(() => this.system(text, offset))) return;
    this.append(h('li', { class: 'system', 'data-offset': offset }, text));
  }

  toBottom(): void {
    this.follows = true;
    this.list.scrollTop = this.list.scrollHeight;
    this.top = this.list.scrollTop;
    this.seen();
  }

  // --- Lines ---

  private speak(isOn: boolean): void {
    this.list.setAttribute('aria-live', isOn ? 'polite' : 'off');
  }

  /** False: the list is shown. */
  private postpone(draw: () => void): boolean {
    if (!this.postponed) return false;
    if (this.postponed.push(draw) <= LINES_MAX) return true;
    this.postponed.shift();
    this.list.replaceChildren(); // the dropped event may have deleted one of these
    return true;
  }

  /** Marks what concerns the reader, and hides muted people. */
  private mark(line: HTMLElement): HTMLElement {
    line.classList.toggle('own', line.dataset.user === this.user);
    line.classList.toggle(
      'to-me',
      this.user !== undefined && line.querySelector(`[data-to="${this.user}"]`) !== null,
    );
    line.hidden = this.room.you.peek()?.muted.includes(line.dataset.user ?? '') ?? false;
    return line;
  }

  /** A line that says the day, before the first event of another day than the one before it. */
  private divide(time: number): void {
    const day = dayName(time);
    if (day === this.day) return;
    this.day = day;
    this.append(h('li', { class: 'system day' }, day));
  }

  private erase(selector: string, text: string): [HTMLElement, Node[]][] {
    const texts: [HTMLElement, Node[]][] = [];
    this.list.querySelectorAll<HTMLElement>(selector).forEach((el) => {
      const line = el.closest('li')!;
      if (this.isHeld()) line.style.minHeight = `${line.getBoundingClientRect().height}px`; // the lines below stay where they are
      if (el.querySelector('em') === null) texts.push([el, [...el.childNodes]]);
      replace(el, h('em', {}, text));
    });
    return texts;
  }

  /** Unlike what a ban has removed, it does not come back with an unban. */
  private delete(selector: string): void {
    this.erase(selector, t.messageDeleted);
    this.removed.forEach((r) => {
      r.texts = r.texts.filter(([el]) => !el.matches(selector));
    });
  }

  /** A ban that is undone, or lifted at once, was a mistake: the messages that it removed come back. */
  private restore(user: string, time: number): void {
    const removed = this.removed.get(user);
    this.removed.delete(user);
    if (removed && time - removed.time <= UNDO_MS)
      removed.texts.forEach(([el, nodes]) => replace(el, ...nodes));
  }

  // --- Scrolling ---

  private append(line: HTMLElement): void {
    this.divide(this.time);
    this.list.append(line);
    if (line.matches('.message:not([hidden])') && !this.list.contains(document.activeElement))
      this.setStop(line);
    const follows = this.follows && !this.isHeld();
    if (follows) {
      while (this.list.childElementCount > LINES_MAX) this.list.firstElementChild!.remove();
      this.frame ||= requestAnimationFrame(() => {
        this.frame = 0;
        this.settle();
      });
    } else {
      this.prune();
      if (!line.matches('.day')) this.unseen++;
      this.newer.hidden = false;
      replace(this.newer, icon('down'), t.newLines(this.unseen));
    }
  }

  /** While older lines are read, they stay where they are. */
  private prune(): void {
    const extra = this.list.childElementCount - READING_MAX;
    if (extra < PRUNE_STEP) return;
    const height = this.list.scrollHeight;
    for (let i = 0; i < extra; i++) this.list.firstElementChild!.remove();
    this.list.scrollTop -= height - this.list.scrollHeight;
    this.top = this.list.scrollTop;
  }

  private isHeld(): boolean {
    return (
      this.hasTools &&
      ((this.isMouse && (this.list.matches(':hover') || this.newer.matches(':hover'))) ||
        this.list.contains(document.activeElement))
    );
  }

  /** A list that is not full would move up with each new line. One that grows, when a note below it ends, would move down. */
  private hold(): void {
    if (!this.isHeld()) return;
    this.list.style.setProperty('--held', `0 0 ${getComputedStyle(this.list, '::before').height}`);
    this.list.style.maxHeight ||= getComputedStyle(this.list).height;
  }

  /** The button for new lines lies over the list: a pointer on it has not left. */
  private left(e: PointerEvent): void {
    const to = e.relatedTarget as Node | null;
    if (this.list.contains(to) || this.newer.contains(to)) return;
    // A click leaves the focus on its button; only the keyboard's counts when the pointer has gone.
    if (e.pointerType === 'mouse' && !this.list.querySelector(':focus-visible')) this.release();
    this.settle();
  }

  /** Ends what the focus holds: a finger leaves it where it tapped. */
  private release(): void {
    this.list.querySelector<HTMLElement>(':focus')?.blur();
  }

  /** After a change of size, or when pointer and keyboard have left: back to the newest line. */
  private settle(): void {
    if (this.isHeld()) return;
    this.list.style.removeProperty('--held');
    this.list.style.maxHeight = '';
    this.list.style.setProperty('--above', `${this.tools.offsetHeight}px`);
    this.list.querySelectorAll<HTMLElement>('.message[style]').forEach((line) => {
      line.style.minHeight = '';
    });
    if (this.follows) this.toBottom();
  }

  private scrolled(): void {
    const { scrollTop, scrollHeight, clientHeight } = this.list;
    if (scrollHeight - scrollTop - clientHeight < NEAR_BOTTOM_PX) {
      this.follows = true;
      this.seen();
    } else if (scrollTop < this.top) this.follows = false;
    this.top = scrollTop;
  }

  private seen(): void {
    this.unseen = 0;
    this.newer.hidden = true;
  }

  // --- Keyboard: arrows choose a line, Enter goes to its buttons, Escape back ---

  private setStop(line: HTMLElement | undefined): void {
    if (this.stop) this.stop.tabIndex = -1;
    this.stop = line;
    if (line && this.hasTools) line.tabIndex = 0;
    this.list.tabIndex = line && this.hasTools ? -1 : 0;
  }

  private key(e: KeyboardEvent): void {
    const target = e.target as HTMLElement;
    const line = target.closest<HTMLElement>('.message');
    if (!line || !this.hasTools) return;
    const lines = [...this.list.querySelectorAll<HTMLElement>('.message:not([hidden])')];
    const to: Record<string, () => HTMLElement | null | undefined> = {
      ArrowUp: () => lines[lines.indexOf(line) - 1],
      ArrowDown: () => lines[lines.indexOf(line) + 1],
      Home: () => lines[0],
      End: () => lines[lines.length - 1],
      Enter: () =>
        target === line
          ? [...line.querySelectorAll<HTMLElement>('.tools button')].find(
              (b) => b.offsetParent !== null,
            )
          : undefined,
      Escape: () => (target === line ? undefined : line),
    };
    if (!(e.key in to) || (e.key === 'Enter' && target !== line)) return;
    const next = to[e.key]!();
    if (!next) return; // the key may lead out of the chat
    e.preventDefault();
    e.stopPropagation();
    next.focus();
  }
}
