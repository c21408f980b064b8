// Lengths of time as people say them.
import { number } from '../../app/format';
import { t } from '../../text';
import { HOUR_MS } from './periods';

const MINUTE_MS = 60_000;

/** "45 s", "1 min 12 s", "3 h 5 min", "1,200 h". */
export function duration(ms: number): string {
  const seconds = Math.round(ms / 1000);
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  const one = (count: number, unit: string) => t.withUnit(number(count), unit);
  const two = (larger: string, count: number, unit: string) =>
    count > 0 ? t.twoUnits(larger, one(count, unit)) : larger;
  if (hours >= 100) return one(hours, t.hours);
  if (hours > 0) return two(one(hours, t.hours), minutes % 60, t.minutes);
  if (minutes > 0) return two(one(minutes, t.minutes), seconds % 60, t.seconds);
  return one(seconds, t.seconds);
}

/** The unit for a chart whose highest bar is `longestMs`. */
export function unitFor(longestMs: number): { name: string; ms: number } {
  if (longestMs >= 3 * HOUR_MS) return { name: t.hours, ms: HOUR_MS };
  if (longestMs >= 3 * MINUTE_MS) return { name: t.minutes, ms: MINUTE_MS };
  return { name: t.seconds, ms: 1000 };
}
