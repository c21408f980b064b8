// The measure of lost seconds. All times are seconds of `now`.
const BUFFER_AT_START_S = 1;
const BUFFER_MAX_S = 3;
export const ATTEMPT_LIMIT_S = 2;

export const now = () => performance.now() / 1000;

/** How long a player has no picture. `arrivals` are `{ at, seconds }` of new video, in order. */
export function stalledSeconds(arrivals, from, to) {
  let emptyAt = from + BUFFER_AT_START_S;
  let stalled = 0;
  for (const { at, seconds } of arrivals) {
    if (at <= from || at >= to) continue;
    stalled += Math.max(0, at - emptyAt);
    emptyAt = Math.min(Math.max(emptyAt, at) + seconds, at + BUFFER_MAX_S);
  }
  return stalled + Math.max(0, to - emptyAt);
}

/** The number of `{ at, doneAt }` that missed their limit. Those with time left don't count. */
export function lateAttempts(attempts, from, to) {
  const due = attempts.filter(({ at }) => at > from && at + ATTEMPT_LIMIT_S < to);
  return due.filter(({ at, doneAt = Infinity }) => doneAt > at + ATTEMPT_LIMIT_S).length;
}
