// The chunks of a stream, from whichever node or relay has them.
import * as delivery from '../../net/delivery';
import { sleep } from '../../net/nodes';
import { SOUND, type Decision } from '../control/types';
import { Failover, type Reception } from '../failover';
import { nowSeconds } from '../sightings';
import { renditionOf } from '../variants';
import { parseChunk, type Chunk } from './chunk';
import { Commands, type CommandEvents } from './commands';
import { Overlap } from './overlap';

const PROTOCOL = 'weir.instant.v1';
const ENDED = 1000;
const TRY_AGAIN = 1013;
const NO_COMMANDS = [1003, 1009];
const WATCH_MS = 500;
const OPENING_WATCHES = 7;
const SILENT_WATCHES = 20;
const OVERDUE_WATCHES = 2;
const TRIES = 2;
const HEALTH_CHECK_MS = 1400;
const REPEAT_MAX_MS = 20_000; // an earlier date comes from another clock
const CONGESTED_S = 0.3;

export interface LineEvents extends CommandEvents {
  chunk(chunk: Chunk, rendition: string): void;
  cue?(message: string): void;
  /** The rendition may have ended. Resolves after the next decision. */
  reconsider?(): Promise<void>;
  /** The last event. */
  closed(why: 'ended' | 'failed'): void;
}

export class Line {
  private socket: WebSocket | undefined;
  private overlap: Overlap | undefined;
  private stopping: WebSocket | undefined; // its node has announced its stop
  private lastTime = -Infinity; // unlike `newest`, it follows a restart
  private commands!: Commands;
  private readonly timer = window.setInterval(() => this.watch(), WATCH_MS);
  private from = '';
  private olderSender = ''; // an origin that takes no commands
  private wanted: string;
  private distance = 0;
  private silent = 0; // counts timer calls, so that a page that slept is not mistaken for a silent node
  private silentMax = OPENING_WATCHES;
  private tries = 0;
  private newest = -Infinity;
  private position: number | undefined; // as in position.ts
  private readonly failover = new Failover({
    reception: () => this.reception(),
    reconnect: () => this.open(),
  });
  private readonly unfollow: () => void;

  constructor(
    private readonly playlist: string,
    private readonly events: LineEvents,
  ) {
    this.wanted = renditionOf(playlist);
    this.unfollow = delivery.follow(delivery.channelOf(playlist), () => this.move());
    this.open();
  }

  close(): void {
    clearInterval(this.timer);
    this.failover.end();
    this.unfollow();
    this.overlap?.close();
    this.hangUp();
  }

  get queue(): number | undefined {
    return this.isAtOlderSender ? undefined : this.commands.queue;
  }

  apply(decision: Decision): void {
    const { quality = this.wanted, distance } = decision;
    if (quality === SOUND && this.isAtOlderSender) return this.events.refused(SOUND);
    this.wanted = quality;
    this.distance = distance;
    if (this.socket?.readyState !== WebSocket.OPEN) return;
    if (!this.isAtOlderSender) this.commands.apply(decision);
    else if (quality !== this.commands.rendition) this.open();
  }

  private get isAtOlderSender(): boolean {
    return this.olderSender !== '' && this.from.startsWith(`${this.olderSender}/`);
  }

  private hangUp(): void {
    if (!this.socket) return;
    this.socket.onmessage = this.socket.onclose = null;
    this.socket.close();
    this.socket = undefined;
  }

  private end(why: 'ended' | 'failed'): void {
    this.close();
    this.events.closed(why);
  }

  private address(): string {
    return delivery.onCurrent(this.playlist.replace(/[^/]*\.m3u8$/, `${this.wanted}.ws`));
  }

  private move(): void {
    if (this.socket && new URL(this.address()).origin !== new URL(this.from).origin) this.open();
  }

  /** Behind a load balancer, the same address leads to another node once a health check has run. */
  private async leaveStoppingNode(): Promise<void> {
    const { socket } = this;
    this.stopping = socket;
    if (!(await delivery.failed(this.from))) await sleep(HEALTH_CHECK_MS);
    if (this.socket === socket) this.open();
  }

