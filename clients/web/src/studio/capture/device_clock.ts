// Each device counts time from an origin of its own, and drifts. This maps its times to the page's.

const WINDOW = 50;
/** A sample that is this late shows a clock that has stood still. */
const PAUSE_MS = 500;
const BURST_MIN_MS = 20;

/**
 * The time for an event that must stay in sync with a device whose mapped time is `mappedMs` now.
 * After a short stall, that lags the page's time for a whole window, and the event must lag too.
 * A device works in bursts, so it is up to `burstMs` behind without having stalled.
 */
export function timeBeside(mappedMs: number, pageMs: number, burstMs: number): number {
  if (pageMs - mappedMs >= PAUSE_MS) return pageMs;
  return Math.min(pageMs, mappedMs + Math.max(burstMs, BURST_MIN_MS));
}

export class DeviceClock {
  private offsets: number[] = [];

  /** The sample that has arrived soonest decides, because a busy page only adds delay. */
  map(deviceMs: number, arrivedMs: number): number {
    const offset = arrivedMs - deviceMs;
    const recent = this.offsets.slice(1 - WINDOW).filter((old) => offset - old < PAUSE_MS);
    this.offsets = [...recent, offset];
    return deviceMs + Math.min(...this.offsets);
  }
}
