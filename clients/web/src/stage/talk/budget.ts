// Decides whether a pair sends video. Each pair has its own congestion controller, which never
// stops its video, so on a thin line three of them would crowd out the audio.
//
// A pair judges only its own path. A thin uplink shows on all of a page's pairs, and a thin
// downlink on all pairs towards that page, so nobody else loses anything. Small videos stop sooner
// and return later than a mixer's, which leaves the rest of the line to the broadcast.

export type VideoSize = 'full' | 'small';

/** What the browser knows about a pair's outgoing path. Browsers differ in what they report. */
export interface PathReport {
  roundTripMs?: number;
  /** From 0 to 1. */
  loss?: number;
  /** The congestion controller's estimate, for audio and video. */
  availableBps?: number;
}

export const REPORT_MS = 500;

const RULES = {
  small: { patienceMs: 1500, pauseMs: 20_000, neededBps: 130_000 },
  full: { patienceMs: 5000, pauseMs: 8000, neededBps: 0 },
};
const PAUSE_MAX_MS = 160_000;
/** Video that has flowed this long has shown that the line has changed. */
const PROVEN_MS = 30_000;
/** With such an estimate, a long round trip comes from a busy computer, not from the line. */
const AMPLE_BPS = 250_000;
const QUEUE_MAX_MS = 250;
/** A radio link loses a few percent at any bitrate. */
const LOSS_MAX = 0.15;

export class Budget {
  private shortestTripMs = Infinity;
  private congestedMs = 0;
  private flowingMs = 0;
  private pauseLeftMs = 0;
  private pauses = 0;

  get allowsVideo(): boolean {
    return this.pauseLeftMs <= 0;
  }

  /** Takes one report every REPORT_MS. */
  see(report: PathReport, size: VideoSize): void {
    const rule = RULES[size];
    this.shortestTripMs = Math.min(this.shortestTripMs, report.roundTripMs ?? Infinity);
    if (!this.allowsVideo) {
      this.pauseLeftMs -= REPORT_MS;
      return;
    }
    if (!this.isCongested(report, rule.neededBps)) {
      this.congestedMs = Math.max(0, this.congestedMs - REPORT_MS);
      this.flowingMs += REPORT_MS;
      if (this.flowingMs >= PROVEN_MS) this.pauses = 0;
      return;
    }
    this.congestedMs += REPORT_MS;
    if (this.congestedMs < rule.patienceMs) return;
    this.pauseLeftMs = Math.min(rule.pauseMs * 2 ** this.pauses++, PAUSE_MAX_MS);
    this.congestedMs = this.flowingMs = 0;
  }

  private isCongested(report: PathReport, neededBps: number): boolean {
    const { roundTripMs = 0, loss = 0, availableBps } = report;
    if (availableBps !== undefined && availableBps >= AMPLE_BPS) return false;
    if (availableBps !== undefined && availableBps < neededBps) return true;
    return roundTripMs - this.shortestTripMs > QUEUE_MAX_MS || loss > LOSS_MAX;
  }
}

const LIMITS = {
  small: { lines: 180, maxBitrate: 150_000, maxFramerate: 15 },
  full: { lines: 720, maxBitrate: 1_500_000, maxFramerate: 30 },
};

/** The limits for a video of `source`'s size. An upright video counts by its width. */
export function encodingFor(size: VideoSize, source: MediaTrackSettings): RTCRtpEncodingParameters {
  const { lines, maxBitrate, maxFramerate } = LIMITS[size];
  const sourceLines = Math.min(source.width ?? lines, source.height ?? lines);
  return { maxBitrate, maxFramerate, scaleResolutionDownBy: Math.max(1, sourceLines / lines) };
}
