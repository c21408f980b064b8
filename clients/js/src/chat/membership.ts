// A client's place in one room. After each break it joins behind the last offset that it has seen,
// so no event is missed and none comes twice. It also notices when the room does not arrive.
import { backoffMs } from '../net/backoff.js';
import { newNonce } from '../net/nonce.js';
import { Stall } from '../net/stall.js';
import { isPassing, type Answer, type Joined, type Refusal } from './answers.js';
import type { Connection, Member } from './connection.js';
import type { Hint, RoomEvent } from './events.js';
import { Outbox, type Entry } from './outbox.js';
import { Questions, type Outcome } from './questions.js';

export interface MembershipEvents {
  state(state: 'connecting' | 'joined', node: string): void;
  event(event: RoomEvent): void;
  /** The room's settings as it was joined. Later changes are events. */
  settings(values: Record<string, number>): void;
  user(name: string | undefined, displayName: string): void;
  /** An error that is about no command of the outbox. */
  error(why: Refusal): void;
  /** The room or the token was refused, and every other server would refuse it too. */
  excluded(why: Refusal): void;
  /** What became of a command, in the end. */
  done(entry: Entry, offset?: number): void;
  refused(entry: Entry, why: Refusal): void;
  /** What waits to be sent has changed. */
  waiting(entries: Entry[]): void;
  /** The events above `after`, up to `until`, are no longer to be had. */
  gap(after: number, until: number): void;
  hint(hint: Hint): void;
  /** All events after this offset will follow. */
  begins(offset: number): void;
}

export interface Start {
  /** Resume behind this offset. */
  after?: number;
  /** Without `after`: begin with so many earlier events, up to 100. */
  history?: number;
  /** In a very busy room, receive only a part of the messages. */
  sample?: boolean;
  /** A message waits for slow mode, and is not refused. */
  waitsForSlowMode?: boolean;
}

const SEARCHES = { firstMs: 2500, maxMs: 60_000, factor: 1.6 };
const REJOINS = { firstMs: 500, maxMs: 5000 };
const LEAVING_MS = 30_000;

export class Membership implements Member {
  readonly outbox: Outbox;
  isJoined = false;
  private last = -1; // the newest event that was passed on
  private begins: number | undefined; // what follows this offset is sent to us
  private joinNonce = '';
  private joinTries = 0;
  private rejoin: ReturnType<typeof setTimeout> | undefined;
  private isStalled = false; // the server has said that it does not receive the room
  private isEnded = false;
  /** While the room is being left: ends it if the outbox is empty. */
  private leaveIfEmpty: (() => void) | undefined;
  private readonly questions = new Questions((command) => this.tell(command));
  private readonly stall = new Stall(SEARCHES, (round) =>
    this.connection.search(this.room, round, this.outbox.size > 0),
  );

  constructor(
    private readonly connection: Connection,
    readonly room: string,
    private readonly start: Start,
    public events: Partial<MembershipEvents>,
  ) {
    this.begins = start.after ?? undefined; // a stored offset may be null
    this.outbox = new Outbox(start.waitsForSlowMode ?? false, {
      tell: (command) => this.tell(command),
      done: (entry, offset) => {
        this.noteProgress();
        this.events.done?.(entry, offset);
      },
      refused: (entry, why) => {
        this.noteProgress();
        this.events.refused?.(entry, why);
      },
      changed: () => {
        this.watchDelivery();
        this.events.waiting?.(this.outbox.waiting());
        this.leaveIfEmpty?.();
      },
    });
    connection.add(this);
  }

  /** Where a later client can resume. undefined: the room has not been joined yet. */
  get offset(): number | undefined {
    return this.begins === undefined ? undefined : Math.max(this.last, this.begins);
  }

  /** A request that is not repeated. */
  ask<T>(command: object, nonce?: string): Promise<Outcome<T>> {
    const asked = this.questions.ask<T>(command, nonce);
    if (this.isEnded || !this.connection.isOpen) this.questions.giveUp();
    return asked;
  }

  /** Leaves the room once `changes` have ended and the outbox is empty, or else after 30 s. */
  leave(changes: Promise<unknown>[] = []): Promise<void> {
    return new Promise((done) => {
      const end = () => {
        clearTimeout(timer);
        this.end();
        done();
      };
      const timer = setTimeout(end, LEAVING_MS);
      const watchOutbox = () => {
        this.leaveIfEmpty = () => {
          if (this.outbox.size === 0) end();
        };
        this.leaveIfEmpty();
      };
      if (changes.length === 0) watchOutbox();
      else void Promise.allSettled(changes).then(watchOutbox);
    });
  }

