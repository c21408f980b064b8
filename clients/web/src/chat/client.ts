// One room over WebSocket (docs/reference/chat.md). A connection that breaks is made again, at the next node when this one is gone, and goes on
// behind the last offset seen: nothing is missed, nothing comes twice. What was not acknowledged is sent again under its nonce,
// which the room counts once. The client also leaves a server that answers but delivers nothing, if another one has the room.
import { backoffMs, jittered } from 'weir-client/net/backoff';
import { isSampled } from '../net/crowd';
import * as delivery from '../net/delivery';
import { Heartbeat } from 'weir-client/net/heartbeat';
import * as nodes from '../net/nodes';
import { cookieUser, ownChannels, pass, passFor, replacements } from '../net/pass';
import { Stall, type Round } from 'weir-client/net/stall';
import { ticketOf } from '../net/tickets';
import type { Hint, RoomEvent } from 'weir-client/chat/events';
import { Outbox, type Command, type Entry, type Refusal } from './outbox';
import { askAtOwnAddress, PROTOCOL } from './own_address';
import { serverWithRoom } from './probe';
import { Questions, type Outcome } from './questions';

type Answer =
  | RoomEvent
  | { type: 'welcome'; node: string }
  | { type: 'authed'; user: string; display_name: string }
  | {
      type: 'joined';
      room: string;
      offset: number;
      resumed: boolean;
      slow: number;
      stalled?: boolean;
      /** Not from nodes of the first version. */ settings?: Record<string, number>;
    }
  | { type: 'history'; room: string; more: boolean; items: RoomEvent[] }
  | { type: 'lagged'; room: string; offset: number }
  | { type: 'delivery'; room: string; stalled: boolean }
  | Hint
  | { type: 'ack'; room: string; nonce: string; offset: number }
  | ({ type: 'error'; nonce?: string } & Refusal);

export interface ChatEvents {
  state(state: 'connecting' | 'joined', node: string): void;
  event(event: RoomEvent): void;
  /** The room's settings as it was joined. Later changes are events. */
  settings(values: Record<string, number>): void;
  user(name: string | undefined, displayName: string): void;
  /** An error that is about no command of the outbox. */
  error(why: Refusal): void;
  /** What became of a command, in the end. */
  done(entry: Entry, offset?: number): void;
  refused(entry: Entry, why: Refusal): void;
  /** What waits to be sent has changed. */
  waiting(entries: Entry[]): void;
  /** Something between what was shown and what follows is no longer to be had. */
  gap(): void;
  hint(hint: Hint): void;
  /** All events after this offset will follow. */
  begins(offset: number): void;
}

const silent = () => undefined;
const SILENT: ChatEvents = {
  state: silent,
  event: silent,
  settings: silent,
  user: silent,
  error: silent,
  done: silent,
  refused: silent,
  gap: silent,
  waiting: silent,
  hint: silent,
  begins: silent,
};

const HISTORY = 50;
const RECONNECTS = { firstMs: 500, maxMs: 5000 };
const STABLE_MS = 5000; // a connection that ends sooner after its join counts as a failed attempt
const SEARCHES = { firstMs: 2500, maxMs: 60_000, factor: 1.6 };
const DETOUR_MS = 120_000;
// Closed for what this client did or asked for: the node is well.
const OWN_DOING = new Set([1000, 1008, 1009]);
const LEAVING_MS = 30_000;

export class ChatClient {
  private socket: WebSocket | undefined;
  private from = '';
  private last = -1; // newest event shown
  private begins: number | undefined; // what follows this offset is sent to us
  private tries = 0;
  private joined = false;
  private isAuthed = false; // on this connection
  private readonly unwatchLogIn = replacements.subscribe(() => {
    if (this.socket) this.drop(this.socket, false);
  });
  private hasCredential = false; // this connection has sent a token or a pass
  private readonly unwatchPass: () => void;
  private readonly unfollow: () => void;
  private isRouted = false; // this connection follows the channel's route
  private closed = false;
  private node = '';
  private readonly outbox: Outbox;
  private readonly questions = new Questions((command) =>
    this.tell({ ...command, room: this.room }),
  );
  private events: ChatEvents;
  private beat: Heartbeat | undefined;
  private retry: number | undefined;
  private joinedAt = 0;
  private isStalled = false; // the server has said that it does not receive the room
  private readonly stall = new Stall(SEARCHES, (round) => this.search(round));
  /** Replaces a stalled server, for the chat alone. */
  private detour: { from: string; to: string } | undefined;
  private detourTimer: number | undefined;

