// The WebSocket to the stage's room. After a failure, it connects to the next node.
//
//   connecting -> connected <-> reconnecting        any of them -> ended
import { signal } from '@preact/signals';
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
/** For the handshakes, and for the node's search for the room. */
const FIRST_MESSAGE_MS = 5000;
const RETRY_MS = 200;
const RETRY_MAX_MS = 2000;

export class StageSocket {
  readonly connection = signal<Connection>('connecting');
  private socket?: WebSocket;
  private origin: string;
  private failures = 0;
  /** Until the node is given up, or, without a socket, until the next one is tried. */
  private leftMs = 0;
  private sincePingMs = 0;

  constructor(
    private readonly channel: string,
    private readonly role: Role,
    private readonly listener: Listener,
  ) {
    this.origin = location.origin;
    if (nodes.trusted().includes(nodes.origin()) && this.mayUse(nodes.origin())) {
      this.origin = nodes.origin();
    }
    this.open();
  }

  /** The message is dropped while no socket is open. */
  send(message: ToNode): void {
    if (this.socket?.readyState === WebSocket.OPEN) this.socket.send(JSON.stringify(message));
  }

  tick(passedMs: number): void {
    if (this.connection.peek() === 'ended') return;
    this.leftMs -= passedMs;
    this.sincePingMs += passedMs;
    if (this.leftMs <= 0) return this.socket ? this.fail() : this.open();
    if (this.sincePingMs < PING_MS) return;
    this.sincePingMs = 0;
    this.send({ type: 'ping' });
  }

  close(): void {
    this.drop();
    this.connection.value = 'ended';
  }

  private mayUse(origin: string): boolean {
    return this.role.as !== 'host' || passFor(origin) !== undefined;
  }

  private open(): void {
    const { origin, role } = this;
    const query = new URLSearchParams({ channel: this.channel });
    const socket = new WebSocket(`${origin.replace('http', 'ws')}/api/stage?${query}`, PROTOCOL);
    this.socket = socket;
    this.leftMs = FIRST_MESSAGE_MS;
    socket.onopen = () => {
      this.send({
        type: 'hello',
        ...role,
        token: role.as === 'host' ? passFor(origin) : undefined,
      });
    };
    socket.onmessage = ({ data }) => this.receive(JSON.parse(data) as FromNode);
    socket.onclose = () => this.fail();
  }

  private receive(message: FromNode): void {
    this.leftMs = SILENCE_MS;
    if (message.type === 'stage') {
      this.failures = 0;
      this.connection.value = 'connected';
      this.listener.onState(message);
    } else if (message.type === 'description') {
      this.listener.onDescription(message.pair, message.sdp);
    } else if (message.type === 'error') {
      const error = FINAL_ERRORS.find((final) => final === message.error);
      if (!error) return this.fail();
      this.close();
      this.listener.onFinalError({ error, message: message.message });
    }
  }

  private fail(): void {
    this.drop();
    if (this.connection.peek() === 'connected') this.connection.value = 'reconnecting';
    this.origin = originAfter(this.origin, this.role.as === 'host');
    this.leftMs = Math.min(RETRY_MS * this.failures++, RETRY_MAX_MS);
  }

  private drop(): void {
    const { socket } = this;
    if (!socket) return;
    this.socket = undefined;
    socket.onopen = socket.onmessage = socket.onclose = null;
    socket.close();
  }
}
