// Sends the page's own encoding. Each session continues at the first picture that is not stored.
import type { Capture } from '../capture/capture';
import { Problem, problemOf } from '../problem';
import { Backlog } from './backlog';
import { recode } from './codecs';
import { Encoder } from './encoder';
import { Link } from './link';
import type { Packet, Progress } from './messages';
import { Rate, bitrateFor } from './rate';
import { Sender } from './sender';

const KEPT_MS = 30_000;
/** A line that falls this far behind does not carry the lowest rate. The stream skips ahead. */
const LAG_MAX_MS = 45_000;

export class SocketSender extends Sender {
  private readonly backlog = new Backlog();
  private readonly rate: Rate;
  private encoder?: Encoder;
  private link?: Link;
  /** Set while the link takes packets. `fromMs` is the time of its first one. */
  private session?: { link: Link; progress: Progress; fromMs?: number };
  private isPreparing = false;
  private isComplete = false;
  /** Of the last session, once `end` was sent. The broadcast may be over since then. */
  private endingEpoch?: number;
  private outcome?: { problem?: Problem };

  constructor(
    private readonly channel: string,
    private readonly capture: Capture,
  ) {
    super();
    this.rate = new Rate(bitrateFor(capture.scene.lines));
  }

  finish(): void {
    if (!this.encoder) return this.close();
    void this.encoder.finish().then(() => {
      this.isComplete = true;
      this.sendEnd();
    });
  }

  close(problem?: Problem): void {
    this.outcome ??= { problem };
    if (!this.isComplete) this.session?.link.send('end');
    this.link?.close(problem);
    this.encoder?.close();
  }

  protected async connect(origin: string): Promise<Problem | undefined> {
    if (this.outcome) return this.outcome.problem;
    const ending = this.endingEpoch === undefined ? '' : `&ending=${this.endingEpoch}`;
    const query = `channel=${this.channel}${ending}`;
    const link = new Link(origin, query, this.rate, (progress) => this.see(progress));
    this.link = link;
    const first = await link.accepted;
    if (first) await this.resume(link, first);
    const problem = await link.closed;
    if (first && (link.hasSentEnd || ending)) this.endingEpoch = first.epoch;
    this.session = undefined;
    return problem;
  }

  private async resume(link: Link, progress: Progress): Promise<void> {
    const fail = (error: Error) => this.close(problemOf(error, 'encoder'));
    this.isPreparing = true;
    await this.encoder?.endGroup();
    await this.backlog.prepare((group, fromMs) => recode(group, fromMs, this.rate.bps));
    this.isPreparing = false;
    if (this.outcome) return;
    this.encoder ??= new Encoder(this.capture, this.rate, (packet) => this.take(packet), fail);
    this.session = { link, progress };
    for (const packet of this.backlog.unstored()) this.send(packet);
    if (this.isComplete) this.sendEnd();
    this.noteConnected();
  }

  private take(packet: Packet): void {
    this.backlog.add(packet);
    if (!this.isPreparing) this.backlog.limit(KEPT_MS);
    this.send(packet);
  }

  private send(packet: Packet): void {
    const { session } = this;
    if (!session) return;
    if (session.fromMs === undefined && packet.kind === 'key') {
      session.fromMs = packet.timeMs;
      this.backlog.begin(session.progress, packet);
    }
    if (packet.timeMs >= (session.fromMs ?? Infinity)) session.link.send(packet);
  }

  private sendEnd(): void {
    this.session?.link.send('end');
    if (this.session && this.session.fromMs === undefined) this.close(); // nothing to wait for
  }

  private see(progress: Progress): void {
    const { rate, backlog, link } = this;
    if (backlog.acknowledge(progress) || (progress.published_ms ?? 0) > progress.start_ms) {
      this.noteProgress(rate.bps + rate.audioBps, rate.isReduced);
    }
    if (link && link.lagMs > LAG_MAX_MS) {
      backlog.limit(0);
      link.close(new Problem('unreachable'));
    }
  }
}
