// The room beside the player: its lines, the message box, and the moderators' tools around one connection.
import { createElement, render } from 'preact';
import { h, icon, replace } from '../app/dom';
import { clock } from '../app/format';
import { userName } from '../app/session';
import { follow, recall, remember } from '../app/store';
import { toast } from '../app/toast';
import { ask } from '../net/api';
import { origin } from '../net/nodes';
import { ticketOf } from '../net/tickets';
import { t, withTexts } from '../text';
import { Board } from './board';
import { ChatClient } from './client';
import { Compose } from './compose';
import { Dialogs } from './dialogs';
import { FoldButton } from './fold';
import type { RoomEvent } from 'weir-client/chat/events';
import { Lines } from './lines';
import { Moderation } from './moderation';
import type { Refusal } from 'weir-client/chat/answers';
import type { Command, Entry } from 'weir-client/chat/outbox';
import { earnPoints } from './points';
import { UnreadRules } from './rules';
import { run } from './slash/run';
import { refusalText, RoomState } from './state';

const TROUBLE_MS = 6000;
const ECHO_MS = 500;
const RULES_MS = 60_000; // for somebody who never leaves the message box

export interface PanelOptions {
  /** The head folds the chat, and links to the moderators' page and to a window with the chat. */
  links?: boolean;
  /** The screen shows users' cards itself. */
  hasCards?: boolean;
}

export class ChatPanel {
  private readonly client: ChatClient;
  private readonly status = h('span', { class: 'chat-status' });
  private readonly trouble = h('p', { class: 'note err trouble', hidden: true, role: 'alert' });
  private readonly moderation = new Moderation({
    do: (command) => this.client.do(command),
    cancel: (entry) => this.client.cancel(entry),
    bans: () => {
      this.state.dialog.value = 'bans';
    },
    more: () => {
      this.state.dialog.value = 'tools';
    },
    trouble: (why) => this.fail(why),
  });
  readonly state: RoomState;
  private readonly lines: Lines;
  private readonly compose: Compose;
  private readonly board = h('div', { class: 'board' });
  private readonly dialogs = h('div');
  private readonly fold = h('span', { class: 'fold-place' });
  private readonly rules = h('div', { class: 'above-box' });
  private readonly shield = h(
    'a',
    { class: 'ib', hidden: true, 'aria-label': t.moderate, title: t.moderate },
    icon('shield'),
  );
  private rulesAt = 0;
  private owner = '';
  private begins: number | undefined; // events up to here are history
  private user: string | undefined;
  private troubleTimer: number | undefined;
  private readonly stops: (() => void)[];

