// Where one writes: the login, the message box with its slow mode, and what waits to be sent or was refused.
import { siteTime } from '../net/clock';
import { Completion } from './complete';
import { withEmoji } from './emotes/emoji';
import { PickerButton } from './emotes/picker_button';
import { SentLines } from './sent';
import type { Message } from 'weir-client/chat/events';
import { parse, type Parsed } from './slash/parse';
import { mayUse, type Slash } from './slash/table';
import { faultText, isolated, unknownText } from './slash/words';
import { refusalText, type RoomState } from './state';
import { oneLine } from './text';
import { h, icon, replace } from '../app/dom';
import { clock, span } from '../app/format';
import { logInPath } from '../app/session';
import { t } from '../text';
import type { Refusal } from 'weir-client/chat/answers';
import type { Command, Entry } from 'weir-client/chat/outbox';

const TEXT_MAX = 500;
const TICK_MS = 200;
const SHOW_WAITING_MS = 400; // a message that is answered sooner is not shown as waiting

export interface ComposeActions {
  login(token: string): void;
  logout(): void;
  /** Logged in with a token, not with the page's own log-in. */
  hasToken(): boolean;
  send(text: string, replyTo?: number, style?: Command['style']): void;
  run(command: Slash, request: Slash['request']): void;
  /** Takes back a message that waits. False: too late. */
  cancel(entry: Entry): boolean;
  trouble(why: Refusal): void;
}

export class Compose {
  private readonly input = h('textarea', {
    rows: 1,
    placeholder: t.say,
    'aria-label': t.message,
    enterkeyhint: 'send',
    dir: 'auto',
  });
  private readonly count = h('span', { class: 'count' });
  private readonly who = h('span', { class: 'who' });
  private readonly slowText = h('span', { class: 'slow-text one' });
  private readonly unsent = h('ul', { class: 'unsent', 'aria-label': t.notSentYet });
  private readonly foot = h('div', { class: 'chat-foot' });
  private readonly replying = h('p', { class: 'done', hidden: true });
  private readonly banReason = h('p', { class: 'done ban-reason', hidden: true });
  private readonly points = h('span', { class: 'points', title: t.pointsText }, t.points(0));
  private readonly preferences = h(
    'button',
    {
      type: 'button',
      class: 'quiet',
      title: t.chatSettings,
      onclick: () => {
        this.room.dialog.value = 'preferences';
      },
    },
    icon('gear'),
    t.settings,
  );
  private readonly completion: Completion;
  readonly picker: PickerButton;
  private sent = new SentLines();
  private replyTo: number | undefined;
  readonly element = h(
    'div',
    { class: 'writing' },
    this.unsent,
    this.replying,
    this.banReason,
    this.foot,
  );
  private readonly timer = window.setInterval(() => this.tick(), TICK_MS);
  private waiting: Entry[] = [];
  private refused: { text: string; why: string }[] = [];
  private drawn = '';
  private isShift = false;
  private isConnected = false;
  private isLoggedIn = false;
  private isExempt = false;
  private slowS = 0;
  private bannedUntil = 0; // Infinity: until somebody unbans
  private saidAt = 0; // when the room took the user's last message, by this page's clock

  /** `expected`: who will probably be logged in, so that the box need not change its size. */
  constructor(
    private readonly room: RoomState,
    private readonly actions: ComposeActions,
    expected: string | undefined,
  ) {
    this.completion = new Completion(this.input, room);
    this.picker = new PickerButton({
      room,
      insert: (text) => this.insert(text),
      toBox: () => this.input.focus(),
      trouble: (message) => actions.trouble({ code: '', message }),
    });
    this.element.append(this.completion.element);
    this.element.addEventListener('keydown', (e) => this.escape(e));
    this.input.addEventListener('input', () => this.resize());
    this.input.addEventListener('keydown', (e) => {
      if (this.completion.key(e)) return;
      if (e.key === 'ArrowUp' || e.key === 'ArrowDown') this.recall(e);
      this.isShift = e.key === 'Enter' && e.shiftKey;
      // Safari reports the Enter that ends a composition after the composition, with key code 229.
      if (e.key !== 'Enter' || e.shiftKey || e.isComposing || e.keyCode === 229) return;
      e.preventDefault();
      this.send();
    });
    // Some on-screen keyboards report every key with code 229. Their Enter arrives only as a line break.
    this.input.addEventListener('beforeinput', (e) => {
      if (e.inputType !== 'insertLineBreak' || e.isComposing || this.isShift) return;
      e.preventDefault();
      this.send();
    });
    this.drawFoot(expected);
  }

  close(): void {
    clearInterval(this.timer);
    this.picker.close();
  }

  setUser(displayName: string | undefined): void {
    if (displayName === undefined && !this.isLoggedIn && this.foot.querySelector('.login') !== null)
      return;
    this.saidAt = 0;
    this.sent = new SentLines();
    if (displayName === undefined) this.picker.close();
    if (this.isLoggedIn) this.ban(0); // it was another user's
    this.isLoggedIn = displayName !== undefined;
    this.drawFoot(displayName);
    this.drawUnsent();
  }

