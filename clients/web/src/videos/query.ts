// A list's search, order and length are in the URL, so that links and reloads keep them.
import { useEffect } from 'preact/hooks';
import { go } from '../app/router';
import type { Paged } from '../parts/use_list';

/** A link can't make the browser load more pages than this. */
const PAGES_MAX = 20;

export const ORDERS = ['newest', 'oldest', 'views', 'title'];
export const SEARCH_MAX = 100;

/** An empty value removes the parameter. The list returns to its first page, unless that is set. */
export function changeQuery(name: string, value: string): void {
  const url = new URL(location.href);
  url.searchParams.delete('page');
  if (value === '') url.searchParams.delete(name);
  else url.searchParams.set(name, value);
  go(url.href, 'replace');
}

/** The parameter if it is one of the choices, or else the first choice. */
export function choiceOf(query: URLSearchParams, name: string, choices: string[]): string {
  return choices.find((choice) => choice === query.get(name)) ?? choices[0] ?? '';
}

export function searchOf(query: URLSearchParams): string {
  return (query.get('q') ?? '').trim().slice(0, SEARCH_MAX);
}

/** Loads the list up to the URL's `page`. The result's `more` also updates that. */
export function usePageInUrl<T, A>(
  list: Paged<T, A>,
  query: URLSearchParams,
  size: number,
): Paged<T, A> {
  const loaded = Math.ceil((list.items?.length ?? 0) / size);
  const wanted = Math.min(Number(query.get('page')), PAGES_MAX);
  useEffect(() => {
    if (loaded < wanted && list.hasMore && !list.isLoading && !list.problem) list.more();
  });
  const more = () => {
    list.more();
    changeQuery('page', String(loaded + 1));
  };
  return { ...list, more };
}