  constructor(
    private readonly room: string,
    private token: string | null,
    events: Partial<ChatEvents>,
    private readonly start: { history: number; after?: number; sample?: boolean } = {
      history: HISTORY,
    },
  ) {
    this.events = { ...SILENT, ...events };
    this.begins = start.after;
    this.outbox = new Outbox(room, {
      tell: (command) => this.tell(command),
      done: (entry, offset) => {
        this.noteProgress();
        this.events.done(entry, offset);
      },
      refused: (entry, why) => {
        this.noteProgress();
        this.events.refused(entry, why);
      },
      changed: () => {
        this.watchDelivery();
        this.events.waiting(this.outbox.waiting());
      },
    });
    window.addEventListener('online', this.onWake);
    document.addEventListener('visibilitychange', this.onWake);
    window.addEventListener('beforeunload', this.onUnload);
    this.unwatchPass = pass.subscribe(() => this.usePass());
    this.unfollow = delivery.follow(room, () => this.move());
    const steering = delivery.steering(room);
    if (steering)
      void steering.then(() => {
        if (!this.closed && !this.socket) this.open();
      });
    else this.open();
  }

  /** Leaves the room, as soon as what was typed or decided has been sent. */
  close(): void {
    const isEmpty = () => this.outbox.waiting().length === 0;
    this.events = {
      ...SILENT,
      waiting: () => {
        if (isEmpty()) this.end();
      },
    };
    if (isEmpty()) this.end();
    else window.setTimeout(() => this.end(), LEAVING_MS);
  }

  private end(): void {
    if (this.closed) return;
    this.closed = true;
    window.removeEventListener('online', this.onWake);
    document.removeEventListener('visibilitychange', this.onWake);
    window.removeEventListener('beforeunload', this.onUnload);
    this.unwatchPass();
    this.unwatchLogIn();
    this.unfollow();
    this.beat?.stop();
    clearTimeout(this.retry);
    clearTimeout(this.detourTimer);
    this.stall.end();
    this.outbox.pause();
    this.socket?.close();
  }

  /** The browser asks before it closes a page that has unsent messages or actions. */
  private readonly onUnload = (e: BeforeUnloadEvent) => {
    if (this.outbox.waiting().length === 0) return;
    e.preventDefault();
    e.returnValue = true; // for browsers that do not know preventDefault here
  };

  /** The network is back or somebody looks at the page again. Timers may have been held up for minutes. */
  private readonly onWake = (e: Event) => {
    if (e.type === 'visibilitychange' && document.hidden) return;
    if (this.socket) this.beat?.check();
    else this.open();
  };

  /** The pass may arrive after the page has moved to another node. */
  private usePass(): void {
    const { socket } = this;
    const lacksPass =
      socket?.readyState === WebSocket.OPEN &&
      !this.hasCredential &&
      passFor(this.from) !== undefined;
    const mustLeaveRelay = this.isRouted && nodes.hasRelays.peek() && !this.mayUseRelay();
    if (socket && (lacksPass || mustLeaveRelay)) this.drop(socket, false);
    else if (!this.isRouted) this.move();
  }

  /** A relay gets no cookie, so a user stays at the node until there is a pass for relays. */
  private mayUseRelay(): boolean {
    if (this.token !== null) return true;
    if (ownChannels.peek().includes(this.room)) return false;
    return pass.peek()?.suitsRelays ?? cookieUser() === undefined;
  }

  private move(): void {
    if (!this.socket || !nodes.hasRelays.peek() || !this.mayUseRelay()) return;
    if (this.withDetour(delivery.origin(this.room)) === this.from) this.isRouted = true;
    else this.drop(this.socket, false);
  }

