// Commands on their way to a room. Messages keep the order in which they were typed, and moderating actions theirs: of each kind the
// next one goes out when the room has answered the one before. While there is no connection they wait. Nothing is dropped silently:
// every command ends as done, refused or taken back.
import { backoffMs } from 'weir-client/net/backoff';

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

export interface Refusal {
  code: string;
  message: string;
  /** Time to wait, when that is the reason. */
  retry_ms?: number;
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

const PASSING = new Set(['unavailable', 'unknown_outcome', 'busy']);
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

function newNonce(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(12));
  return Array.from(bytes, (b) => b.toString(16).padStart(2, '0')).join('');
}

export class Outbox {
  private readonly messages: Lane = { entries: [], timer: undefined };
  private readonly actions: Lane = { entries: [], timer: undefined };
  private isOpen = false;
  private readonly attempts = new Map<string, number>();

  constructor(
    private readonly room: string,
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

  /** The room can be spoken to: what had no answer is sent again under its nonce, which counts once. */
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
    for (const entry of this.waiting()) {
      this.take(entry.nonce);
      this.events.refused(entry, why);
    }
  }

  acked(nonce: string, offset?: number): void {
    const entry = this.take(nonce);
    if (entry) this.events.done(entry, offset);
  }

  /** False: the error is about none of these commands. */
  failed(nonce: string | undefined, why: Refusal): boolean {
    const lane = [this.actions, this.messages].find(
      (l) => nonce !== undefined && l.entries[0]?.nonce === nonce,
    );
    const entry = lane?.entries[0];
    if (!lane || !entry) return false;
    const attempts = this.attempts.get(entry.nonce) ?? 0;
    if (why.code === 'rate_limited') {
      entry.isSent = false;
      this.later(lane, (why.retry_ms ?? RATE_MS) + 20);
      this.events.changed();
    } else if (PASSING.has(why.code) && (lane === this.messages || attempts < ATTEMPTS_MAX))
      this.later(lane, backoffMs(RETRIES, attempts - 1));
    else if (SAME[entry.command.type] === why.code && attempts > 1) this.acked(entry.nonce);
    else {
      this.take(entry.nonce);
      this.events.refused(entry, why);
    }
    return true;
  }

  private next(lane: Lane): void {
    clearTimeout(lane.timer);
    const head = lane.entries[0];
    if (!this.isOpen || !head) return;
    this.attempts.set(head.nonce, (this.attempts.get(head.nonce) ?? 0) + 1);
    head.isSent = true;
    this.events.tell({ ...head.command, room: this.room, nonce: head.nonce });
    lane.timer = setTimeout(() => this.next(lane), SILENCE_MS);
  }

  private later(lane: Lane, ms: number): void {
    clearTimeout(lane.timer);
    lane.timer = setTimeout(() => this.next(lane), ms);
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
