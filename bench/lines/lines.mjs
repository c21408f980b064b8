// The lines, as data that depends only on a seed. Times are seconds since the player's start.
//
//   steps        { at, kbit }: the rate from then on; 0 is a pause
//   from, to     the time that counts
//   calmAt       when the line is good again, if it ever is
import { createHash } from 'node:crypto';

export const SOURCE_KBIT = 2500;
export const GOOD_KBIT = 8000;
const SETTLE_S = 10;
const PAUSE_S = 3;
const MOBILE_KBIT = { least: 400, most: 6000 };

const good = (at) => ({ at, kbit: GOOD_KBIT });

function fall({ between, seconds, slowSeconds }) {
  const from = SETTLE_S + between(0, 2);
  const calmAt = from + slowSeconds;
  const steps = [good(0), { at: from, kbit: SOURCE_KBIT / 4 }, good(calmAt)];
  return { steps, from, calmAt, to: from + seconds };
}

/** The wait for the first picture counts here. */
function slowStart({ between, seconds, slowSeconds }) {
  const steps = [{ at: 0, kbit: between(500, 800) }, good(slowSeconds)];
  return { steps, from: 0, calmAt: slowSeconds, to: seconds };
}

function pauses({ between, seconds }) {
  const steps = [good(0)];
  for (let at = SETTLE_S; at + PAUSE_S < SETTLE_S + seconds; at += between(8, 16)) {
    steps.push({ at, kbit: 0 }, good(at + PAUSE_S));
  }
  return { steps };
}

/** Moves to a low and a high rate in turns, so that every seed covers most of the range. */
function mobile({ between, seconds }) {
  const { least, most } = MOBILE_KBIT;
  const steps = [{ at: 0, kbit: most }];
  let trend = most;
  for (let at = SETTLE_S, isFalling = true; at < SETTLE_S + seconds; isFalling = !isFalling) {
    const goal = isFalling ? between(least, 2 * least) : between(0.7 * most, most);
    for (let left = Math.round(between(6, 24)); left > 0; left--, at++) {
      trend += (goal - trend) / left;
      steps.push({ at, kbit: Math.min(most, Math.max(least, trend * between(0.7, 1.3))) });
    }
  }
  return { steps, roundTripMs: 80 };
}

const KINDS = {
  fall,
  slow_start: slowStart,
  pauses,
  far: () => ({ roundTripMs: 600 }),
  loss: () => ({ loss: 0.02 }),
  mobile,
};
export const LINE_NAMES = Object.keys(KINDS);

export function makeLine(name, seed, isQuick) {
  let drawn = 0;
  const between = (low, high) => {
    const hash = createHash('sha256').update(`${name} ${seed} ${drawn++}`).digest();
    return low + ((high - low) * hash.readUInt32BE()) / 2 ** 32;
  };
  const [seconds, slowSeconds] = isQuick ? [60, 25] : [120, 60];
  return {
    name,
    roundTripMs: 40,
    loss: 0,
    steps: [good(0)],
    from: SETTLE_S,
    to: SETTLE_S + seconds,
    ...KINDS[name]({ between, seconds, slowSeconds }),
  };
}