  private beginOverlap(socket: WebSocket): void {
    const { rendition } = this.commands;
    this.overlap?.close();
    this.overlap = new Overlap(socket, rendition, this.lastTime, (c) => this.deliver(c, rendition));
    this.socket = undefined;
  }

  private open(): void {
    const isOpen = this.socket?.readyState === WebSocket.OPEN;
    if (isOpen && this.stopping && this.socket === this.stopping) this.beginOverlap(this.stopping);
    this.hangUp();
    this.failover.reconnected();
    this.from = this.address();
    const socket = new WebSocket(this.from.replace(/^http/, 'ws'), PROTOCOL);
    const begun = nowSeconds();
    socket.binaryType = 'arraybuffer';
    socket.onopen = () => {
      this.commands.connected(nowSeconds() - begun);
      if (this.events.cue && !this.isAtOlderSender) socket.send('cues 1');
    };
    socket.onmessage = (e: MessageEvent<ArrayBuffer | string>) => this.take(e.data);
    socket.onclose = ({ code }) => this.onClosed(code);
    this.socket = socket;
    this.commands = new Commands(
      this.wanted,
      { send: (text) => socket.send(text), now: nowSeconds },
      this.events,
    );
  }

  private onClosed(code: number): void {
    const { socket } = this;
    if (code === ENDED) return this.end('ended');
    if (NO_COMMANDS.includes(code) && !this.commands.isUnderstood && !this.isAtOlderSender) {
      this.olderSender = new URL(this.from).origin;
      return this.open();
    }
    if (this.tries-- === 0) return this.end('failed');
    void this.findCause(code).then(() => {
      if (this.socket === socket) this.open();
    });
  }

  private async findCause(code: number): Promise<void> {
    const { from, wanted } = this;
    if (code === TRY_AGAIN) await this.events.reconsider?.();
    if (this.wanted === wanted) await delivery.failed(from);
  }

  private take(message: ArrayBuffer | string): void {
    if (typeof message === 'string' && message.startsWith('cue '))
      return this.events.cue?.(message);
    if (message === 'stopping') return void this.leaveStoppingNode();
    if (typeof message === 'string') return this.commands.take(message);
    const chunk = parseChunk(message);
    if (!chunk) return this.end('failed');
    this.commands.count(message.byteLength);
    if (this.overlap?.covers(chunk, this.commands.rendition)) return;
    this.overlap = undefined;
    this.deliver(chunk, this.commands.rendition);
  }

  private deliver(chunk: Chunk, rendition: string): void {
    this.lastTime = chunk.time;
    this.silent = 0;
    this.silentMax = SILENT_WATCHES;
    if (chunk.time > this.newest) this.tries = TRIES;
    this.newest = Math.max(this.newest, chunk.time);
    this.advance(chunk.epoch + 1000 * (chunk.time + chunk.reorder));
    this.events.chunk(chunk, rendition);
  }

  /** Each new connection repeats pictures, also at a server that gets no new ones. */
  private advance(date: number): void {
    const { position = -Infinity } = this;
    if (date <= position && date > position - REPEAT_MAX_MS) return;
    this.position = date;
    this.failover.end();
  }

  private reception(): Reception {
    const { rendition } = this.commands;
    return {
      playlist: this.playlist.replace(
        /[^/]*\.m3u8$/,
        `${rendition === SOUND ? 'source' : rendition}.m3u8`,
      ),
      origin: new URL(this.from).origin,
      position: this.position ?? -Infinity,
      mayBeCongested:
        this.socket?.readyState !== WebSocket.OPEN || (this.queue ?? Infinity) > CONGESTED_S,
    };
  }

  /** Another node would begin at its newest key frame, so a pause that the buffer hides is waited out. */
  private watch(): void {
    const { socket } = this;
    if (++this.silent > this.silentMax) return this.end('failed');
    if (this.silent < OVERDUE_WATCHES || (this.silent + 1) * WATCH_MS < 1000 * this.distance)
      return;
    if (this.position !== undefined) return this.failover.begin();
    // Before the first chunk, there is no position to compare.
    if (this.silent !== OVERDUE_WATCHES) return;
    void delivery.suspect(this.from).then((moved) => {
      if (moved && this.socket === socket && this.silent > 1) this.open();
    });
  }
}
