// Followed channels that are live. When one goes live, every open page says so once.
import { computed, effect, signal } from '@preact/signals';
import { ask, type News, type NewsList } from '../net/api';
import { siteTime } from '../net/clock';
import { hasRelays } from '../net/nodes';
import { t } from '../text';
import { loggedOut, me, userName } from './session';
import { recall, remember } from './store';
import { toast } from './toast';

const POLL_MS = 15_000;
const RELAYED_POLL_MS = 60_000; // sites with relays have far more viewers per node
const PATIENCE_MS = 6000;

export const news = signal<News[]>([]);
/** The first answer has arrived, or nobody is logged in. */
export const isKnown = signal(false);
export const seenMs = signal(Number(recall('news_seen') ?? 0));

export function seeNews(): void {
  seenMs.value = siteTime();
  remember('news_seen', String(seenMs.value));
}

const pollMs = () => (hasRelays.peek() ? RELAYED_POLL_MS : POLL_MS);

async function look(): Promise<void> {
  const streamOf = (n: News) => `${n.channel} ${n.started_ms}`; // a long one changes its broadcast
  const before = new Set(news.peek().map(streamOf));
  const isFirst = !isKnown.peek();
  const answer = await ask<NewsList>('GET', '/api/me/news');
  isKnown.value = true;
  if (!answer.ok) {
    if (answer.status === 401) loggedOut();
    return;
  }
  news.value = answer.value.news;
  const fresh = answer.value.news.filter((n) => !before.has(streamOf(n)) && n.started_ms > siteTime() - 4 * pollMs());
  if (!isFirst) fresh.slice(0, 1).forEach((n) => toast(t.isLive(n.display_name || n.channel)));
}

/** Who is probably logged in: the cookie names them before the node has answered. */
const reader = computed(() => (me.value === undefined ? userName() : me.value?.user));

export function followNews(): void {
  setTimeout(() => { isKnown.value = true; }, PATIENCE_MS); // a node that fails: screens do not wait longer
  effect(() => {
    if (!reader.value) {
      isKnown.value = true;
      news.value = [];
      return undefined;
    }
    void look();
    let elapsedMs = 0;
    const timer = setInterval(() => {
      elapsedMs += POLL_MS;
      if (elapsedMs < pollMs() || document.hidden) return;
      elapsedMs = 0;
      void look();
    }, POLL_MS);
    return () => clearInterval(timer);
  });
}