  /** Logs in with another token, or out with null: a new connection, the same place in the room. */
  login(token: string | null): void {
    this.token = token;
    this.outbox.refuseAll({ code: 'logged_out', message: 'Not sent: you logged out.' });
    if (token === null) this.events.user(undefined, '');
    this.tries = 0;
    if (this.socket) this.drop(this.socket, false);
  }

  /** Sends a message, or acts as a moderator: now, or as soon as there is a connection. */
  do(command: Command): Entry {
    return this.outbox.add(command);
  }

  /** Takes a command back. False: it is on its way already. */
  cancel(entry: Entry): boolean {
    return this.outbox.cancel(entry);
  }

  /** A request that is not repeated, unless it needs the cookie and the page's own address answers. */
  async ask<T = object>(command: object): Promise<Outcome<T>> {
    const asked = this.questions.ask<T>(command);
    if (this.socket?.readyState !== WebSocket.OPEN) this.questions.giveUp();
    const outcome = await asked;
    if (outcome.ok || outcome.code !== 'cookie_required' || !(await nodes.answers(location.origin)))
      return outcome;
    return askAtOwnAddress<T>({ ...command, room: this.room, ticket: ticketOf(this.room) });
  }

  private tell(command: object): void {
    if (this.socket?.readyState === WebSocket.OPEN)
      this.socket.send(JSON.stringify({ ...command, ticket: ticketOf(this.room) }));
  }

  private open(): void {
    clearTimeout(this.retry);
    this.events.state('connecting', this.node);
    this.isRouted = this.mayUseRelay();
    this.from = this.withDetour(this.usualOrigin());
    const socket = new WebSocket(`${this.from.replace(/^http/, 'ws')}/chat`, PROTOCOL);
    this.socket = socket;
    this.joined = false;
    this.isAuthed = false;
    const beat = new Heartbeat(
      () => this.tell({ type: 'ping' }),
      () => this.drop(socket, true),
    );
    this.beat = beat;
    socket.onopen = () => {
      const token = this.token ?? passFor(this.from);
      this.hasCredential = token !== undefined;
      if (token !== undefined) this.tell({ type: 'auth', token });
      this.join();
      this.watchDelivery();
    };
    socket.onmessage = (e) => {
      if (socket !== this.socket) return;
      beat.heard();
      this.answer(JSON.parse(String(e.data)) as Answer);
    };
    socket.onclose = (e) => this.drop(socket, !OWN_DOING.has(e.code));
  }

  private drop(socket: WebSocket, isNodesFault: boolean): void {
    if (socket !== this.socket || this.closed) return;
    this.beat?.stop();
    this.socket = undefined;
    socket.close();
    this.stall.reconnected();
    if (isNodesFault) this.detour = undefined;
    if (this.joined && (!isNodesFault || Date.now() - this.joinedAt > STABLE_MS)) this.tries = 0;
    this.joined = false;
    this.outbox.pause();
    this.questions.giveUp();
    this.events.state('connecting', this.node);
    // At once the first time, on another node; then more and more patiently, never all viewers at the same moment.
    const wait = this.tries === 0 ? 0 : backoffMs(RECONNECTS, this.tries - 1);
    this.tries++;
    const reopen = () => {
      if (this.closed || this.socket) return;
      clearTimeout(this.retry);
      this.retry = window.setTimeout(() => this.open(), wait);
    };
    if (!isNodesFault) reopen();
    else if (this.isRouted) void delivery.failed(this.from, this.room).then(reopen);
    else void nodes.failed(this.from).then(reopen);
  }

  private usualOrigin(): string {
    return this.isRouted ? delivery.origin(this.room) : nodes.origin();
  }

  /** The servers that may get this client's credentials, without `from`. */
  private others(from: string): string[] {
    return this.isRouted
      ? delivery.others(this.room, from)
      : nodes.trusted().filter((other) => other !== from);
  }

  private withDetour(origin: string): string {
    const { detour } = this;
    return detour?.from === origin && this.others(origin).includes(detour.to) ? detour.to : origin;
  }