  /** Leaves the room at once. */
  end(): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.isJoined = false;
    clearTimeout(this.rejoin);
    this.outbox.pause();
    this.questions.giveUp();
    this.connection.remove(this);
  }

  opened(): void {
    this.join();
    this.watchDelivery();
  }

  disconnected(): void {
    this.isJoined = false;
    clearTimeout(this.rejoin);
    this.stall.reconnected();
    this.outbox.pause();
    this.questions.giveUp();
    this.events.state?.('connecting', this.connection.node);
  }

  awaits(nonce: string): boolean {
    return nonce === this.joinNonce || this.questions.has(nonce) || this.outbox.awaits(nonce);
  }

  answer(a: Answer): void {
    if (a.type === 'error' && a.code === 'bad_token') {
      this.events.user?.(undefined, '');
      this.events.excluded?.(a);
    }
    if (this.isEnded || this.questions.answer(a)) return;
    switch (a.type) {
      case 'authed':
        return this.events.user?.(a.user, a.display_name);
      case 'joined':
        return this.onJoined(a);
      case 'delivery':
        this.isStalled = a.stalled;
        return this.watchDelivery();
      case 'history':
        // With another nonce, it is the late answer to a question.
        if (!a.nonce || a.nonce === this.joinNonce) a.items.forEach((item) => this.see(item));
        return;
      case 'lagged':
        this.last = Math.max(this.last, a.offset);
        return this.join();
      case 'moderation':
      case 'role_changed':
      case 'invited':
      case 'reviewed':
        return this.events.hint?.(a);
      case 'ack':
        return this.outbox.acked(a.nonce, a.offset);
      case 'error':
        return this.onError(a, a.nonce);
      default:
        if ('offset' in a) this.see(a);
    }
  }

  private tell(command: object): void {
    this.connection.tell({ ...(command as { type: string }), room: this.room });
  }

  private join(): void {
    const { offset, start } = this;
    this.joinNonce = newNonce();
    this.tell({
      type: 'join',
      nonce: this.joinNonce,
      sample: start.sample ?? false,
      stalls: true,
      ...(offset === undefined ? { history: start.history ?? 0 } : { after: offset }),
    });
  }

  private onJoined({ offset, resumed, stalled, settings, slow }: Joined): void {
    const { connection, offset: after } = this;
    this.events.settings?.(settings ?? { slow });
    this.isStalled = stalled === true;
    this.isJoined = true;
    this.joinTries = 0;
    connection.noteJoined();
    // The log-in of a cookie has ended.
    if (!connection.isAuthed && connection.token === undefined) this.events.user?.(undefined, '');
    if (!resumed) this.last = Math.min(this.last, offset); // a relay may have sent a false offset
    this.begins = Math.max(offset, this.last);
    if (after !== undefined && !resumed) this.events.gap?.(after, offset);
    this.events.begins?.(this.begins);
    this.events.state?.('joined', connection.node);
    if (!this.isEnded) this.outbox.open();
    this.watchDelivery();
  }

  private see(event: RoomEvent): void {
    if (event.offset <= this.last || this.isEnded) return;
    this.last = event.offset;
    this.events.event?.(event);
    if (event.type === 'message' && event.nonce) this.outbox.acked(event.nonce, event.offset);
  }

  private onError(why: Refusal, nonce: string | undefined): void {
    if (this.outbox.failed(nonce, why)) return;
    this.events.error?.(why);
    const isRemoved = !nonce && why.code === 'room_not_found';
    if (nonce === this.joinNonce || isRemoved) this.onJoinRefused(why);
  }

  private onJoinRefused(why: Refusal): void {
    if (!isPassing(why)) {
      this.stall.end();
      this.events.excluded?.(why);
    } else if (why.code === 'unavailable' && !this.connection.hasJoined) {
      this.connection.drop(true); // a node that is still starting lets nobody in, but another does
    } else {
      this.isJoined = false;
      this.watchDelivery();
      this.rejoin = setTimeout(() => this.join(), backoffMs(REJOINS, this.joinTries++));
    }
  }

  private watchDelivery(): void {
    const isWaiting = this.isStalled || !this.isJoined || this.outbox.awaitsAnswer();
    if (isWaiting && !this.isEnded) this.stall.begin();
    else this.stall.end();
  }

  private noteProgress(): void {
    this.stall.end();
    this.watchDelivery();
  }
}
