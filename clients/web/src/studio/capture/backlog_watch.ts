// Decides when the mixer drops the audio that Chromium has queued in front of its inputs.
//
// A queue grows by the time that the AudioContext loses, in stalls or with a slow sound card. It
// also grows if its device is fast or delivers in bursts, which the page can't see. So the queues
// are dropped once a minute too, in a pause where nobody hears that.
import { BLOCK_MS } from './sound_block';

const LOST_MAX_MS = 20;
/** A context works in bursts, and catches up after some stalls. Both take less time than this. */
const WINDOW_MS = 500;
/** Each drop costs new source nodes, which Chromium keeps for as long as the context runs. */
const INTERVAL_MIN_MS = 4000;
const INTERVAL_USUAL_MS = 60_000;
/** Music has no pauses. */
const INTERVAL_MAX_MS = 300_000;
/** Of full scale. */
const QUIET_PEAK = 0.02;

export class BacklogWatch {
  private window = { lengthMs: 0, offsetMs: Infinity, peak: 0 };
  /** The least offset since the last drop. */
  private baseMs = Infinity;
  private sinceDropMs = INTERVAL_MIN_MS;

  /** Takes each block's arrival time less its context time, and its peak. True: drop now. */
  see(offsetMs: number, peak: number): boolean {
    const { window } = this;
    window.lengthMs += BLOCK_MS;
    window.offsetMs = Math.min(window.offsetMs, offsetMs);
    window.peak = Math.max(window.peak, peak);
    if (window.lengthMs < WINDOW_MS) return false;
    this.window = { lengthMs: 0, offsetMs: Infinity, peak: 0 };
    this.sinceDropMs += WINDOW_MS;
    this.baseMs = Math.min(this.baseMs, window.offsetMs);
    if (!this.isDue(window.offsetMs - this.baseMs, window.peak)) return false;
    this.baseMs = window.offsetMs;
    this.sinceDropMs = 0;
    return true;
  }

  private isDue(lostMs: number, peak: number): boolean {
    if (lostMs > LOST_MAX_MS) return this.sinceDropMs >= INTERVAL_MIN_MS;
    return this.sinceDropMs >= (peak < QUIET_PEAK ? INTERVAL_USUAL_MS : INTERVAL_MAX_MS);
  }
}