  private watchDelivery(): void {
    const awaitsAnswer = !this.joined || this.outbox.waiting().some((entry) => entry.isSent);
    if (!this.closed && (this.isStalled || awaitsAnswer)) this.stall.begin();
    else this.stall.end();
  }

  private noteProgress(): void {
    this.stall.end();
    this.watchDelivery();
  }

  /** Nodes are not sized for the relays' audience, so the first rounds ask only relays. */
  private candidates(round: Round): string[] {
    const peers = this.isRouted ? delivery.peers(this.room, this.from) : [];
    return round.number < peers.length ? peers : this.others(this.from);
  }

  /** Behind a load balancer, the same address leads to other servers. */
  private async search(round: Round): Promise<void> {
    const { socket } = this;
    if (!socket || socket.readyState !== WebSocket.OPEN) return;
    if (this.outbox.waiting().length === 0 && !isSampled(this.room, round)) return;
    const to = round.choose(this.candidates(round)) ?? this.from;
    const name = await serverWithRoom(to, this.room, this.token);
    const isSame = to === this.from && name === this.node; // a repeated command would only add to its load
    if (name === undefined || isSame || round.isOutdated()) return;
    if (this.from === nodes.origin()) void nodes.leaveIfUnready();
    this.detour = { from: this.usualOrigin(), to };
    clearTimeout(this.detourTimer);
    this.detourTimer = window.setTimeout(() => {
      this.detour = undefined;
      this.move();
    }, jittered(DETOUR_MS));
    this.drop(socket, false);
  }

  private join(): void {
    const where =
      this.begins === undefined
        ? { history: this.start.history }
        : { after: Math.max(this.last, this.begins) };
    this.tell({
      type: 'join',
      room: this.room,
      sample: this.start.sample ?? true,
      stalls: true,
      ...where,
    });
  }

  private answer(a: Answer): void {
    if (this.questions.answer(a)) return;
    switch (a.type) {
      case 'welcome':
        this.node = a.node;
        break;
      case 'authed':
        this.isAuthed = true;
        this.events.user(a.user, a.display_name);
        break;
      case 'joined':
        this.events.settings(a.settings ?? { slow: a.slow });
        this.isStalled = a.stalled === true;
        this.onJoined(a.offset, a.resumed);
        this.watchDelivery();
        break;
      case 'delivery':
        this.isStalled = a.stalled;
        this.watchDelivery();
        break;
      case 'history':
        a.items.forEach((item) => this.see(item));
        break;
      case 'lagged':
        this.last = Math.max(this.last, a.offset);
        this.join();
        break;
      case 'moderation':
      case 'role_changed':
      case 'reviewed':
        this.events.hint(a);
        break;
      case 'ack':
        this.outbox.acked(a.nonce, a.offset);
        break;
      case 'error':
        this.onError(a, a.nonce);
        break;
      default:
        if ('offset' in a) this.see(a);
    }
  }

  private onJoined(offset: number, resumed: boolean): void {
    this.joined = true;
    this.joinedAt = Date.now();
    if (!this.isAuthed && this.token === null) this.events.user(undefined, ''); // the page's log-in has ended
    if (this.begins !== undefined && !resumed) this.events.gap();
    if (!resumed) this.last = Math.min(this.last, offset); // a relay may have sent a false offset
    this.begins = Math.max(offset, this.last);
    this.events.begins(this.begins);
    this.events.state('joined', this.node);
    this.outbox.open();
  }

  private see(event: RoomEvent): void {
    if (event.offset <= this.last) return;
    this.last = Math.max(event.offset, this.last);
    this.events.event(event);
    if (event.type === 'message' && event.nonce) this.outbox.acked(event.nonce);
  }

  private onError(why: Refusal, nonce: string | undefined): void {
    if (why.code === 'bad_token') {
      this.token = null;
      this.hasCredential = false;
      this.events.user(undefined, '');
    }
    if (this.outbox.failed(nonce, why)) return;
    this.events.error(why);
    if (!this.joined && why.code !== 'unavailable') this.stall.end(); // every server would refuse the join
    // A node that is still starting cannot let anyone in: another can.
    if (why.code === 'unavailable' && !this.joined) this.socket?.close(4000);
  }
}