  /** Fills `element`. */
  constructor(
    private readonly room: string,
    private readonly element: HTMLElement,
    options: PanelOptions = {},
  ) {
    const state = new RoomState(room, (command) => this.client.ask(command));
    this.state = state;
    this.lines = new Lines(
      state,
      {
        delete: (m) =>
          this.shield.hidden
            ? this.client.do({ type: 'delete', offset: m.offset })
            : this.moderation.delete(m),
        ban: (user, seconds) => this.moderation.ban(user, seconds),
        report: (m) => this.report(m.user, m.offset),
        reply: (m) => this.compose.reply(m),
        card: (m) => {
          if (this.user !== undefined) state.card.value = { user: m.user, offset: m.offset };
        },
      },
      h('div', { class: 'above' }, this.moderation.tools, this.board),
    );
    this.compose = new Compose(
      state,
      {
        login: (token) => {
          remember('token', token);
          this.client.login(token);
        },
        logout: () => this.client.login(null),
        hasToken: () => recall('token') !== null,
        send: (text, replyTo, style) => this.send(text, replyTo, style),
        run: (command, request) => {
          this.trouble.hidden = true;
          run(
            {
              room: state,
              lines: this.lines,
              moderation: this.moderation,
              trouble: (why) => this.fail(why),
            },
            command,
            request,
          );
        },
        cancel: (entry) => this.client.cancel(entry),
        trouble: (why) => this.fail(why),
      },
      recall('token') === null ? userName() : '',
    );
    this.shield.href = `/-/moderate/${room}`;
    const out = h(
      'a',
      {
        class: 'ib',
        href: `/dock/${room}`,
        target: '_blank',
        'aria-label': t.chatWindow,
        title: t.chatWindow,
      },
      icon('out'),
    );
    replace(
      element,
      h(
        'header',
        {},
        h('h2', { class: 'grow' }, t.chat),
        this.status,
        options.links && this.shield,
        options.links && out,
        options.links && this.fold,
      ),
      this.lines.element,
      this.trouble,
      this.moderation.notice,
      this.rules,
      this.compose.picker.place,
      this.compose.element,
      this.dialogs,
    );
    this.compose.element.addEventListener('focusin', () => this.showRules());
    this.compose.element.addEventListener('input', () => {
      if (Date.now() - this.rulesAt > RULES_MS) this.showRules();
    });
    render(createElement(Board, { room: state }), this.board);
    if (options.links) render(createElement(FoldButton, {}), this.fold);
    render(
      createElement(Dialogs, {
        room: state,
        hasCards: options.hasCards === true,
        report: this.report,
        unban: (user) => this.moderation.unban(user),
        announce: (text) => this.send(text, undefined, 'announcement'),
      }),
      this.dialogs,
    );
    this.client = new ChatClient(room, recall('token'), {
      state: (now, node) => this.showState(now, node),
      event: (event) => this.show(event),
      settings: (values) => {
        state.settings.value = values;
      },
      begins: (offset) => {
        this.begins ??= offset;
      },
      hint: (hint) => {
        if (hint.type === 'moderation') state.revise();
        else if (hint.type === 'role_changed') void state.load();
        else if (hint.type === 'invited') void this.showInvitation();
        else if (!hint.allow) this.lines.system(t.notLetThrough);
      },
      user: (name, displayName) => this.setUser(name, displayName),
      error: (why) => this.fail(why),
      done: (entry, offset) =>
        entry.command.type === 'send'
          ? window.setTimeout(() => this.echo(entry, offset), ECHO_MS)
          : this.moderation.done(entry),
      refused: (entry, why) => this.refused(entry, why),
      waiting: (entries) => this.compose.setWaiting(entries),
      gap: () => this.lines.system(t.gap),
    });
    this.stops = [
      follow('token', (token) => this.client.login(token)), // another tab logged in or out
      earnPoints(state),
      state.you.subscribe(() => this.setOwner(this.owner)),
      state.you.subscribe((you) => {
        if (you?.ban) this.compose.ban(you.ban.until || Infinity, you.ban.reason);
      }),
      state.settings.subscribe((values) =>
        Object.entries(values).forEach(([name, value]) => this.set(name, value)),
      ),
    ];
  }

  close(): void {
    clearTimeout(this.troubleTimer);
    this.stops.forEach((stop) => stop());
    render(null, this.board);
    render(null, this.dialogs);
    render(null, this.rules);
    render(null, this.fold);
    this.lines.close();
    this.moderation.close();
    this.compose.close();
    this.client.close();
    replace(this.element);
  }

  /** While the chat is folded or off, `state` stays current, but no lines are drawn. */
  setHidden(isHidden: boolean): void {
    this.lines.setHidden(isHidden);
    if (isHidden) this.compose.picker.close();
  }

  readonly report = (user: string, offset: number): void => {
    void ask('POST', '/api/reports', {
      channel: this.room,
      user,
      offset,
      reason: 'chat',
      ticket: ticketOf(this.room),
    }).then((answer) => (answer.ok ? toast(t.reported) : this.fail(answer)));
  };

  setOwner(owner: string): void {
    this.owner = owner;
    const you = this.state.you.peek();
    const isModerator =
      this.user !== undefined && (this.user === owner || this.state.moderates.peek());
    this.element.classList.toggle('moderator', isModerator);
    this.element.classList.toggle('reader', !isModerator && this.user !== undefined);
    this.element.classList.toggle('loaded', you !== undefined);
    this.shield.hidden = !isModerator;
    this.lines.setUser(this.user);
    this.compose.setStanding(isModerator || you?.role === 'vip', you?.points ?? 0);
  }