  /** `isExempt`: from slow mode. */
  setStanding(isExempt: boolean, points: number): void {
    this.points.textContent = t.points(points);
    this.isExempt = isExempt;
    this.drawSlow();
  }

  setConnected(isConnected: boolean): void {
    this.isConnected = isConnected;
    this.drawUnsent();
  }

  // --- Slow mode ---

  setSlow(seconds: number): void {
    this.slowS = seconds;
    this.drawSlow();
  }

  /** The room took a message of the user at this time. */
  said(time: number): void {
    this.saidAt = Math.min(siteTime(), time);
  }

  private waitS(): number {
    if (this.slowS === 0 || this.isExempt) return 0;
    return Math.max(0, Math.ceil((this.saidAt - siteTime()) / 1000) + this.slowS);
  }

  /** The user may not write until then; 0: may write. */
  ban(until: number, reason = ''): void {
    this.bannedUntil = until;
    this.banReason.hidden = reason === '';
    replace(this.banReason, h('span', {}, `${t.whyBanned} `, h('bdi', {}, reason)));
    if (until === 0) this.input.placeholder = t.say;
    this.drawSlow();
  }

  private drawSlow(): void {
    const banS = Math.ceil((this.bannedUntil - siteTime()) / 1000);
    if (banS > 0) {
      this.input.placeholder = Number.isFinite(banS) ? t.writeAgainIn(clock(banS)) : t.youAreBanned;
      this.slowText.textContent = '';
      return;
    }
    if (this.bannedUntil !== 0) {
      this.bannedUntil = 0;
      this.banReason.hidden = true;
      this.input.placeholder = t.say;
    }
    const wait = this.waitS();
    let text = '';
    if (this.slowS !== 0) text = wait > 0 ? t.slowWait(clock(wait)) : t.slowOn(span(this.slowS));
    if (this.slowText.textContent === text) return;
    this.slowText.textContent = text;
    this.slowText.classList.toggle('waiting', wait > 0);
    this.input.placeholder = wait > 0 ? t.writeAgainIn(clock(wait)) : t.say;
  }

  // --- What was not sent ---

  setWaiting(entries: Entry[]): void {
    this.waiting = entries.filter((e) => e.command.type === 'send');
    this.drawUnsent();
  }

  /** The text goes back into the box, or above it when something else has been typed there. */
  refuse(text: string, why: Refusal): void {
    if (why.code === 'slow_mode')
      this.saidAt = siteTime() + (why.retry_ms ?? 0) - this.slowS * 1000;
    if (this.input.value === '') {
      this.input.value = text;
      this.resize();
    } else this.refused.push({ text, why: refusalText(why) });
    this.drawUnsent();
  }

  private tick(): void {
    this.drawSlow();
    if (this.waiting.length > 0) this.drawUnsent();
  }

  private drawUnsent(): void {
    const waiting = this.waiting.filter(
      (e) => !this.isConnected || Date.now() - e.since > SHOW_WAITING_MS,
    );
    const state = JSON.stringify([
      this.isConnected,
      this.isLoggedIn,
      waiting.map((e) => [e.nonce, e.isSent]),
      this.refused,
    ]);
    if (state === this.drawn) return;
    this.drawn = state;
    const row = (text: string, why: string, ...buttons: (HTMLElement | false)[]) =>
      h('li', {}, h('bdi', { dir: 'auto' }, text), h('span', { class: 'muted' }, why), ...buttons);
    replace(
      this.unsent,
      ...this.refused.map((r) =>
        row(
          r.text,
          r.why,
          this.isLoggedIn &&
            h(
              'button',
              { class: 'quiet', onclick: () => this.forget(r, () => this.actions.send(r.text)) },
              t.sendAgain,
            ),
          h('button', { class: 'quiet', onclick: () => this.forget(r) }, t.remove),
        ),
      ),
      ...waiting.map((e) =>
        row(
          e.command.text ?? '',
          this.isConnected ? t.sending : t.waitsForConnection,
          !e.isSent && h('button', { class: 'quiet', onclick: () => this.takeBack(e) }, t.edit),
        ),
      ),
    );
  }

  private forget(refused: { text: string }, then: () => void = () => undefined): void {
    this.refused = this.refused.filter((r) => r !== refused);
    this.drawUnsent();
    then();
  }

  private takeBack(entry: Entry): void {
    if (!this.actions.cancel(entry)) return;
    this.input.value = [this.input.value, entry.command.text].filter(Boolean).join(' ');
    this.resize();
    this.input.focus();
  }

  // --- Writing ---

  reply(to: Message | undefined): void {
    this.replyTo = to?.offset;
    this.replying.hidden = !to;
    if (!to) return;
    replace(
      this.replying,
      h('span', { class: 'grow one' }, t.replyTo(to.user)),
      h('button', { class: 'quiet', onclick: () => this.reply(undefined) }, t.cancel),
    );
    this.input.focus();
  }

