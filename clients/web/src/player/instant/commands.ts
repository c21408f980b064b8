// The texts of one connection in instant mode: docs/reference/instant.md.
import type { Decision, Transfer } from '../control/types';

const PATIENCE_S = 3; // beyond the distance: video that comes after a stop becomes the buffer
const PROBE_MAX_S = 1;
const PING_PAUSE_S = 0.5;
const ROUND_TRIP_MAX_S = 0.7;

export interface CommandEvents {
  /** The sender does not have this rendition now. */
  refused(rendition: string): void;
  probed(transfer: Transfer): void;
}

export interface Channel {
  send(text: string): void;
  /** In seconds. */
  now(): number;
}

/** A ping is a probe without a size. */
interface Probe {
  sent: number;
  bytes: number;
  isMeasured: boolean;
  /** The first message may have been on its way before the request, and does not count. */
  hasBegun: boolean;
}

export class Commands {
  /** The sender has answered. Older ones close the connection instead. */
  isUnderstood = false;
  private asked: string;
  private wasUrgent = false;
  private patienceMs = 0;
  private probing: Probe | undefined;
  private answer = { at: -Infinity, queue: 0 };
  private changed = -Infinity;
  private roundTrip = ROUND_TRIP_MAX_S;

  /** `rendition` is that of the pictures which arrive. */
  constructor(
    public rendition: string,
    private readonly channel: Channel,
    private readonly events: CommandEvents,
  ) {
    this.asked = rendition;
  }

  apply({ quality = this.asked, isUrgent, distance, probeBytes, pings }: Decision): void {
    this.setPatience(1000 * (Math.ceil(distance) + PATIENCE_S));
    this.switchTo(quality, isUrgent);
    if (probeBytes > 0) this.probe(probeBytes);
    else if (pings && this.channel.now() - this.answer.at > PING_PAUSE_S) this.probe(0);
  }

  private setPatience(ms: number): void {
    if (ms !== this.patienceMs) this.channel.send(`patience ${ms}`);
    this.patienceMs = ms;
  }

  private switchTo(rendition: string, isUrgent: boolean): void {
    const isNow = isUrgent && rendition !== this.rendition;
    if (rendition === this.asked && (this.wasUrgent || !isNow)) return;
    this.asked = rendition;
    this.wasUrgent = isNow;
    if (this.probing) this.probing.isMeasured = false;
    this.channel.send(isNow ? `switch ${rendition} now` : `switch ${rendition}`);
  }

  /** Connecting takes two round trips or more. */
  connected(seconds: number): void {
    this.roundTrip = Math.min(this.roundTrip, seconds / 2);
  }

  private probe(bytes: number): void {
    if (this.probing) return;
    this.probing = { sent: this.channel.now(), bytes: 0, isMeasured: bytes > 0, hasBegun: false };
    this.channel.send(`probe ${bytes}`);
  }

  /** How much longer than a round trip the newest answer takes. */
  get queue(): number {
    const { probing, answer } = this;
    const last = this.channel.now() - answer.at < 2 * PING_PAUSE_S ? answer.queue : 0;
    return probing ? Math.max(last, this.overdue(probing)) : last;
  }

  /** Call it for each message. */
  count(bytes: number): void {
    const { probing } = this;
    if (!probing?.isMeasured || this.overdue(probing) < 0) return;
    if (probing.hasBegun) probing.bytes += bytes;
    probing.hasBegun = true;
    if (this.overdue(probing) < PROBE_MAX_S) return;
    this.report(probing);
    this.channel.send(`switch ${this.asked}`); // the sender drops the rest
  }

  take(text: string): void {
    const [word, name = ''] = text.split(' ', 2);
    this.isUnderstood = true;
    switch (word) {
      case 'rendition':
        return this.onRendition(name);
      case 'refused':
        if (name === this.asked) this.asked = this.rendition;
        return this.events.refused(name);
      case 'probe':
        return this.onAnswer();
      case 'probed':
        if (this.probing) this.report(this.probing);
        this.probing = undefined;
        return;
      default:
        this.count(text.length);
    }
  }

  /** The old rendition's queue says nothing about the new one. */
  private onRendition(name: string): void {
    if (name === this.rendition) return;
    this.rendition = name;
    this.answer.queue = 0;
    this.changed = this.channel.now();
  }

  /** Counts from the request, because TLS and a busy page deliver the first messages late. */
  private overdue({ sent }: Probe): number {
    return this.channel.now() - Math.max(sent + this.roundTrip, this.changed);
  }

  private onAnswer(): void {
    const { probing } = this;
    if (!probing) return;
    const at = this.channel.now();
    probing.hasBegun = true;
    this.roundTrip = Math.min(this.roundTrip, at - probing.sent);
    this.answer = { at, queue: this.overdue(probing) };
  }

  private report(probe: Probe): void {
    const { isMeasured, bytes } = probe;
    probe.isMeasured = false;
    if (isMeasured && bytes > 0) this.events.probed({ bytes, seconds: this.overdue(probe) });
  }
}
