// Each device counts time from an origin of its own, and drifts. This maps its times to the page's.

const WINDOW = 50;
/** A sample that is this late shows a clock that has stood still. */
const PAUSE_MS = 500;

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
