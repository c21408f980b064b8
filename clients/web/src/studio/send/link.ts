// One WebSocket to a node, which is one session of the broadcast.
import { passFor } from '../../net/pass';
import { Problem } from '../problem';
import {
  PROTOCOL,
  end,
  hello,
  messagesOf,
  type Answer,
  type Packet,
  type Progress,
} from './messages';
import type { Rate } from './rate';

const SILENCE_S = 5;
const CLAIM_S = 15;
/** The browser can't take back what it has queued, so it gets only this much. */
const WINDOW_S = 2;
const WINDOW_MIN_BYTES = 128_000;

export class Link {
  /** The first report, once the node has the channel. undefined: the link has closed before. */
  readonly accepted: Promise<Progress | undefined>;
  /** undefined: the broadcast has ended properly. */
  readonly closed: Promise<Problem | undefined>;
  hasSentEnd = false;
  private accept!: (first?: Progress) => void;
  private settle!: (problem?: Problem) => void;
  private readonly socket: WebSocket;
  /** It counts ticks, so that a stall of the page is not taken for one of the node. */
  private readonly watchdog = setInterval(() => this.tick(), 1000);
  private secondsLeft = SILENCE_S;
  private readonly waiting: (Packet | 'end')[] = [];
  private inFlight: { timeMs: number; endByte: number }[] = [];
  private sentBytes = 0;
  private receivedBytes = 0;
  private newestMs = 0;

  constructor(
    origin: string,
    query: string,
    private readonly rate: Rate,
    private readonly onProgress: (progress: Progress) => void,
  ) {
    this.accepted = new Promise((done) => (this.accept = done));
    this.closed = new Promise((done) => (this.settle = done));
    this.socket = new WebSocket(`${origin.replace('http', 'ws')}/api/publish?${query}`, PROTOCOL);
    this.socket.onopen = () => {
      this.secondsLeft = CLAIM_S;
      this.socket.send(hello(passFor(origin)));
    };
    this.socket.onmessage = ({ data }) => this.receive(JSON.parse(data) as Answer);
    this.socket.onclose = () => this.close(new Problem('unreachable'));
    rate.restart();
  }

  /** The length of the stream that the node has not received. */
  get lagMs(): number {
    return this.newestMs - (this.inFlight[0]?.timeMs ?? this.newestMs);
  }

  send(item: Packet | 'end'): void {
    if (item !== 'end') this.newestMs = Math.max(this.newestMs, item.timeMs);
    this.waiting.push(item);
    this.flush();
  }

  close(problem?: Problem): void {
    clearInterval(this.watchdog);
    this.socket.close();
    this.accept();
    this.settle(problem);
  }

  private tick(): void {
    if (--this.secondsLeft < 0) this.close(new Problem('unreachable'));
  }

  private flush(): void {
    const limit = this.receivedBytes + Math.max(WINDOW_MIN_BYTES, (this.rate.bps / 8) * WINDOW_S);
    while (this.socket.readyState === WebSocket.OPEN && this.sentBytes < limit) {
      const item = this.waiting.shift();
      if (!item) return;
      if (item === 'end') {
        this.hasSentEnd = true;
        return this.socket.send(end());
      }
      for (const message of messagesOf(item)) {
        this.socket.send(message);
        this.sentBytes += message.length;
      }
      this.inFlight.push({ timeMs: item.timeMs, endByte: this.sentBytes });
    }
  }

  private receive(answer: Answer): void {
    this.secondsLeft = SILENCE_S;
    if (answer.type === 'ended') this.close();
    if (answer.type === 'error') this.close(new Problem(answer.error, answer.message));
    if (answer.type !== 'progress') return;
    this.receivedBytes = answer.received_bytes;
    this.inFlight = this.inFlight.filter(({ endByte }) => endByte > this.receivedBytes);
    this.flush();
    if (this.sentBytes > 0) this.rate.see(performance.now(), this.receivedBytes, this.lagMs);
    this.onProgress(answer);
    this.accept(answer);
  }
}
