// A chat room as a program sees it: typed events, and a promise for each request.
import { CLOSED, WeirError } from '../error.js';
import { backoffMs } from '../net/backoff.js';
import { newNonce } from '../net/nonce.js';
import { isPassing, type Refusal } from './answers.js';
import { checked } from './check.js';
import type { Connection } from './connection.js';
import type { Hint, Page, RoomEvent, State } from './events.js';
import { Listeners } from './listeners.js';
import { Membership, type Start } from './membership.js';
import type { Command, Entry } from './outbox.js';

export type RoomOptions = Start;

type Typed<E extends { type: string }> = { [T in E['type']]: E & { type: T } };

/** What `room.on` passes to a listener, by the name of the event. */
export type RoomEvents = Typed<RoomEvent | Hint> & {
  /** Every event of the room's sequence, also of types that this library does not know. */
  event: RoomEvent;
  /** The room was joined, at first or after a break. All events above `offset` follow. */
  joined: { node: string; offset: number };
  /** The connection broke. The room connects again by itself. */
  disconnected: { node: string };
  /** The events above `after`, up to `until`, are no longer to be had. */
  gap: { after: number; until: number };
  /** The room has ended, because the token or the room was refused. */
  error: WeirError;
};

export interface Ack {
  /** Of the event that the request has caused. It may be missing for a repeated request. */
  offset: number | undefined;
}

export interface RoomHost {
  sleep(ms: number): Promise<void>;
  /** The site recognises each repeated change by its nonce. */
  actsOnce(): Promise<boolean>;
  report(error: unknown): void;
  ended(room: Room): void;
}

interface Promised<T> {
  resolve(value: T): void;
  reject(error: WeirError): void;
}

const WAITING_MAX = 10_000;
const FULL = { code: 'outbox_full', message: `${WAITING_MAX} requests are waiting already` };
const ASK_TRIES = 10;
const ASK_PAUSES = { firstMs: 500, maxMs: 5000 };
// These change nothing, so they are asked again after a break.
const READS = 'history state holders bans held filters try_filter log card'.split(' ');

export class Room {
  /** Resolves at the first join. It is rejected if the token or the room is refused. */
  readonly ready: Promise<void>;
  /** The name of the token's user, once the room is ready. */
  user: string | undefined;
  private readonly membership: Membership;
  private readonly listeners: Listeners;
  private readonly commands = new Map<Entry, Promised<Ack>>();
  private readonly awaitingJoin: Promised<void>[] = [];
  /** The open requests of `ask`, and their types. */
  private readonly asking = new Map<Promise<unknown>, string>();
  private hasBeenJoined = false;
  private isConnected = false;
  /** A token without the scope for chat only reads. */
  private logInRefusal: Refusal | undefined;
  private ending: WeirError | undefined;
  private closing: Promise<void> | undefined;

  /** Programs call `site.room`. */
  constructor(
    readonly name: string,
    options: RoomOptions,
    connection: Connection,
    private readonly host: RoomHost,
  ) {
    this.listeners = new Listeners(host.report);
    const start = { waitsForSlowMode: true, ...options };
    this.membership = new Membership(connection, name, start, {
      state: (state, node) => this.onState(state === 'joined', node),
      event: (event) => {
        this.emit(event.type, event);
        this.emit('event', event);
      },
      hint: (hint) => {
        if (hint.type === 'role_changed') this.learnPace();
        this.emit(hint.type, hint);
      },
      error: (why) => {
        if (why.code === 'forbidden') this.logInRefusal = why;
      },
      gap: (after, until) => this.emit('gap', { after, until }),
      user: (user) => (this.user = user),
      excluded: (why) => this.fail(why),
      done: (entry, offset) => this.take(entry)?.resolve({ offset }),
      refused: (entry, why) => this.take(entry)?.reject(this.errorOf(why)),
    });
    this.ready = this.joined();
  }

  /** Pass it as `after` to continue here, also in another process. */
  get offset(): number | undefined {
    return this.membership.offset;
  }

  on<T extends keyof RoomEvents>(type: T, listener: (event: RoomEvents[T]) => unknown): this {
    this.listeners.add(type, listener);
    return this;
  }

  off<T extends keyof RoomEvents>(type: T, listener: (event: RoomEvents[T]) => unknown): this {
    this.listeners.remove(type, listener);
    return this;
  }

  /** Messages go out in order, as fast as the room allows, and each appears once. */
  send(text: string, options: Pick<Command, 'reply_to' | 'style'> = {}): Promise<Ack> {
    return this.do({ type: 'send', text }, options);
  }

  /** Without `seconds`, the ban is permanent. */
  ban(
    user: string,
    options: Pick<Command, 'seconds' | 'reason' | 'must_exist'> = {},
  ): Promise<Ack> {
    return this.do({ type: 'ban', user: user.toLowerCase() }, options);
  }

  unban(user: string, options: Pick<Command, 'timeout'> = {}): Promise<Ack> {
    return this.do({ type: 'unban', user: user.toLowerCase() }, options);
  }

