// Followed channels that are live. When one goes live, every open page says so once.
import { computed, effect, signal } from '@preact/signals';
import { ask, type News, type NewsList } from '../net/api';
import { siteTime } from '../net/clock';
import { hasRelays } from '../net/nodes';
import { isRelay, streamChanges } from '../net/site_server';
import { t } from '../text';
import { NewsCheck } from './news_check';
import { loggedOut, me, userName } from './session';
import { recall, remember } from './store';
import { toast } from './toast';

const POLL_MS = 15_000;
const AT_NODE_POLL_MS = 60_000; // sites with relays have far more viewers per node
const PATIENCE_MS = 6000;

export const news = signal<News[]>([]);
/** The first answer has arrived, or nobody is logged in. */
export const isKnown = signal(false);
export const seenMs = signal(Number(recall('news_seen') ?? 0));

export function seeNews(): void {
  seenMs.value = siteTime();
  remember('news_seen', String(seenMs.value));
}

const pollMs = () => (hasRelays.peek() && !isRelay() ? AT_NODE_POLL_MS : POLL_MS);

let check = new NewsCheck();

/** Asks a node. Call it after the user's follows have changed. */
export async function loadNews(withFollows = true): Promise<void> {
  const streamOf = (n: News) => `${n.channel} ${n.started_ms}`; // a long one changes its broadcast
  const before = new Set(news.peek().map(streamOf));
  const isFirst = !isKnown.peek();
  const answer = await ask<NewsList>('GET', `/api/me/news${withFollows ? '?follows=1' : ''}`);
  isKnown.value = true;
  if (!answer.ok) {
    if (answer.status === 401) loggedOut();
    return;
  }
  news.value = answer.value.news;
  check.take(answer.value, Date.now());
  const since = siteTime() - 4 * (hasRelays.peek() ? AT_NODE_POLL_MS : POLL_MS);
  const fresh = answer.value.news.filter((n) => !before.has(streamOf(n)) && n.started_ms > since);
  if (!isFirst) fresh.slice(0, 1).forEach((n) => toast(t.isLive(n.display_name || n.channel)));
}

async function poll(): Promise<void> {
  if (!hasRelays.peek()) await loadNews(false);
  else if (check.mustAsk(await streamChanges(), Date.now())) await loadNews();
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
    check = new NewsCheck();
    void loadNews();
    let elapsedMs = 0;
    const timer = setInterval(() => {
      elapsedMs += POLL_MS;
      if (elapsedMs < pollMs() || document.hidden) return;
      elapsedMs = 0;
      void poll();
    }, POLL_MS);
    return () => clearInterval(timer);
  });
}