  private insert(text: string): void {
    const { value, selectionStart, selectionEnd } = this.input;
    const space = /\S$/.test(value.slice(0, selectionStart)) ? ' ' : '';
    this.input.setRangeText(`${space}${text} `, selectionStart, selectionEnd, 'end');
    this.resize();
  }

  /** A remote control's Back leaves the screen unless its Escape is prevented. */
  private escape(e: KeyboardEvent): void {
    if (e.key !== 'Escape' || e.defaultPrevented) return;
    if (this.picker.close()) return e.preventDefault();
    if (this.replyTo === undefined) return;
    this.reply(undefined);
    e.preventDefault();
  }

  private recall(e: KeyboardEvent): void {
    if (e.isComposing || e.shiftKey || e.altKey || e.ctrlKey || e.metaKey) return;
    const line = this.sent.step(this.input.value, e.key === 'ArrowUp' ? 'older' : 'newer');
    if (line === undefined) return;
    e.preventDefault();
    this.input.value = line;
    this.resize();
  }

  private drawFoot(displayName: string | undefined): void {
    // Who logs in wants to write. After logging out only the keyboard's focus moves on: a finger would open the on-screen keyboard.
    const isUsed =
      this.foot.querySelector(displayName === undefined ? ':focus-visible' : ':focus') !== null;
    if (displayName === undefined) {
      const field = h('input', {
        type: 'password',
        'aria-label': t.chatToken,
        placeholder: t.chatToken,
        autocomplete: 'off',
        spellcheck: 'false',
      });
      const form = h(
        'form',
        {
          class: 'login',
          onsubmit: (e: Event) => {
            e.preventDefault();
            const token = field.value.trim();
            if (token) this.actions.login(token);
          },
        },
        field,
        h('button', { class: 'btn' }, t.logIn),
      );
      const details = h(
        'details',
        { class: 'small' },
        h('summary', {}, t.useToken),
        h('p', { class: 'muted' }, t.tokenText),
        form,
      );
      replace(
        this.foot,
        h('a', { class: 'btn main full', href: logInPath() }, t.logInToWrite),
        details,
      );
      if (isUsed) {
        details.open = true;
        field.focus();
      }
      return;
    }
    replace(this.who, icon('user'), h('bdi', { class: 'one' }, displayName));
    const logout =
      this.actions.hasToken() &&
      h(
        'button',
        { type: 'button', class: 'quiet', onclick: () => this.actions.logout() },
        t.logOut,
      );
    const send = h(
      'button',
      {
        type: 'button',
        class: 'ib send',
        'aria-label': t.send,
        title: t.send,
        onclick: () => this.send(),
      },
      icon('send'),
    );
    replace(
      this.foot,
      h('div', { class: 'compose' }, this.input, this.picker.button, send),
      h(
        'div',
        { class: 'me' },
        this.who,
        this.slowText,
        this.count,
        h('span', { class: 'grow' }),
        this.points,
        this.preferences,
        logout,
      ),
    );
    this.resize();
    if (isUsed) this.input.focus();
  }

  private send(): void {
    const text = oneLine(this.input.value);
    if (text === '') return;
    const line = parse(text, document.documentElement.lang);
    const message = [...text].length > TEXT_MAX ? t.tooLong(TEXT_MAX) : this.objection(line);
    this.completion.close();
    if (message !== undefined) {
      this.actions.trouble({ code: '', message });
      return;
    }
    this.input.value = '';
    this.resize();
    this.sent.add(text);
    this.picker.close();
    if (line.kind === 'message') this.write(line.text);
    else if (line.kind === 'command') this.carryOut(line.command, line.request);
    this.reply(undefined);
  }

  /** Why the line stays in the box. Until the user's role is known, the room decides. */
  private objection(line: Parsed): string | undefined {
    if (line.kind === 'unknown') return unknownText(line.meant);
    const you = this.room.you.peek();
    if (line.kind !== 'message' && you?.user && !mayUse(line.command, you.role)) {
      return (line.command.right === 'owner' ? t.slashForOwner : t.slashForModerators)(
        isolated(`/${line.command.name}`),
      );
    }
    if (line.kind === 'wrong') return faultText(line.command, line.fault);
    const writes = line.kind === 'message' || line.request.type === 'send';
    return writes && this.waitS() > 0 ? t.slowWait(clock(this.waitS())) : undefined;
  }

  private carryOut(command: Slash, request: Slash['request']): void {
    if (request.type === 'send')
      this.write(String(request.text), request.style as Command['style']);
    else this.actions.run(command, request);
  }

  private write(text: string, style?: Command['style']): void {
    this.actions.send(withEmoji(text, this.room.usableEmotes()), this.replyTo, style);
  }

  private resize(): void {
    const n = [...oneLine(this.input.value)].length;
    this.count.textContent = n > TEXT_MAX - 100 ? `${n}/${TEXT_MAX}` : '';
    this.count.classList.toggle('over', n > TEXT_MAX);
    this.input.style.height = 'auto';
    this.input.style.height = `${Math.min(this.input.scrollHeight, 110)}px`;
  }
}