  /** Deletes the message at this offset. */
  delete(offset: number): Promise<Ack> {
    return this.do({ type: 'delete', offset });
  }

  restore(offset: number): Promise<Ack> {
    return this.do({ type: 'restore', offset });
  }

  /** 0 ends slow mode. */
  slow(seconds: number): Promise<Ack> {
    return this.do({ type: 'slow', seconds });
  }

  set(setting: string, value: number): Promise<Ack> {
    return this.do({ type: 'set', setting, value });
  }

  /** Earlier events, the oldest first. They do not go to the listeners. */
  history(options: { before?: number; limit?: number } = {}): Promise<Page<RoomEvent>> {
    return this.ask('history', options);
  }

  state(): Promise<State> {
    return this.ask('state');
  }

  /** Any other request. At a site before 0.6, a change whose answer is lost is not repeated. */
  ask<T = Ack>(type: string, fields: object = {}): Promise<T> {
    const asked = this.askRepeatedly<T>(type, fields);
    this.asking.set(asked, type);
    return asked.finally(() => this.asking.delete(asked));
  }

  /** No more events come. What waits to be sent gets up to 30 s, and is rejected after that. */
  close(): Promise<void> {
    const changes = [...this.asking].flatMap(([asked, type]) =>
      READS.includes(type) ? [] : [asked],
    );
    this.closing ??= this.membership.leave(changes).then(() => {
      this.ready.catch(() => undefined);
      this.end(CLOSED);
    });
    return this.closing;
  }

  private async askRepeatedly<T>(type: string, fields: object): Promise<T> {
    const request = checked(fields, { type });
    const nonce = newNonce();
    const isRepeatable = READS.includes(type) || (await this.host.actsOnce());
    for (let tries = 1; ; tries++) {
      await this.joined();
      const outcome = await this.membership.ask<T>(request, nonce);
      if (outcome.ok) return outcome.value;
      const isUnknown = ['no_connection', 'unknown_outcome'].includes(outcome.code);
      const mayRepeat = isUnknown ? isRepeatable : isPassing(outcome);
      if (!mayRepeat || tries === ASK_TRIES) throw this.errorOf(outcome);
      await this.host.sleep(outcome.retry_ms ?? backoffMs(ASK_PAUSES, tries - 1));
    }
  }

  private do(fields: Command, options: object = {}): Promise<Ack> {
    return new Promise((resolve, reject) => {
      if (this.ending) throw this.ending;
      if (this.closing) throw new WeirError(CLOSED);
      if (this.commands.size >= WAITING_MAX) throw new WeirError(FULL);
      const command = checked(options, fields);
      this.commands.set(this.membership.outbox.add(command), { resolve, reject });
    });
  }

  private take(entry: Entry): Promised<Ack> | undefined {
    const promised = this.commands.get(entry);
    this.commands.delete(entry);
    return promised;
  }

  private joined(): Promise<void> {
    if (this.ending) return Promise.reject(this.ending);
    if (this.membership.isJoined) return Promise.resolve();
    return new Promise((resolve, reject) => this.awaitingJoin.push({ resolve, reject }));
  }

  private emit(type: string, value: unknown): void {
    if (!this.closing) this.listeners.emit(type, value);
  }

  private onState(isJoined: boolean, node: string): void {
    const wasConnected = this.isConnected;
    this.isConnected = isJoined;
    if (!isJoined) {
      if (wasConnected) this.emit('disconnected', { node });
      return;
    }
    this.hasBeenJoined = true;
    this.learnPace();
    this.awaitingJoin.splice(0).forEach(({ resolve }) => resolve());
    this.emit('joined', { node, offset: this.offset });
  }

  private learnPace(): void {
    const { membership } = this;
    if (this.user === undefined) return;
    void membership.ask<State>({ type: 'state' }).then((outcome) => {
      if (outcome.ok) membership.outbox.pace = outcome.value.pace;
    });
  }

  private errorOf(why: Refusal): WeirError {
    return new WeirError(why.code === 'unauthorized' ? (this.logInRefusal ?? why) : why);
  }

  /** The error must reach somebody. If nobody waits for it, it is an unhandled rejection. */
  private fail(why: Refusal): void {
    if (this.ending) return;
    const isAwaited = this.commands.size > 0 || this.asking.size > 0;
    const error = this.end({ ...why, message: `room ${this.name}: ${why.message}` });
    if (this.listeners.emit('error', error) || isAwaited || this.closing)
      this.ready.catch(() => undefined);
    else if (this.hasBeenJoined) void Promise.reject(error);
  }

  private end(why: Refusal): WeirError {
    const error = (this.ending ??= new WeirError(why));
    this.membership.end();
    this.membership.outbox.refuseAll(why);
    this.awaitingJoin.splice(0).forEach(({ reject }) => reject(error));
    this.host.ended(this);
    return error;
  }
}
