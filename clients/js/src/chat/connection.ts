// One WebSocket for up to 20 rooms (docs/reference/chat.md). When it breaks, it is made again, at
// another server if this one is gone. It also leaves a server that answers but delivers nothing.
import { backoffMs, jittered } from '../net/backoff.js';
import { Heartbeat } from '../net/heartbeat.js';
import type { Round } from '../net/stall.js';
import type { Answer, Refusal } from './answers.js';
import { serverWithRoom } from './probe.js';
import type { Servers } from './servers.js';
import { dial, hangUp, isOpen, type Socket } from './socket.js';
import { Throttle } from './throttle.js';

/** A room on a connection. */
export interface Member {
  readonly room: string;
  /** A socket has opened, and the room can be joined. */
  opened(): void;
  /** The socket is gone, or a new one is being opened. */
  disconnected(): void;
  /** Errors name no room, but repeat the nonce. */
  awaits(nonce: string): boolean;
  answer(answer: Answer): void;
}

const ROOMS_MAX = 20;
const RECONNECTS = { firstMs: 500, maxMs: 5000 };
const STABLE_MS = 5000; // a connection that ends sooner after its join counts as a failed attempt
const DETOUR_MS = 120_000;
// Closed for what this client did or asked for: the node is well.
const OWN_DOING = [1000, 1008, 1009];
// An error without a nonce has a meaning of its own.
const AUTH_NONCE = 'auth';
const LEAVE_NONCE = 'leave';

