// What the owner of a room does: each action is confirmed with a way to take it back, or said to wait for the connection, or to have
// failed.
import { siteTime } from '../net/clock';
import type { RoomEvent } from 'weir-client/chat/events';
import { SettingMenus } from './settings';
import { refusalText } from './state';
import { h, replace } from '../app/dom';
import { span } from '../app/format';
import { t } from '../text';
import type { Refusal } from 'weir-client/chat/answers';
import type { Command, Entry } from 'weir-client/chat/outbox';

const NOTICE_MS = 20_000;

export interface ModerationActions {
  do(command: Command): Entry;
  cancel(entry: Entry): boolean;
  bans(): void;
  more(): void;
  trouble(why: Refusal): void;
}

/** "Banned ann": what an action has done. */
function doneText(c: Command): string {
  switch (c.type) {
    case 'ban':
      return c.seconds ? t.timedOut(c.user ?? '', span(c.seconds)) : t.banned(c.user ?? '');
    case 'unban':
      return t.unbanned(c.user ?? '');
    case 'delete':
      return t.deletedMessage;
    case 'restore':
      return t.restoredMessage;
    default:
      return '';
  }
}

function failedText(c: Command): string {
  switch (c.type) {
    case 'ban':
      return t.notBanned(c.user ?? '');
    case 'unban':
      return t.notUnbanned(c.user ?? '');
    case 'delete':
      return t.notDeleted;
    case 'restore':
      return t.notRestored;
    default:
      return t.notSet;
  }
}

export class Moderation {
  private readonly settings = new SettingMenus((command) => this.actions.do(command));
  readonly tools = h(
    'div',
    { class: 'moderating' },
    ...this.settings.elements,
    h('button', { type: 'button', class: 'quiet', onclick: () => this.actions.more() }, t.tools),
    h(
      'button',
      { type: 'button', class: 'quiet', title: t.bansTitle, onclick: () => this.actions.bans() },
      t.bans,
    ),
  );
  readonly notice = h('p', { class: 'done', role: 'status', hidden: true });
  private readonly until = new Map<string, number>(); // bans in force as far as this page saw them: when they end, 0 never
  private readonly undo = new Map<string, () => void>();
  private isConnected = false;
  private timer: number | undefined;

  constructor(private readonly actions: ModerationActions) {}

  close(): void {
    clearTimeout(this.timer);
  }

  setConnected(isConnected: boolean): void {
    this.isConnected = isConnected;
  }

  set(setting: string, value: number): void {
    this.settings.set(setting, value);
  }

  event(e: RoomEvent): void {
    if (e.type === 'ban') this.until.set(e.user, e.until ?? 0);
    else if (e.type === 'unban') this.until.delete(e.user);
  }

  delete(m: { offset: number }): void {
    this.act({ type: 'delete', offset: m.offset }, () =>
      this.act({ type: 'restore', offset: m.offset }),
    );
  }

  /** A typed command. */
  order(command: Command): void {
    const { type, user = '', seconds = 0, reason, timeout } = command;
    if (type === 'ban') this.submitBan({ type, user, seconds, reason, must_exist: true });
    else if (type === 'unban') this.unban(user, timeout);
    else this.act(command);
  }

  ban(user: string, seconds: number, reason?: string): void {
    this.submitBan({ type: 'ban', user, seconds, reason });
  }

  private submitBan(command: Command & { user: string }): void {
    const { user } = command;
    const before = this.until.get(user);
    this.act(command, () => {
      this.act({ type: 'unban', user });
      this.banUntil(user, before); // the ban replaced a shorter one
    });
  }

  done(entry: Entry): void {
    const undo = this.undo.get(entry.nonce);
    this.undo.delete(entry.nonce);
    const text = doneText(entry.command);
    if (text !== '') this.say(text, undo && t.undo, undo);
  }

  refused(entry: Entry, why: Refusal): void {
    this.undo.delete(entry.nonce);
    this.notice.hidden = true;
    this.actions.trouble({
      code: '',
      message: `${failedText(entry.command)}: ${refusalText(why)}`,
    });
  }

  unban(user: string, timeout?: boolean): void {
    const before = this.until.get(user);
    this.act(
      { type: 'unban', user, timeout },
      before === undefined ? undefined : () => this.banUntil(user, before),
    );
  }

  private banUntil(user: string, until: number | undefined): void {
    const seconds = until === 0 ? 0 : Math.ceil(((until ?? 0) - siteTime()) / 1000);
    if (until === 0 || seconds > 0) this.act({ type: 'ban', user, seconds });
  }

  private act(command: Command, undo?: () => void): void {
    const entry = this.actions.do(command);
    if (undo) this.undo.set(entry.nonce, undo);
    if (this.isConnected) return;
    this.say(t.actionWaits, t.cancel, () => {
      if (this.actions.cancel(entry)) this.undo.delete(entry.nonce);
    });
  }

  private say(text: string, label: string | undefined, act: (() => void) | undefined): void {
    const button =
      label !== undefined &&
      act !== undefined &&
      h(
        'button',
        {
          class: 'quiet',
          onclick: () => {
            this.notice.hidden = true;
            act();
          },
        },
        label,
      );
    replace(this.notice, h('span', { class: 'grow' }, text), button);
    this.notice.hidden = false;
    this.hideLater();
  }

  private hideLater(): void {
    clearTimeout(this.timer);
    this.timer = window.setTimeout(() => {
      if (this.notice.matches(':hover, :focus-within')) this.hideLater();
      else this.notice.hidden = true;
    }, NOTICE_MS);
  }
}
