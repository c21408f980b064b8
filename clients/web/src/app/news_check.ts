// Decides when a page must ask a node for its user's news. In between, it updates them from the
// public list of channels that have just gone live or ended.
import type { News, NewsList, StreamChanges } from '../net/api';

/** The user may have followed a channel on another device. */
const REFRESH_MS = 1_200_000;
const WITHOUT_CHANGES_MS = 55_000; // every fourth poll
/** A change takes up to so long to reach the list. */
const DELAY_MS = 15_000;

export class NewsCheck {
  private follows: Set<string> | undefined;
  /** The followed channels in `began` of the last poll. */
  private listed = new Set<string>();
  private askedAt = -Infinity;
  /** The news were right at this time. */
  private checkedAt = -Infinity;

  /** Times are of the device's clock, which goes on while it sleeps. */
  take({ follows }: NewsList, now: number): void {
    this.follows = follows && new Set(follows); // nodes before 0.4 send none
    this.askedAt = this.checkedAt = now;
  }

  /** `changes` undefined: they are not known. */
  mustAsk(changes: StreamChanges | undefined, now: number): boolean {
    const age = Math.abs(now - this.askedAt);
    if (!this.follows || !changes || now - this.checkedAt > changes.window_ms - DELAY_MS) {
      if (age < WITHOUT_CHANGES_MS) return false;
      this.askedAt = now; // also if no node answers
      return true;
    }
    this.checkedAt = now;
    return age >= REFRESH_MS;
  }

  /** The news after these changes, the newest first. undefined: a node must describe a stream. */
  async update(
    news: News[],
    changes: StreamChanges,
    describe: (channel: string) => Promise<News | undefined>,
  ): Promise<News[] | undefined> {
    const live = new Set(news.map((n) => n.channel));
    const listed = changes.began.filter((name) => this.follows?.has(name));
    // A live channel that is new in the list has ended and begun between two polls.
    const began = listed.filter((name) => !live.has(name) || !this.listed.has(name));
    this.listed = new Set(listed);
    const outdated = new Set([...changes.ended, ...began]);
    const updated = news.filter((n) => !outdated.has(n.channel));
    if (began.length === 0 && updated.length === news.length) return news;
    for (const described of await Promise.all(began.map(describe))) {
      if (!described) return undefined;
      updated.push(described);
    }
    return updated.sort((a, b) => b.started_ms - a.started_ms);
  }
}