  private async showInvitation(): Promise<void> {
    const { invitationLink } = await withTexts('invited_to_stage', import('./invited_to_stage'));
    const link = await invitationLink(this.room);
    if (link) this.lines.system(link);
  }

  private showRules(): void {
    if (this.user === undefined) return;
    this.rulesAt = Date.now();
    const close = () => {
      render(null, this.rules);
      this.compose.element.querySelector('textarea')?.focus();
    };
    render(
      createElement(UnreadRules, { room: this.state, user: this.user, turn: this.rulesAt, close }),
      this.rules,
    );
  }

  private send(text: string, replyTo?: number, style?: Command['style']): void {
    this.client.do({ type: 'send', text, reply_to: replyTo, style });
    this.lines.toBottom();
  }

  /** A sample may lack one's own message. */
  private echo({ command, nonce }: Entry, offset: number | undefined): void {
    const you = this.state.you.value;
    if (!you || offset === undefined || this.state.sampledAt.value === 0) return;
    const emotes = this.state.usableEmotes();
    this.lines.show({
      ...you,
      type: 'message',
      room: this.room,
      offset,
      time: this.state.now(),
      text: command.text ?? '',
      style: command.style,
      nonce,
      badges: [],
      emotes,
    });
  }

  private setUser(name: string | undefined, displayName: string): void {
    const before = this.user;
    this.user = name;
    if (name === undefined && recall('token') !== null) remember('token', null);
    this.setOwner(this.owner);
    if (before !== name) this.compose.setUser(name === undefined ? undefined : displayName);
  }

  private showState(state: 'connecting' | 'joined', node: string): void {
    this.status.className = `chat-status ${state}`;
    this.status.title = state === 'joined' ? t.connected : '';
    if (state !== 'joined') this.status.textContent = t.connecting;
    else this.status.textContent = origin() === location.origin ? '' : t.via(node);
    if (state === 'joined' && this.user === undefined) this.compose.setUser(undefined); // the expected log-in has ended
    this.compose.setConnected(state === 'joined');
    this.moderation.setConnected(state === 'joined');
    if (state === 'joined') void this.state.load().then(() => this.state.revise());
  }

  private set(setting: string, value: number): void {
    if (setting === 'slow') this.compose.setSlow(value);
    this.moderation.set(setting, value);
  }

  private show(e: RoomEvent, isUndo = false): void {
    if (e.type === 'undone') e.changes.forEach((change) => this.show(change, true));
    this.lines.show(e, isUndo);
    this.moderation.event(e);
    this.state.event(e, e.offset > (this.begins ?? -1));
    if (e.type === 'message' && e.user === this.user) this.compose.said(e.time);
    if (e.type === 'ban' && e.user === this.user) this.compose.ban(e.until || Infinity, e.reason);
    if (e.type === 'unban' && e.user === this.user) this.compose.ban(0);
  }

  private refused(entry: Entry, why: Refusal): void {
    if (why.code === 'held') this.lines.system(t.heldForReview);
    else if (entry.command.type === 'send') {
      this.compose.refuse(entry.command.text ?? '', why);
      this.fail(why);
    } else this.moderation.refused(entry, why);
  }

  private fail(why: Refusal): void {
    const text = refusalText(why);
    const wait =
      why.code === 'banned' && why.retry_ms ? t.writeAgainIn(clock(why.retry_ms / 1000)) : '';
    replace(
      this.trouble,
      h('bdi', {}, wait !== '' && /[\p{L}\p{N}]$/u.test(text) ? `${text}.` : text),
      ' ',
      wait,
    );
    this.trouble.hidden = false;
    clearTimeout(this.troubleTimer);
    this.troubleTimer = window.setTimeout(() => {
      this.trouble.hidden = true;
    }, TROUBLE_MS);
  }
}
