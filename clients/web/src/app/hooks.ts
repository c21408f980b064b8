// What several screens do.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { siteName } from '../brand/brand';
import { backoffMs } from 'weir-client/net/backoff';

/** The title of the window or tab. */
export function useTitle(title: string | undefined): void {
  const site = siteName();
  useEffect(() => {
    document.title = title ? `${title} · ${site}` : site;
  }, [title, site]);
}

const RETRIES = { firstMs: 5000, maxMs: 15_000, factor: 1.5 };

export interface Loaded<T> {
  value: T | undefined;
  /** The last attempt failed: no node answers. */
  failed: boolean;
  again(): void;
}

/**
 * The result of `load`, again every `everyMs` while the page is visible, and after a failure. `first` is known already. With `keeps` the
 * old result stays until the one of a new key has arrived.
 */
export function useLoaded<T>(
  load: (isRefresh: boolean) => Promise<T>,
  key: string,
  everyMs = 0,
  first?: T,
  keeps = false,
): Loaded<T> {
  const [state, set] = useState<{ key: string; value: T | undefined; failed: boolean }>({
    key,
    value: first,
    failed: false,
  });
  const [turn, again] = useState(0);
  useLayoutEffect(() => {
    // an effect would wait for the next picture
    let isOver = false;
    let timer: number | undefined;
    let failures = 0;
    const next = async () => {
      let wait = everyMs;
      try {
        const isRefresh = everyMs > 0 && timer !== undefined;
        const isUnseen = document.hidden && !document.pictureInPictureElement;
        const value = isUnseen && isRefresh ? undefined : await load(isRefresh);
        if (!isOver && value !== undefined) set({ key, value, failed: false });
        failures = 0;
      } catch {
        wait = Math.max(everyMs, backoffMs(RETRIES, failures++));
        if (!isOver)
          set((old) => ({
            key,
            value: keeps || old.key === key ? old.value : undefined,
            failed: true,
          }));
      }
      if (!isOver && wait > 0) timer = window.setTimeout(() => void next(), wait);
    };
    void next();
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, [key, turn]);
  const isCurrent = state.key === key;
  return {
    value: isCurrent || keeps ? state.value : undefined,
    failed: isCurrent && state.failed,
    again: () => again((n) => n + 1),
  };
}

/** A list that is loaded again keeps the order in which it was first shown: what people look at does not jump. New items follow. */
export function useSteady<T>(
  items: T[] | undefined,
  nameOf: (item: T) => string,
  key: string,
): T[] | undefined {
  const shown = useRef({ key, names: [] as string[] });
  if (!items) return undefined;
  const before = shown.current.key === key ? shown.current.names : [];
  const place = new Map(before.map((name, i) => [name, i]));
  const sorted = [...items].sort(
    (a, b) => (place.get(nameOf(a)) ?? before.length) - (place.get(nameOf(b)) ?? before.length),
  );
  shown.current = { key, names: sorted.map(nameOf) };
  return sorted;
}
