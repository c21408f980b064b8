// The rules for a list of watch positions. Pure.
import type { Position } from '../net/api';

const MOST = 300; // as in an account
const CREDITS_MS = 30_000;
const CREDITS_SHARE = 0.05;

/** A position in a live stream has no duration, and never leaves the browser. */
export const isOfRecording = (p: Pick<Position, 'duration_ms'>) => p.duration_ms > 0;

export function isFinished(p: Pick<Position, 'position_ms' | 'duration_ms'>): boolean {
  const creditsMs = Math.min(CREDITS_MS, CREDITS_SHARE * p.duration_ms);
  return isOfRecording(p) && p.position_ms >= p.duration_ms - creditsMs;
}

export const isUnfinished = (p: Position) =>
  isOfRecording(p) && p.position_ms > 0 && !isFinished(p);

/** The newest position of each video, the newest first. */
export function merged(...lists: Position[][]): Position[] {
  const newest = new Map<string, Position>();
  for (const p of lists.flat().sort((a, b) => b.watched_ms - a.watched_ms)) {
    if (!newest.has(p.broadcast)) newest.set(p.broadcast, p);
  }
  return [...newest.values()].slice(0, MOST);
}

/** Nothing if the text is damaged, or belongs to somebody else. */
export function parsePositions(text: string | null, viewer: string): Position[] {
  try {
    const { user, list } = JSON.parse(text ?? '') as { user: string; list: Position[] };
    return user === viewer ? list.filter((p) => p.position_ms >= 0) : [];
  } catch {
    return [];
  }
}
