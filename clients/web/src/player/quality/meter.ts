// Divides viewing time into playing and stalls. It sees only whether the video moves, so it works
// for every way to play.

export type Mode = 'instant' | 'hls' | 'recording';

/** The members of POST /api/playback. */
export interface Report {
  mode: Mode;
  viewing_ms: number;
  stalled_ms: number;
  stalls: number;
  errors: number;
  start_ms?: number;
  /** The time played, by rendition. */
  qualities?: Record<string, number>;
}

/** `unwatched`: paused by the viewer, or out of sight. */
export type Motion = 'moving' | 'still' | 'unwatched' | 'ended';

// The limits of nodes/edge/playback/report.h.
const TIME_MAX_MS = 120_000;
const EVENTS_MAX = 20;
const QUALITIES_MAX = 8;

const STALL_MIN_MS = 250;
/** A stall is booked at its end, and a longer one in pieces. The default media.grace_ms is less. */
const STALL_PIECE_MS = 60_000;
/** Waiting for a seek or after a pause becomes a stall after this time. */
const EXCUSED_MAX_MS = 10_000;
/** Between two samples: the page has slept. */
const GAP_MS = 5000;

type State = 'starting' | 'playing' | 'standing' | 'stalled' | 'excused';

function addQuality(report: Report, name: string, ms: number): void {
  const all = (report.qualities ??= {});
  if (name in all || Object.keys(all).length < QUALITIES_MAX) all[name] = (all[name] ?? 0) + ms;
}

function changeQualities({ qualities = {} }: Report, change: (ms: number) => number): void {
  for (const [name, ms] of Object.entries(qualities)) qualities[name] = change(ms);
}

export class Meter {
  private state: State = 'starting';
  private since: number; // of the state, or of the stall's piece
  private mode: Mode = 'hls'; // a stall belongs to the mode in which it began
  private hasFailed = false; // since the video last moved, and since the last report
  private readonly reports = new Map<Mode, Report>();

  /** Times are in ms, of a clock that never falls. */
  constructor(private last: number) {
    this.since = last;
  }

  get isPlaying(): boolean {
    return this.state === 'playing';
  }

  get hasStarted(): boolean {
    return this.state !== 'starting';
  }

  sample(now: number, motion: Motion, mode: Mode, quality?: string): void {
    const elapsed = now - this.last;
    if (elapsed > GAP_MS && this.hasStarted) this.excuse();
    this.last = now;
    if (this.state !== 'standing' && this.state !== 'stalled') this.mode = mode;
    if (this.isPlaying && quality) addQuality(this.report(this.mode), quality, elapsed);
    if (this.isPlaying) this.addTime(elapsed, 0);
    if (motion === 'moving') this.onMoving();
    else if (motion === 'still') this.onStill(elapsed);
    else if (motion === 'unwatched') this.excuse();
    else this.enter('excused'); // waiting for the end is no stall
  }

  /** The wait from the last sample until the video moves again is no stall. */
  excuse(): void {
    this.bookStandstill();
    this.enter('excused');
  }

  /** A failed player tries again every second. Those attempts are one error in each report. */
  countError(): void {
    if (this.hasFailed) return;
    this.hasFailed = true;
    const report = this.report(this.mode);
    report.errors = Math.min(EVENTS_MAX, report.errors + 1);
  }

  /** What was measured since the last call. */
  take(): Report[] {
    const all = [...this.reports.values()];
    this.reports.clear();
    this.hasFailed = false;
    for (const report of all) changeQualities(report, Math.floor);
    return all.map((r) => ({
      ...r,
      viewing_ms: Math.round(r.viewing_ms),
      stalled_ms: Math.round(r.stalled_ms),
    }));
  }

  /** Adds a report that was not delivered to the next one. */
  giveBack(old: Report): void {
    const report = this.report(old.mode);
    for (const [name, ms] of Object.entries(old.qualities ?? {})) addQuality(report, name, ms);
    this.addTime(old.viewing_ms, old.stalled_ms, report);
    report.stalls = Math.min(EVENTS_MAX, report.stalls + old.stalls);
    report.errors = Math.min(EVENTS_MAX, report.errors + old.errors);
    if (old.start_ms !== undefined) report.start_ms = old.start_ms;
  }

  private enter(state: State): void {
    this.state = state;
    this.since = this.last;
  }

  private onMoving(): void {
    if (this.state === 'starting') {
      this.report(this.mode).start_ms = Math.min(TIME_MAX_MS, Math.round(this.last - this.since));
    }
    this.hasFailed = false;
    this.bookStandstill();
    this.enter('playing');
  }

  private onStill(elapsed: number): void {
    const waited = this.last - this.since;
    if (this.isPlaying) {
      this.enter('standing');
    } else if (this.state === 'excused') {
      if (elapsed > GAP_MS) this.enter('excused');
      else if (waited >= EXCUSED_MAX_MS) this.enter('standing');
    } else if (this.hasStarted && waited >= STALL_PIECE_MS) {
      this.bookStandstill();
      this.enter('stalled');
    }
  }

  /** In the state `stalled`, an earlier piece has counted the stall. */
  private bookStandstill(): void {
    const ms = this.last - this.since;
    if (this.state === 'stalled') {
      this.addTime(ms, ms);
    } else if (this.state === 'standing' && ms < STALL_MIN_MS) {
      this.addTime(ms, 0);
    } else if (this.state === 'standing') {
      const report = this.report(this.mode);
      report.stalls = Math.min(EVENTS_MAX, report.stalls + 1);
      this.addTime(ms, ms);
    }
  }

  /** A report that would be too long shrinks, and keeps its share of stalls. */
  private addTime(viewingMs: number, stalledMs: number, report = this.report(this.mode)): void {
    const viewing = report.viewing_ms + viewingMs;
    const scale = viewing > TIME_MAX_MS ? TIME_MAX_MS / viewing : 1;
    report.viewing_ms = viewing * scale;
    report.stalled_ms = (report.stalled_ms + stalledMs) * scale;
    changeQualities(report, (ms) => ms * scale);
  }

  private report(mode: Mode): Report {
    const empty = { mode, viewing_ms: 0, stalled_ms: 0, stalls: 0, errors: 0 };
    const report = this.reports.get(mode) ?? empty;
    this.reports.set(mode, report);
    return report;
  }
}
