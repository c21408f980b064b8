// Orders of the videos in a collection.
import type { Broadcast } from '../../net/api';

export const SORTINGS = ['uploaded', 'date', 'title'] as const;

const shownMs = (video: Broadcast) => video.date_ms ?? video.started_ms;

/** By title, "Part 2" precedes "Part 10". */
export function sorted(videos: Broadcast[], by: string | undefined, language: string): Broadcast[] {
  const all = [...videos].sort((a, b) => a.started_ms - b.started_ms);
  if (by === 'date') return all.sort((a, b) => shownMs(a) - shownMs(b));
  if (by !== 'title') return all;
  const collator = new Intl.Collator(language, { numeric: true });
  return all.sort((a, b) => collator.compare(a.title, b.title));
}

export function withMoved<T>(items: T[], item: T, index: number): T[] {
  const others = items.filter((other) => other !== item);
  return [...others.slice(0, index), item, ...others.slice(index)];
}

/**
 * Each run of moved items, with the item that follows it. Storing only these keeps the places of
 * videos that are in the trash, or that somebody else has added.
 */
export function movedRuns<T>(
  items: T[],
  isMoved: (item: T) => boolean,
): { run: T[]; before?: T }[] {
  const runs = [];
  let run: T[] = [];
  for (const item of items) {
    if (isMoved(item)) {
      run.push(item);
    } else if (run.length > 0) {
      runs.push({ run, before: item });
      run = [];
    }
  }
  return run.length > 0 ? [...runs, { run }] : runs;
}
