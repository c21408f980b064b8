// Decides when a page must ask a node for its user's news. In between, it updates them from the
// public list of channels that have just gone live or ended. Each protected channel has a signal
// instead, which only says that a node has news.
import type { News, NewsList, NewsSignal, StreamChanges } from '../net/api';

/** The user may have followed a channel on another device. */
const REFRESH_MS = 1_200_000;
const WITHOUT_CHANGES_MS = 55_000; // every fourth poll
/** A change takes up to so long to reach the list. */
const DELAY_MS = 15_000;
/** With more signals, they take turns. */
const SIGNALS_PER_POLL = 16;

export class NewsCheck {
  private follows: Set<string> | undefined;
  private signals: NewsSignal[] = [];
  /** Without this, only a node can keep the news current. */
  private isComplete = true;
  /** The followed channels in `began` of the last poll. */
  private listed = new Set<string>();
  private askedAt = -Infinity;
  /** The news were right at this time. */
  private checkedAt = -Infinity;

  /** Times are of the device's clock, which goes on while it sleeps. */
  take({ follows, signals = [], incomplete }: NewsList, now: number): void {
    this.signals = [...signals];
    this.isComplete = !incomplete && signals.length <= 4 * SIGNALS_PER_POLL;
    this.follows = follows && new Set(follows); // nodes before 0.4 send none
    this.askedAt = this.checkedAt = now;
  }

  /** `changes` undefined: they are not known. */
  mustAsk(changes: StreamChanges | undefined, now: number): boolean {
    const age = Math.abs(now - this.askedAt);
    const canUpdate = this.follows && this.isComplete && changes;
    if (!canUpdate || now - this.checkedAt > changes.window_ms - DELAY_MS) {
      if (age < WITHOUT_CHANGES_MS) return false;
      this.askedAt = now; // also if no node answers
      return true;
    }
    this.checkedAt = now;
    return age >= REFRESH_MS;
  }

  /** True: a protected stream has begun or ended, or its audience has changed. */
  async isSignalled(stateOf: (signal: NewsSignal) => Promise<string | undefined>) {
    const due = this.signals.splice(0, SIGNALS_PER_POLL);
    this.signals.push(...due);
    const states = await Promise.all(due.map(stateOf));
    if (states.includes(undefined)) this.isComplete = false;
    return due.some(({ state }, i) => (states[i] ?? state) !== state);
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
    // A stream that becomes protected has ended only for the public list.
    const hasEnded = (n: News) => !n.unlisted && changes.ended.includes(n.channel);
    const updated = news.filter((n) => !hasEnded(n) && !began.includes(n.channel));
    if (began.length === 0 && updated.length === news.length) return news;
    for (const described of await Promise.all(began.map(describe))) {
      if (!described) return undefined;
      updated.push(described);
    }
    return updated.sort((a, b) => b.started_ms - a.started_ms);
  }
}
