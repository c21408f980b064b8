// A whole broadcast, and where its viewer is. The player and the parts around it share it. Times are seconds.
import { signal, type Signal } from '@preact/signals';
import type { notePosition, resumeAt } from '../home/positions';
import { json, type Chapter, type Overview } from '../net/api';
import { omittedBefore, positionOf, timeOf } from './omitted';

export const LOAD_MS = 5000;
/** A relay and the browser may each keep a recording's playlists for a second. */
const PLAYLIST_AGE_MS = 2000;
const PICTURE_S = 10;
const MOVED_S = 0.2;
const BEFORE_CUT_S = 0.4; // playing stalls a little before a hole that the playlist keeps
const AFTER_CUT_S = 0.1;

export interface PositionStore {
  resumeAt: typeof resumeAt;
  notePosition: typeof notePosition;
  isOpen(): boolean;
}

function holeAt(holes: Overview['cuts'], at: number, margin: number) {
  return holes.find(
    (h) => h.to_ms > h.from_ms && at >= h.from_ms / 1000 - margin && at < h.to_ms / 1000,
  );
}

function secondsCut({ cuts = [] }: Partial<Overview> = {}): number {
  return Math.ceil(cuts.reduce((sum, c) => sum + c.to_ms - c.from_ms, 0) / 1000);
}

/** More is cut, or video that a playlist had listed is left out, so later video has other times. */
function hasPlaylistChanged(before: Overview | undefined, now: Overview): boolean {
  if (!before) return false;
  const end = before.duration_ms / 1000;
  return (
    secondsCut(before) !== secondsCut(now) ||
    omittedBefore(before.omitted ?? [], end) !== omittedBefore(now.omitted ?? [], end)
  );
}

export class Timeline {
  readonly overview = signal<Overview | undefined>(undefined);
  readonly position = signal(0);
  /** The viewer of a live stream has gone back. */
  readonly isRewound = signal(false);
  /** The viewer has paused, not the browser. */
  readonly isPaused = signal(false);
  /** A live player shows it, and has not reached the end. */
  readonly isWatched = signal(false);
  /** Of the stream that a live player shows. `replaced`: it has ended, and another one is live. */
  status: 'live' | 'ended' | 'replaced' = 'live';
  /** That stream shows recordings at present. */
  isRerun = false;
  /** That stream's newest broadcast: a long stream is divided. */
  newest: string;
  /** Where the video last moved. `position` ignores a live player's usual delay. */
  seenUpTo: number | undefined;
  /** The recording is deleted, or this viewer may not see it. */
  isGone = false;
  /** Grows when a player must load the playlist again. */
  revision = 0;
  /** Set by the player. */
  jump: (to: number, rate?: number) => void = () => undefined;
  /** Set by the player: turns its sound off. The result restores it. */
  hush: () => () => void = () => () => undefined;
  private loadedAt = 0;
  private leftAt: number | undefined;
  private savedAt = 0;
  private readonly id: Signal<string>;

  constructor(
    readonly channel: string,
    broadcast: string,
    public store: PositionStore,
    private readonly isRecording = false,
  ) {
    this.id = signal(broadcast);
    this.newest = broadcast;
  }

  get broadcast(): string {
    return this.id.value;
  }

  /** Where the viewer stopped the last time, or 0. It is fixed once this visit saves another. */
  get left(): number {
    return this.leftAt ?? this.store.resumeAt(this.channel, this.broadcast);
  }

  set left(at: number) {
    this.leftAt = at;
  }

  get playlist(): string {
    return `/hls/${this.channel}/vod/${this.broadcast}.m3u8`;
  }

  /** Changes to another broadcast of the same stream. */
  moveTo(broadcast: string): void {
    if (broadcast === this.broadcast) return;
    this.id.value = broadcast;
    this.overview.value = this.seenUpTo = undefined;
    this.position.value = this.left = this.savedAt = 0;
    this.isGone = false;
    void this.load(true);
  }

  async load(isRefresh = false): Promise<void> {
    const { broadcast } = this;
    const found = await json<Overview>(
      `/api/channels/${this.channel}/broadcasts/${broadcast}/timeline`,
      isRefresh,
    ).catch(() => null);
    if (found === null || broadcast !== this.broadcast) return;
    this.isGone = found === undefined;
    if (!found) return;
    const loadedAt = performance.now();
    if (hasPlaylistChanged(this.overview.peek(), found)) {
      // A player that reloaded at once could get the old playlist, and take its times for new ones.
      await new Promise((done) => setTimeout(done, PLAYLIST_AGE_MS));
      if (broadcast !== this.broadcast || loadedAt < this.loadedAt) return;
    }
    if (hasPlaylistChanged(this.overview.peek(), found)) this.revision++;
    this.loadedAt = loadedAt;
    this.overview.value = found;
  }

  /** False: there was nothing new. */
  save(): boolean {
    const at = this.position.peek();
    const overview = this.overview.peek();
    // A video that stands still must not overwrite what another device has watched since.
    const hasMoved = Math.abs(at - (this.savedAt || this.left)) >= MOVED_S;
    if (!overview || at === 0 || !hasMoved || !this.store.isOpen()) return false;
    this.leftAt = this.left;
    this.savedAt = at;
    const duration_ms = this.isRecording && !overview.live ? overview.duration_ms : 0;
    this.store.notePosition({
      channel: this.channel,
      broadcast: this.broadcast,
      position_ms: Math.floor(at * 1000),
      duration_ms,
    });
    return true;
  }

  get duration(): number {
    const o = this.overview.peek();
    if (!o) return 0;
    const sinceLoad = o.live ? Math.min(performance.now() - this.loadedAt, LOAD_MS) : 0;
    return ((o.published_ms ?? o.duration_ms) + sinceLoad) / 1000;
  }

  /** The time in the recording's playlist that shows this position. */
  timeOf(position: number): number {
    return timeOf(this.overview.peek()?.omitted ?? [], position);
  }

  positionOf(time: number): number {
    return positionOf(this.overview.peek()?.omitted ?? [], time);
  }

  /** Until an upgrade from 0.5 is finalized, playlists keep their holes, and players must jump. */
  get keepsHoles(): boolean {
    return !this.overview.peek()?.omitted?.length;
  }

  /** `at`, or the end of the cuts and gaps that are there. */
  playable(at: number): number {
    const { cuts = [], gaps = [] } = this.overview.peek() ?? {};
    const margin = this.keepsHoles ? BEFORE_CUT_S : 0;
    const hole = holeAt(cuts, at, margin) ?? holeAt(gaps, at, margin);
    return hole ? this.playable(hole.to_ms / 1000 + AFTER_CUT_S) : at;
  }

  /** This video was live, but the recording lacks it. */
  isGap(at: number): boolean {
    return holeAt(this.overview.peek()?.gaps ?? [], at, BEFORE_CUT_S) !== undefined;
  }

  chapterAt(at: number): Chapter | undefined {
    return this.overview
      .peek()
      ?.chapters.filter((c) => c.at_ms <= at * 1000)
      .pop();
  }

  /** Seconds that are cut; it changes with every cut. */
  get cut(): number {
    return secondsCut(this.overview.peek());
  }

  picture(at: number): string {
    const second = Math.ceil(this.playable(Math.round(at / PICTURE_S) * PICTURE_S));
    return `/hls/${this.channel}/${this.broadcast}/preview-${second}.jpg?${this.cut}`;
  }
}
