// Each device counts time from an origin of its own, and drifts. This maps its times to the page's.

const WINDOW = 50;
/** A sample that is this late shows a clock that has stood still. */
const PAUSE_MS = 500;
/** A device delivers in bursts, so its time is up to this far behind without having stalled. */
const BURST_MS = 20;

/**
 * The time for an event that must stay in sync with a device whose mapped time is `mappedMs` now.
 * After a short stall, that lags the page's time for a whole window, and the event must lag too.
 */
export function timeBeside(mappedMs: number, pageMs: number): number {
  if (pageMs - mappedMs >= PAUSE_MS) return pageMs;
  return Math.min(pageMs, mappedMs + BURST_MS);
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
