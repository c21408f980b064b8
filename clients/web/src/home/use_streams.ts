// The live streams that the viewer may watch: the site's list, and the user's protected ones.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { useSteady } from '../app/hooks';
import { followOthers, news, otherNews } from '../app/news';
import { streams, type News, type Stream, type StreamPage, type StreamQuery } from '../net/api';
import { usePages, type Paged } from '../parts/use_list';
import { comparable } from '../text/forms';
import { unansweredLast } from '../ties/order';

export const REFRESH_MS = 5000;

export type Order = NonNullable<StreamQuery['order']>;
export type Live = Partial<Stream> & News & { thumbnail: string | null };

export const asLive = (n: News): Live => ({ ...n, thumbnail: `/hls/${n.channel}/thumb.jpg` });

/** "pt" includes "pt-BR", and the empty text includes all. */
export const hasLanguage = (item: { language?: string }, wanted = '') =>
  wanted === '' || `${item.language}-`.toLowerCase().startsWith(`${wanted}-`.toLowerCase());

export function unlistedStreams({ category, language }: StreamQuery = {}): Live[] {
  const hasCategory = (n: News) => !category || comparable(n.category) === comparable(category);
  return [...news.value, ...otherNews.value]
    .filter((n) => n.unlisted && hasCategory(n) && hasLanguage(n, language))
    .map(asLive);
}

/** `known` stands in until the first answer, and the former list until that for a new query. */
export function useStreams(query: StreamQuery, known?: Stream[]): Paged<Live, StreamPage> {
  useLayoutEffect(followOthers, []);
  const key = JSON.stringify(query);
  const load = async (after: string, isRefresh: boolean) => {
    const answer = await streams({ ...query, ...(after ? { after } : { spread: 1 }) }, isRefresh);
    const { streams: items, next, incomplete } = answer;
    return { ok: true, value: { items, next, incomplete, answer } } as const;
  };
  const list = usePages<Live, StreamPage>(`streams ${key}`, load, REFRESH_MS);
  const shown = useRef<{ key: string; items?: Live[] }>({ key, items: known });
  if (list.items) shown.current = { key, items: list.items };
  const all =
    shown.current.items && unansweredLast([...unlistedStreams(query), ...shown.current.items]);
  // A later page can repeat a stream.
  const once = all && [...new Map(all.map((s) => [s.channel, s])).values()];
  return { ...list, items: useSteady(once, (s) => s.channel, shown.current.key) };
}
