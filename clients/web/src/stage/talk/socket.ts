// The WebSocket to the stage's room. After a failure, it connects to the next node.
//
//   connecting -> connected <-> reconnecting        any of them -> ended
import { batch, signal } from '@preact/signals';
import { originAfter } from '../../net/next_origin';
import * as nodes from '../../net/nodes';
import { passFor } from '../../net/pass';
import {
  FINAL_ERRORS,
  PROTOCOL,
  type FinalError,
  type FromNode,
  type Role,
  type StageState,
  type ToNode,
} from './messages';

export type Connection = 'connecting' | 'connected' | 'reconnecting' | 'ended';

export interface Listener {
  onState(state: StageState): void;
  onDescription(pair: string, sdp: string): void;
  onFinalError(error: FinalError): void;
}

const PING_MS = 1000;
const SILENCE_MS = 2500;
/** For the handshakes, and again for the node's search for the room. */
const OPEN_MS = 5000;
/** A node that hangs refuses nothing, so the next one is tried beside it after this time. */
const STAGGER_MS = 700;
const RETRY_MS = 200;
const RETRY_MAX_MS = 2000;
/** Nobody is there to reload a source when its channel's suspension ends. */
const SUSPENDED_RETRY_MS = 30_000;

interface Attempt {
  socket: WebSocket;
  /** Until the node is given up. */
  leftMs: number;
}

function drop({ socket }: Attempt): void {
  socket.onopen = socket.onmessage = socket.onclose = null;
  socket.close();
}

export class StageSocket {
  readonly connection = signal<Connection>('connecting');
  /** By origin. Only the first that opens says hello, because a second would replace it. */
  private readonly attempts = new Map<string, Attempt>();
  private chosen?: Attempt;
  /** The one that was tried or chosen last. */
  private origin = location.origin;
  private failures = 0;
  private nextAttemptMs = 0;
  private sincePingMs = 0;

  constructor(
    private readonly channel: string,
    private readonly role: Role,
    private readonly listener: Listener,
  ) {
    const current = nodes.origin();
    const hasLogIn = role.as !== 'host' || passFor(current) !== undefined;
    this.open(hasLogIn && nodes.trusted().includes(current) ? current : location.origin);
  }

  /** The message is dropped while no socket is open. */
  send(message: ToNode): void {
    const socket = this.chosen?.socket;
    if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message));
  }

  tick(passedMs: number): void {
    if (this.connection.peek() === 'ended') return;
    this.nextAttemptMs -= passedMs;
    this.sincePingMs += passedMs;
    for (const [origin, attempt] of this.attempts) {
      attempt.leftMs -= passedMs;
      if (attempt.leftMs <= 0) this.fail(origin);
    }
    if (!this.chosen && this.nextAttemptMs <= 0) {
      this.open(originAfter(this.origin, this.role.as === 'host'));
    }
    if (this.sincePingMs < PING_MS) return;
    this.sincePingMs = 0;
    this.send({ type: 'ping' });
  }

  close(): void {
    this.attempts.forEach(drop);
    this.attempts.clear();
    this.chosen = undefined;
    this.connection.value = 'ended';
  }

  private open(origin: string): void {
    this.origin = origin;
    this.nextAttemptMs = STAGGER_MS;
    if (this.attempts.has(origin)) return;
    const query = new URLSearchParams({ channel: this.channel });
    const socket = new WebSocket(`${origin.replace('http', 'ws')}/api/stage?${query}`, PROTOCOL);
    const attempt = { socket, leftMs: OPEN_MS };
    this.attempts.set(origin, attempt);
    socket.onopen = () => this.choose(origin, attempt);
    socket.onmessage = ({ data }) => {
      attempt.leftMs = SILENCE_MS;
      this.receive(JSON.parse(data) as FromNode);
    };
    socket.onclose = () => this.fail(origin);
  }

  private choose(origin: string, attempt: Attempt): void {
    const { role } = this;
    this.attempts.delete(origin);
    this.attempts.forEach(drop);
    this.attempts.clear();
    this.attempts.set(origin, attempt);
    this.chosen = attempt;
    this.origin = origin;
    attempt.leftMs = OPEN_MS;
    this.send({ type: 'hello', ...role, token: role.as === 'host' ? passFor(origin) : undefined });
  }

  private receive(message: FromNode): void {
    if (message.type === 'stage') {
      this.failures = 0;
      batch(() => {
        this.connection.value = 'connected';
        this.listener.onState(message);
      });
    } else if (message.type === 'description') {
      this.listener.onDescription(message.pair, message.sdp);
    } else if (message.type === 'error') {
      this.takeError(message.error, message.message);
    }
  }

  private takeError(code: string, message: string): void {
    const error = FINAL_ERRORS.find((final) => final === code);
    if (!error) return this.fail(this.origin);
    if (error === 'forbidden' && this.role.as === 'source') {
      this.fail(this.origin);
      this.nextAttemptMs = SUSPENDED_RETRY_MS;
      return;
    }
    this.close();
    this.listener.onFinalError({ error, message });
  }

  private fail(origin: string): void {
    drop(this.attempts.get(origin)!);
    this.attempts.delete(origin);
    this.chosen = undefined;
    if (this.connection.peek() === 'connected') this.connection.value = 'reconnecting';
    this.nextAttemptMs = Math.min(RETRY_MS * this.failures++, RETRY_MAX_MS);
  }
}
