// The chunks of one rendition, from whichever node or relay answers.
import * as delivery from '../../net/delivery';
import { parseChunk, type Chunk } from './chunk';
import { Margin } from './margin';

const PROTOCOL = 'weir.instant.v1';
const ENDED = 1000;
const WATCH_MS = 500;
const FIRST_WATCHES = 5;
const SILENT_WATCHES = 16;
const TRIES = 2;

export interface LineEvents {
  chunk(chunk: Chunk): void;
  /** The last event. */
  closed(why: 'ended' | 'failed'): void;
}

export class Line {
  readonly margin = new Margin();
  private socket: WebSocket | undefined;
  private readonly timer = window.setInterval(() => this.watch(), WATCH_MS);
  private from = '';
  private silent = 0; // counts timer calls, so that a page that slept is not mistaken for a silent node
  private patience = FIRST_WATCHES;
  private tries = 0;
  private readonly unfollow: () => void;

  constructor(private readonly playlist: string, private readonly events: LineEvents) {
    this.unfollow = delivery.follow(delivery.channelOf(playlist), () => this.move());
    this.open();
  }

  close(): void {
    clearInterval(this.timer);
    this.unfollow();
    this.hangUp();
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
    return delivery.onCurrent(this.playlist.replace(/\.m3u8$/, '.ws'));
  }

  private move(): void {
    if (this.socket && new URL(this.address()).origin !== new URL(this.from).origin) this.open();
  }

  private open(): void {
    this.hangUp();
    this.from = this.address();
    const socket = new WebSocket(this.from.replace(/^http/, 'ws'), PROTOCOL);
    socket.binaryType = 'arraybuffer';
    socket.onmessage = (e: MessageEvent<ArrayBuffer>) => this.take(parseChunk(e.data));
    socket.onclose = ({ code }) => {
      if (code === ENDED || this.tries-- === 0) return this.end(code === ENDED ? 'ended' : 'failed');
      void delivery.failed(this.from).then(() => { if (this.socket === socket) this.open(); });
    };
    this.socket = socket;
  }

  private take(chunk: Chunk | undefined): void {
    if (!chunk) return this.end('failed');
    this.silent = 0;
    this.patience = SILENT_WATCHES;
    this.tries = TRIES;
    this.margin.arrived(chunk, performance.now() / 1000);
    this.events.chunk(chunk);
  }

  private watch(): void {
    const { socket } = this;
    if (++this.silent > this.patience || this.margin.isHopeless) this.end('failed');
    else if (this.silent % 2 === 0) void delivery.suspect(this.from).then((moved) => { if (moved && this.socket === socket) this.open(); });
  }
}