export class Connection {
  /** The origin of the present or the last socket. */
  from = '';
  /** The name of its server. */
  node = '';
  /** This socket has sent a token or a pass. */
  hasCredential = false;
  /** The server has accepted a log-in on this socket. */
  isAuthed = false;
  isEnded = false;
  private socket: Socket | undefined;
  private readonly members = new Map<string, Member>();
  /** Answers for these rooms may still arrive on this socket. */
  private readonly left = new Set<string>();
  private readonly throttle = new Throttle((text) => this.socket?.send(text));
  /** The answer to `auth` on this socket, for the rooms that are added later. */
  private authAnswer: Answer | undefined;
  private beat: Heartbeat | undefined;
  private tries = 0;
  private retry: ReturnType<typeof setTimeout> | undefined;
  private joinedAt: number | undefined; // the first join on this socket
  /** Replaces a stalled server, for this connection alone. */
  private detour: { from: string; to: string } | undefined;
  private detourTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly servers: Servers,
    public token: string | undefined,
  ) {}

  get hasSocket(): boolean {
    return this.socket !== undefined;
  }

  get isOpen(): boolean {
    return isOpen(this.socket);
  }

  /** A room has been joined on this socket. */
  get hasJoined(): boolean {
    return this.joinedAt !== undefined;
  }

  hasPlaceFor(room: string): boolean {
    const isKnown = this.members.has(room) || this.left.has(room);
    return !this.isEnded && !isKnown && this.members.size < ROOMS_MAX;
  }

  add(member: Member): void {
    this.members.set(member.room, member);
    if (!this.isOpen) return;
    if (this.authAnswer) member.answer(this.authAnswer);
    member.opened();
  }

  /** The connection ends with its last room. */
  remove({ room }: Member): void {
    this.members.delete(room);
    if (this.members.size === 0) return this.end();
    this.left.add(room);
    this.tell({ type: 'leave', room, nonce: LEAVE_NONCE });
  }

  noteJoined(): void {
    this.joinedAt ??= Date.now();
  }

  /** Without an open socket, it does nothing. */
  tell(command: { type: string; room?: string; [field: string]: unknown }): void {
    const ticket = command.room === undefined ? undefined : this.servers.ticket?.(command.room);
    if (this.isOpen) this.throttle.add(JSON.stringify({ ...command, ticket }));
  }

  /** Connects now, unless there is a socket. */
  open(): void {
    if (this.isEnded || this.socket) return;
    clearTimeout(this.retry);
    this.members.forEach((member) => member.disconnected());
    this.servers.connecting?.();
    this.from = this.destination();
    this.isAuthed = false;
    this.authAnswer = undefined;
    this.left.clear();
    const beat = new Heartbeat(
      () => this.tell({ type: 'ping' }),
      () => this.drop(true),
    );
    this.beat = beat;
    this.socket = dial<Answer>(this.servers.WebSocket, this.from, {
      opened: () => this.greet(),
      answer: (answer) => {
        beat.heard();
        this.answer(answer);
      },
      closed: (code = 0) => this.drop(!OWN_DOING.includes(code)),
    });
  }

  /** The network is back, or the machine has slept. */
  wake(): void {
    if (this.socket) this.beat?.check();
    else this.open();
  }

  /** Connects again with another token, or without one. */
  logIn(token: string | undefined): void {
    this.token = token;
    this.tries = 0;
    this.drop(false);
  }

  /** Gives up the socket, and opens another. */
  drop(isServersFault: boolean): void {
    if (!this.socket) return;
    const isStable = Date.now() - (this.joinedAt ?? Infinity) > STABLE_MS;
    if (isStable || (this.hasJoined && !isServersFault)) this.tries = 0;
    if (isServersFault) this.detour = undefined;
    this.hangUp();
    this.members.forEach((member) => member.disconnected());
    // The first attempt is at once. Later ones wait longer, and not all clients equally long.
    const waitMs = this.tries === 0 ? 0 : backoffMs(RECONNECTS, this.tries - 1);
    this.tries++;
    const reopen = () => {
      if (this.isEnded || this.socket) return;
      clearTimeout(this.retry);
      this.retry = setTimeout(() => this.open(), waitMs);
    };
    if (isServersFault) void this.servers.failed(this.from).then(reopen);
    else reopen();
  }

  /** Where a socket would go now if `usual` were the usual server. */
  destination(usual = this.servers.usual()): string {
    const { detour } = this;
    const isValid = detour?.from === usual && this.servers.others(usual).includes(detour.to);
    return isValid ? detour.to : usual;
  }

  /** Moves to a server that has the room. Behind a load balancer, one address leads to several. */
  async search(room: string, round: Round, isWriting: boolean): Promise<void> {
    const { servers, token } = this;
    const candidates = this.isOpen && servers.candidates(this.from, round, isWriting);
    if (!candidates) return;
    const to = round.choose(candidates) ?? this.from;
    const ticket = servers.ticket?.(room);
    const name = await serverWithRoom(servers.WebSocket, to, { room, token, ticket });
    // At the same server, a repeated command would only add to the load.
    const isSame = to === this.from && name === this.node;
    if (name === undefined || isSame || round.isOutdated()) return;
    servers.stalled(this.from);
    this.detour = { from: servers.usual(), to };
    clearTimeout(this.detourTimer);
    this.detourTimer = setTimeout(() => {
      this.detour = undefined;
      servers.detourEnded?.();
    }, jittered(DETOUR_MS));
    this.drop(false);
  }

  private end(): void {
    this.isEnded = true;
    clearTimeout(this.retry);
    clearTimeout(this.detourTimer);
    this.hangUp();
  }

  private hangUp(): void {
    const { socket } = this;
    this.socket = undefined;
    this.joinedAt = undefined;
    this.beat?.stop();
    this.throttle.clear();
    if (socket) hangUp(socket);
  }

  private greet(): void {
    const token = this.token ?? this.servers.pass?.(this.from);
    this.hasCredential = token !== undefined;
    if (token !== undefined) this.tell({ type: 'auth', token, nonce: AUTH_NONCE });
    this.members.forEach((member) => member.opened());
  }

  private answer(answer: Answer): void {
    if (answer.type === 'welcome') this.node = answer.node;
    if (answer.type === 'authed') this.isAuthed = true;
    if (answer.type === 'error' && this.mend(answer, answer.nonce)) return;
    const isForbidden = answer.type === 'error' && answer.code === 'forbidden';
    if (answer.type === 'authed' || (isForbidden && answer.nonce === AUTH_NONCE))
      this.authAnswer = answer;
    for (const member of this.recipients(answer)) member.answer(answer);
  }

  /** True: a new socket deals with the error. */
  private mend({ code }: Refusal, nonce: string | undefined): boolean {
    if (code === 'bad_token') {
      this.token = undefined;
      this.hasCredential = false;
    }
    // Without a nonce, the server has dropped a request or a room, and does not say which.
    const isShared = this.members.size + this.left.size > 1;
    const isLoss = !nonce && (code === 'too_fast' || (code === 'room_not_found' && isShared));
    // A node that is still starting can neither check a token nor read a room, but another can.
    const isUnable = code === 'unavailable' && (!nonce || nonce === AUTH_NONCE);
    if (isLoss || isUnable) this.drop(isUnable);
    return isLoss || isUnable;
  }

  private recipients(answer: Answer): Member[] {
    const all = [...this.members.values()];
    const { room, nonce } = answer;
    if (answer.type === 'error' && answer.code === 'bad_token') return all;
    if (room) return all.filter((member) => member.room === room);
    const owner = all.find((member) => nonce && member.awaits(nonce));
    return owner ? [owner] : all;
  }
}
