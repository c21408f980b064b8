// The nodes' clock. The device's own may be wrong by any amount.
//
// A server reads its clock between the request and the answer, so each answer bounds the offset
// from both sides. The page keeps the overlap of those bounds, so a slow answer does no harm.
import { signal } from '@preact/signals';

/** Wider bounds are measured again soon. */
const PRECISE_MS = 60;
const PAUSE_MIN_MS = 1000;
const PAUSE_MAX_MS = 900_000;
const PAUSE_GROWTH = 4;
/** How much faster one clock may run than another. */
const DRIFT = 5e-5;
/** Dates and countdowns show no smaller difference. */
const STEP_MS = 1000;
const CHECK_MS = 1000;

/** The nodes' time less `performance.now()` was within these at the time `at`. */
interface Bounds {
  low: number;
  high: number;
  at: number;
}

type AskTime = () => Promise<number>;

let bounds: Bounds | undefined;
let pauseMs = PAUSE_MIN_MS;
let dueAt = 0;
const deviceOffset = () => Date.now() - performance.now();
let knownDeviceOffset = deviceOffset();
/** Of the nodes before the device, in whole steps. Components that read it render again. */
const aheadMs = signal(0);

/** The device's clock was set, or the device slept, which may stop `performance.now()`. */
const hasJumped = () => Math.abs(deviceOffset() - knownDeviceOffset) > STEP_MS;

/** Milliseconds since 1970 by the nodes' clock. undefined: it is not known now. */
export function siteNow(): number | undefined {
  if (!bounds || hasJumped()) return undefined;
  return performance.now() + (bounds.low + bounds.high) / 2;
}

/** For dates and countdowns: as `siteNow`, with the best guess while that is unknown. */
export function siteTime(): number {
  const guess = Date.now() + aheadMs.value;
  return Math.round(siteNow() ?? guess);
}

/** Without an overlap, a node's clock was set, and only the new bounds count. */
function narrow(old: Bounds, next: Bounds): Bounds {
  const drift = (next.at - old.at) * DRIFT;
  const low = Math.max(old.low - drift, next.low);
  const high = Math.min(old.high + drift, next.high);
  return low <= high ? { low, high, at: next.at } : next;
}

async function measure(ask: AskTime): Promise<void> {
  const sent = performance.now();
  const time = await ask().catch(() => NaN);
  const at = performance.now();
  if (!Number.isFinite(time) || hasJumped()) return;
  const next = { low: time - at, high: time + 1 - sent, at }; // the server rounds down
  bounds = bounds ? narrow(bounds, next) : next;
  if (bounds.high - bounds.low <= PRECISE_MS) pauseMs = PAUSE_MAX_MS;
  const ahead = (bounds.low + bounds.high) / 2 - deviceOffset();
  aheadMs.value = Math.round(ahead / STEP_MS) * STEP_MS;
}

/** Measures now, and again when that is due. `ask` gives a server's time. */
export async function followClock(ask: AskTime): Promise<void> {
  if (hasJumped()) {
    knownDeviceOffset = deviceOffset();
    bounds = undefined;
    pauseMs = PAUSE_MIN_MS;
    dueAt = 0;
  }
  if (performance.now() >= dueAt) {
    await measure(ask);
    dueAt = performance.now() + pauseMs;
    pauseMs = Math.min(PAUSE_MAX_MS, pauseMs * PAUSE_GROWTH);
  }
  window.setTimeout(() => void followClock(ask), CHECK_MS);
}
