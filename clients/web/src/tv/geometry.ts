// Which box lies next in a direction. Directions are those of the screen, also in Arabic.

export type Direction = 'Up' | 'Down' | 'Left' | 'Right';
export type Box = Pick<DOMRect, 'top' | 'right' | 'bottom' | 'left'>;

/** Neighbours may overlap by this much. */
const SLACK_PX = 6;

export const isVertical = (direction: Direction) => direction === 'Up' || direction === 'Down';

/** The box, turned so that `direction` leads from `start` to `end`. */
function turn({ top, right, bottom, left }: Box, direction: Direction) {
  switch (direction) {
    case 'Down':
      return { start: top, end: bottom, low: left, high: right };
    case 'Up':
      return { start: -bottom, end: -top, low: left, high: right };
    case 'Right':
      return { start: left, end: right, low: top, high: bottom };
    case 'Left':
      return { start: -right, end: -left, low: top, high: bottom };
  }
}

/** How far `to` lies ahead. It is negative if `to` is beside or behind `from`. */
export function gap(from: Box, to: Box, direction: Direction): number {
  return turn(to, direction).start - turn(from, direction).end + SLACK_PX;
}

/** How far `to` lies to the side of the way. It is negative if `to` is in the way. */
export function offset(from: Box, to: Box, direction: Direction): number {
  const [a, b] = [turn(from, direction), turn(to, direction)];
  return Math.max(a.low, b.low) - Math.min(a.high, b.high);
}

/** The first of the items with the lowest score. */
export function least<T>(items: T[], score: (item: T) => number): T | undefined {
  let best: T | undefined;
  let lowest = Infinity;
  for (const item of items) {
    const value = score(item);
    if (value < lowest) [best, lowest] = [item, value];
  }
  return best;
}

export function distance(a: Box, b: Box): number {
  return Math.hypot(Math.max(0, offset(a, b, 'Down')), Math.max(0, offset(a, b, 'Right')));
}

/** The closest item of the next row or column. No row is skipped, so that each can be reached. */
export function nextIn<T extends { box: Box }>(
  from: Box,
  items: T[],
  direction: Direction,
): T | undefined {
  const ahead = items.filter(({ box }) => gap(from, box, direction) >= 0);
  const nearest = least(ahead, ({ box }) => gap(from, box, direction));
  if (!nearest) return undefined;
  const row = ahead.filter(({ box }) => gap(nearest.box, box, direction) < 0);
  // Of those that are in the way, the first in reading order wins.
  return least(row, ({ box }) => Math.max(-SLACK_PX, offset(from, box, direction))) ?? nearest;
}
