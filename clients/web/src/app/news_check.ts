// Decides when a page must ask a node for its user's news. In between, it compares them with the
// public list of channels that have just gone live or ended.
import type { NewsList, StreamChanges } from '../net/api';

/** The user may have followed a channel on another device. */
const REFRESH_MS = 1_200_000;
const WITHOUT_CHANGES_MS = 55_000; // every fourth poll
/** A change takes up to so long to reach the list. */
const DELAY_MS = 15_000;

export class NewsCheck {
  private follows: Set<string> | undefined;
  private live = new Set<string>();
  private askedAt = -Infinity;
  /** The news were right at this time. */
  private checkedAt = -Infinity;

  /** Times are of the device's clock, which goes on while it sleeps. */
  take({ news, follows }: NewsList, now: number): void {
    this.follows = follows && new Set(follows); // nodes before 0.4 send none
    this.live = new Set(news.map((n) => n.channel));
    this.askedAt = this.checkedAt = now;
  }

  /** `changes` undefined: they are not known. */
  mustAsk(changes: StreamChanges | undefined, now: number): boolean {
    const { follows, live } = this;
    const age = Math.abs(now - this.askedAt);
    if (!follows || !changes || now - this.checkedAt > changes.window_ms - DELAY_MS) {
      if (age < WITHOUT_CHANGES_MS) return false;
      this.askedAt = now; // also if no node answers
      return true;
    }
    if (changes.began.some((name) => follows.has(name) && !live.has(name))) return true;
    if (changes.ended.some((name) => live.has(name))) return true;
    this.checkedAt = now;
    return age >= REFRESH_MS;
  }
}
