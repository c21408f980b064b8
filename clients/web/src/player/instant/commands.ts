// The texts of one connection in instant mode: docs/reference/instant.md.
import type { Transfer } from '../control/types';
import { nowSeconds } from '../sightings';

const PROBE_MAX_S = 1;

export interface CommandEvents {
  /** The sender does not have this rendition now. */
  refused(rendition: string): void;
  probed(transfer: Transfer): void;
}

export class Commands {
  /** The sender has answered. Older ones close the connection instead. */
  isUnderstood = false;
  private asked: string;
  private wasUrgent = false;
  private patienceMs = 0;
  private probing: { since: number; bytes: number } | undefined;

  /** `rendition` is that of the pictures which arrive. */
  constructor(
    public rendition: string,
    private readonly send: (text: string) => void,
    private readonly events: CommandEvents,
  ) {
    this.asked = rendition;
  }

  setPatience(ms: number): void {
    if (ms !== this.patienceMs) this.send(`patience ${ms}`);
    this.patienceMs = ms;
  }

  switchTo(rendition: string, isUrgent: boolean): void {
    const isNow = isUrgent && rendition !== this.rendition;
    if (rendition === this.asked && (this.wasUrgent || !isNow)) return;
    this.asked = rendition;
    this.wasUrgent = isNow;
    this.probing = undefined;
    this.send(isNow ? `switch ${rendition} now` : `switch ${rendition}`);
  }

  probe(bytes: number): void {
    if (!this.probing) this.send(`probe ${bytes}`);
  }

  /** Call it for each message. */
  count(bytes: number): void {
    if (!this.probing) return;
    this.probing.bytes += bytes;
    if (nowSeconds() - this.probing.since < PROBE_MAX_S) return;
    this.endProbe();
    this.send(`switch ${this.asked}`); // the sender drops the rest
  }

  take(text: string): void {
    const [word, name = ''] = text.split(' ', 2);
    this.isUnderstood = true;
    if (word === 'rendition') this.rendition = name;
    else if (word === 'probe') this.probing = { since: nowSeconds(), bytes: 0 };
    else if (word === 'probed') this.endProbe();
    else if (word === 'refused') {
      if (name === this.asked) this.asked = this.rendition;
      this.events.refused(name);
    } else this.count(text.length);
  }

  private endProbe(): void {
    const { probing } = this;
    this.probing = undefined;
    if (!probing || probing.bytes === 0) return;
    this.events.probed({ bytes: probing.bytes, seconds: nowSeconds() - probing.since });
  }
}
