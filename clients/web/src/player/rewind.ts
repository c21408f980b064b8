// Moves a player through a whole stream: between live video and the recording, and to its end.
import type { Engine } from './engine';
import type { Timeline } from './timeline';

const NEAR_LIVE_S = 6; // the recording lacks the newest segments
const LIVE_WINDOW_S = 8; // after a longer pause, the live playlist has moved on
const NEAR_END_S = 0.5;
const DELAY_MAX_S = 10; // of a player that is not behind
const POSITION_ERROR_S = 4; // of live video; it comes from the recording's length
const STILL_MS = 3000;
/** Live video that plays this long after the end is that of the next stream. */
const PLAY_OUT_MS = 60_000;

export class Rewind {
  private revision: number;
  private videoTime = 0;
  private movedAt = performance.now();
  private liveAt = performance.now(); // when the stream was last known to be live
  /** While the viewer catches up. It replaces the chosen speed. */
  rate: number | undefined;

  constructor(
    private readonly video: HTMLVideoElement,
    private readonly engine: Engine,
    private readonly timeline: Timeline,
    private readonly live: boolean,
    signal: AbortSignal,
  ) {
    this.revision = timeline.revision;
    this.isPaused = false;
    timeline.jump = (to, rate) => signal.aborted || this.seek(to, rate);
    if (timeline.isRewound.peek()) this.playFrom(timeline.position.peek());
    else if (this.hasEnded) this.playRest(POSITION_ERROR_S);
    video.addEventListener('pause', () => this.onPause(), { signal });
    video.addEventListener('play', () => this.onPlay(), { signal });
  }

  get behind(): number {
    return this.timeline.duration - this.timeline.position.peek();
  }

  /** Seconds before the live end that can't be rewound to. A slow disk adds its backlog. */
  private get nearLive(): number {
    const o = this.timeline.overview.peek();
    const backlog = o?.published_ms ? (o.published_ms - o.duration_ms) / 1000 : 0;
    return Math.max(NEAR_LIVE_S, backlog + NEAR_LIVE_S / 2);
  }

  private get isPaused(): boolean {
    return this.timeline.isPaused.peek();
  }

  private set isPaused(is: boolean) {
    this.timeline.isPaused.value = is;
  }

  private get hasEnded(): boolean {
    return this.timeline.status !== 'live';
  }

  /** The end of this broadcast is live video. */
  private get isGrowing(): boolean {
    const { timeline } = this;
    return (
      this.live &&
      !this.hasEnded &&
      timeline.broadcast === timeline.newest &&
      timeline.overview.peek()?.live !== false
    );
  }

  seek(wanted: number, rate?: number): void {
    const { timeline, engine } = this;
    const to = Math.min(timeline.playable(Math.max(0, wanted)), timeline.duration);
    if (this.isGrowing && timeline.duration - to < this.nearLive) return this.goLive();
    if (this.live && timeline.duration - to < NEAR_END_S) return this.playNext();
    this.rate = rate;
    timeline.position.value = to;
    timeline.isRewound.value = this.live;
    const isOutdated = this.revision !== timeline.revision;
    if (engine.live || isOutdated || this.video.readyState === 0) this.playFrom(to);
    else engine.seek(timeline.timeOf(to));
  }

  private playFrom(position: number): void {
    const { timeline } = this;
    this.revision = timeline.revision;
    this.engine.playFrom(timeline.playlist, timeline.timeOf(position));
  }

  /** After the stream's end, the screen shows what the channel has now. */
  goLive(): void {
    const { timeline } = this;
    timeline.isRewound.value = this.isPaused = false;
    if (this.hasEnded) {
      timeline.isWatched.value = false;
      return;
    }
    timeline.moveTo(timeline.newest);
    timeline.position.value = timeline.duration;
    this.engine.goLive();
  }

  /** Call it often. */
  tick(): void {
    const { timeline, engine, video } = this;
    const isLoaded = timeline.overview.peek() !== undefined;
    if (engine.live) this.tickLive();
    else if (this.live && !this.isGrowing && (video.ended || timeline.isGone)) this.playNext();
    else if (isLoaded && this.revision !== timeline.revision) this.reload();
    else if (isLoaded) this.tickRecording();
  }

  private onPause(): void {
    this.isPaused = !document.hidden && !this.video.error && !this.video.ended;
  }

  private onPlay(): void {
    const resumes = this.isPaused && this.engine.live;
    this.isPaused = false;
    if (!resumes) return;
    if (!this.isGrowing) this.playRest(NEAR_END_S);
    else if (this.behind > LIVE_WINDOW_S) this.seek(this.timeline.position.peek());
  }

  private tickLive(): void {
    const { timeline, engine, video } = this;
    if (!this.isPaused) timeline.moveTo(timeline.newest);
    const late = engine.behind ? engine.window().end - video.currentTime : 0;
    if (!video.paused || timeline.position.peek() === 0)
      timeline.position.value = Math.max(0, timeline.duration - late);
    if (!this.isPaused && video.currentTime > this.videoTime) {
      const delay = late || Math.min(DELAY_MAX_S, Math.max(0, engine.latency() ?? 0));
      this.movedAt = performance.now();
      if (timeline.overview.peek()) timeline.seenUpTo = timeline.duration - delay;
    }
    this.videoTime = video.currentTime;
    if (this.isPaused && timeline.overview.peek()) timeline.seenUpTo ??= timeline.position.peek();
    else if (video.paused && document.hidden) timeline.seenUpTo = undefined; // nobody has chosen to be behind
    if (this.hasEnded) this.playOut();
    else this.liveAt = performance.now();
  }

  /** Live video after the stream's end. */
  private playOut(): void {
    const now = performance.now();
    if (this.isPaused && !this.timeline.isGone) return;
    if (this.video.ended || now - this.liveAt > PLAY_OUT_MS) this.goLive();
    else if (now - Math.max(this.movedAt, this.liveAt) > STILL_MS) this.playRest(POSITION_ERROR_S);
  }

  /** Continues in the recording, if more than `minS` of it is unseen. */
  private playRest(minS: number): void {
    const { seenUpTo, duration, isGone } = this.timeline;
    if (seenUpTo === undefined || isGone || duration - seenUpTo <= minS) this.playNext();
    else this.seek(seenUpTo);
  }

  /** At the end of a broadcast that no longer grows. */
  private playNext(): void {
    const { timeline } = this;
    const next = timeline.overview.peek()?.next;
    if (!next) return this.goLive();
    timeline.moveTo(next);
    timeline.isRewound.value = true;
    this.playFrom(0);
  }

  /** After a cut, whose video may be in the buffer. */
  private reload(): void {
    const { timeline } = this;
    const next = timeline.playable(timeline.position.peek());
    const isOver = !this.live && next >= timeline.duration;
    timeline.position.value = isOver ? timeline.playable(0) : next;
    this.playFrom(timeline.position.peek());
  }

  private tickRecording(): void {
    const { timeline, video } = this;
    if (video.readyState >= HTMLMediaElement.HAVE_CURRENT_DATA)
      timeline.position.value = timeline.seenUpTo = timeline.positionOf(video.currentTime);
    const at = timeline.position.peek();
    const next = timeline.keepsHoles ? timeline.playable(at) : at;
    if (next !== at && !this.live && next >= timeline.duration) video.pause();
    else if (next !== at || (this.isGrowing && this.behind < this.nearLive - 1)) {
      this.seek(next, this.rate);
    }
  }
}
