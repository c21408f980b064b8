// The entries of the browser's history, with what Back and Forward restore of each.
import { useState } from 'preact/hooks';

/** Entries that are further away forget their values. */
const KEPT_STEPS = 20;

const kept = new Map<number, Map<string, unknown>>();
let position = 0;
let hasReturned = false;

const storedPosition = () => (history.state as { position?: number } | null)?.position;

export function startVisits(): void {
  position = storedPosition() ?? 0;
  replaceVisit(location.href);
}

export function pushVisit(url: string): void {
  position++;
  hasReturned = false;
  kept.delete(position);
  kept.delete(position - KEPT_STEPS);
  history.pushState({ position }, '', url);
}

/** Whether Back stays on this site. */
export const hasEarlierVisit = () => position > 0;

export function replaceVisit(url: string): void {
  history.replaceState({ position }, '', url);
}

/** After `popstate`: how far the browser has moved. Back is negative. */
export function stepsMoved(): number {
  // The browser adds an entry without a state for a typed fragment.
  return (storedPosition() ?? position + 1) - position;
}

export function acceptMove(): void {
  position += stepsMoved();
  hasReturned = true;
  replaceVisit(location.href);
}

export function keep(name: string, value: unknown): void {
  kept.set(position, (kept.get(position) ?? new Map<string, unknown>()).set(name, value));
}

/** What was kept, if the user has returned to this entry. */
export function recall<T>(name: string): T | undefined {
  return hasReturned ? (kept.get(position)?.get(name) as T | undefined) : undefined;
}

/** A state that Back restores. `name` is unique on its screen. */
export function useKept<T>(name: string, initial: T): [T, (value: T) => void] {
  const [value, set] = useState(recall<T>(name) ?? initial);
  const change = (next: T) => {
    keep(name, next);
    set(next);
  };
  return [value, change];
}
