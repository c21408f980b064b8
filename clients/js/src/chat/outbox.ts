// Commands on their way to a room. Messages keep their order, and moderating actions theirs: of
// each kind, the next one goes out when the room has answered the one before. So an action never
// waits for a paced message. While there is no connection, all wait. Nothing is dropped silently:
// every command ends as done, refused or taken back.
import { backoffMs } from '../net/backoff.js';
import { newNonce } from '../net/nonce.js';
import { isPassing, type Refusal } from './answers.js';
import type { Pace } from './events.js';

export interface Command {
  type: 'send' | 'ban' | 'unban' | 'delete' | 'restore' | 'slow' | 'set';
  text?: string;
  style?: 'action' | 'announcement';
  reply_to?: number;
  reason?: string;
  user?: string;
  seconds?: number;
  /** Of `ban`: a mistyped name is refused. */
  must_exist?: boolean;
  /** Of `unban`: it leaves a permanent ban. */
  timeout?: boolean;
  offset?: number;
  setting?: string;
  value?: number;
}

export interface Entry {
  readonly nonce: string;
  readonly command: Command;
  readonly since: number;
  /** On the wire: it can't be taken back any more. */
  isSent: boolean;
}

export interface OutboxEvents {
  /** Sends a command over the connection. */
  tell(command: object): void;
  done(entry: Entry, offset?: number): void;
  refused(entry: Entry, why: Refusal): void;
  /** An entry was added, sent or removed. */
  changed(): void;
}

interface Lane {
  entries: Entry[];
  timer: ReturnType<typeof setTimeout> | undefined;
}

const RETRIES = { firstMs: 500, maxMs: 5000, factor: 1.4 };
const RATE_MS = 1050;
const SILENCE_MS = 15_000;
const ATTEMPTS_MAX = 16; // of an action; messages are never given up
// What the command asked for is so already: the answer to the first attempt got lost.
const SAME: Partial<Record<Command['type'], string>> = {
  delete: 'exists',
  restore: 'not_found',
  unban: 'not_found',
};

export class Outbox {
  /** While it is unknown, only refusals slow the messages down. */
  pace: Pace | undefined;
  /** When the whole burst of the pace is available again. */
  private restedAt = 0;
  private readonly messages: Lane = { entries: [], timer: undefined };
  private readonly actions: Lane = { entries: [], timer: undefined };
  private isOpen = false;
  private readonly attempts = new Map<string, number>();

  constructor(
    private readonly waitsForSlowMode: boolean,
    private readonly events: OutboxEvents,
  ) {}

  add(command: Command): Entry {
    const entry = { nonce: newNonce(), command, since: Date.now(), isSent: false };
    const lane = command.type === 'send' ? this.messages : this.actions;
    lane.entries.push(entry);
    if (lane.entries.length === 1) this.next(lane);
    this.events.changed();
    return entry;
  }

  /** Takes back what has not been sent. False: too late. */
  cancel(entry: Entry): boolean {
    return !entry.isSent && this.take(entry.nonce) !== undefined;
  }

  /** All that waits, the oldest first. */
  waiting(): Entry[] {
    return [...this.actions.entries, ...this.messages.entries].sort((a, b) => a.since - b.since);
  }

  get size(): number {
    return this.actions.entries.length + this.messages.entries.length;
  }

  /** A command is on the wire. */
  awaitsAnswer(): boolean {
    return [this.actions, this.messages].some((lane) => lane.entries[0]?.isSent);
  }

  awaits(nonce: string): boolean {
    return this.laneOf(nonce) !== undefined;
  }

  /** The room is joined. What had no answer is sent again under its nonce, which counts once. */
  open(): void {
    if (this.isOpen) return;
    this.isOpen = true;
    for (const lane of [this.actions, this.messages]) this.next(lane);
    this.events.changed();
  }

  pause(): void {
    this.isOpen = false;
    for (const lane of [this.actions, this.messages]) clearTimeout(lane.timer);
    this.events.changed();
  }

  /** Everything is refused, as after logging out. */
  refuseAll(why: Refusal): void {
    const entries = this.waiting();
    this.actions.entries = [];
    this.messages.entries = [];
    this.attempts.clear();
    this.events.changed();
    for (const entry of entries) this.events.refused(entry, why);
  }

  acked(nonce: string, offset?: number): void {
    if (this.laneOf(nonce) === this.messages)
      this.restedAt = Math.max(this.restedAt, Date.now()) + (this.pace?.interval_ms ?? 0);
    const entry = this.take(nonce);
    if (entry) this.events.done(entry, offset);
  }

  /** False: the error is about none of these commands. */
  failed(nonce: string | undefined, why: Refusal): boolean {
    const lane = nonce === undefined ? undefined : this.laneOf(nonce);
    const entry = lane?.entries[0];
    if (!lane || !entry) return false;
    const attempts = this.attempts.get(entry.nonce) ?? 0;
    if (why.code === 'rate_limited' || (why.code === 'slow_mode' && this.waitsForSlowMode)) {
      entry.isSent = false;
      this.later(lane, (why.retry_ms ?? RATE_MS) + 20);
      this.events.changed();
    } else if (isPassing(why) && (lane === this.messages || attempts < ATTEMPTS_MAX))
      this.later(lane, backoffMs(RETRIES, attempts - 1));
    else if (SAME[entry.command.type] === why.code && attempts > 1) this.acked(entry.nonce);
    else {
      this.take(entry.nonce);
      this.events.refused(entry, why);
    }
    return true;
  }

  private laneOf(nonce: string): Lane | undefined {
    return [this.actions, this.messages].find((lane) => lane.entries[0]?.nonce === nonce);
  }

  private next(lane: Lane): void {
    clearTimeout(lane.timer);
    const head = lane.entries[0];
    if (!this.isOpen || !head) return;
    const earlyMs = lane === this.messages ? this.msUntilDue() : 0;
    if (earlyMs > 0) return this.later(lane, earlyMs);
    this.attempts.set(head.nonce, (this.attempts.get(head.nonce) ?? 0) + 1);
    head.isSent = true;
    this.events.tell({ ...head.command, nonce: head.nonce });
    this.later(lane, SILENCE_MS);
  }

  private msUntilDue(): number {
    if (!this.pace) return 0;
    const { burst, interval_ms } = this.pace;
    // The clock may have been set back.
    this.restedAt = Math.min(this.restedAt, Date.now() + burst * interval_ms);
    return this.restedAt - (burst - 1) * interval_ms - Date.now();
  }

  private later(lane: Lane, ms: number): void {
    clearTimeout(lane.timer);
    lane.timer = setTimeout(() => {
      this.next(lane);
      this.events.changed();
    }, ms);
  }

  private take(nonce: string): Entry | undefined {
    for (const lane of [this.actions, this.messages]) {
      const at = lane.entries.findIndex((e) => e.nonce === nonce);
      if (at < 0) continue;
      const [entry] = lane.entries.splice(at, 1);
      this.attempts.delete(nonce);
      if (at === 0) this.next(lane);
      this.events.changed();
      return entry;
    }
    return undefined;
  }
}
