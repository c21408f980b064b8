// Moves a player through a whole broadcast: between live video and the recording, and over cuts.
import type { Engine } from './engine';
import type { Timeline } from './timeline';

const NEAR_LIVE_S = 6; // the recording lacks the newest segments
const LIVE_WINDOW_S = 8; // after a longer pause, the live playlist has moved on

export class Rewind {
  private cut: number | undefined;
  /** While the viewer catches up. It replaces the chosen speed. */
  rate: number | undefined;

  constructor(private readonly video: HTMLVideoElement, private readonly engine: Engine, private readonly timeline: Timeline, private readonly live: boolean) {
    timeline.jump = (to, rate) => this.seek(to, rate);
    if (timeline.isRewound.peek()) engine.playFrom(timeline.playlist, timeline.position.peek());
    let wasPaused = false;
    video.addEventListener('pause', () => { wasPaused = !document.hidden; });
    video.addEventListener('play', () => {
      if (wasPaused && engine.live && this.behind > LIVE_WINDOW_S) this.seek(timeline.position.peek());
      wasPaused = false;
    });
  }

  get behind(): number {
    return this.timeline.duration - this.timeline.position.peek();
  }

  seek(wanted: number, rate?: number): void {
    const { timeline, engine } = this;
    const to = Math.min(timeline.playable(Math.max(0, wanted)), timeline.duration);
    if (this.live && timeline.duration - to < NEAR_LIVE_S) return this.goLive();
    this.rate = rate;
    timeline.position.value = to;
    timeline.isRewound.value = this.live;
    if (engine.live || this.video.readyState === 0) engine.playFrom(timeline.playlist, to);
    else engine.seek(to);
  }

  goLive(): void {
    this.timeline.isRewound.value = false;
    this.timeline.position.value = this.timeline.duration;
    this.engine.goLive();
  }

  /** Call it often, once the timeline is loaded. */
  tick(): void {
    const { timeline, engine, video } = this;
    const hasNewCut = timeline.cut !== (this.cut ?? timeline.cut);
    this.cut = timeline.cut;
    if (engine.live) {
      const late = engine.behind ? engine.window().end - video.currentTime : 0;
      if (!video.paused || timeline.position.peek() === 0) timeline.position.value = Math.max(0, timeline.duration - late);
      return;
    }
    if (video.readyState >= HTMLMediaElement.HAVE_CURRENT_DATA) timeline.position.value = video.currentTime;
    const at = timeline.position.peek();
    const next = timeline.playable(at);
    const isOver = !this.live && next >= timeline.duration;
    if (hasNewCut) { // its video may be in the buffer
      timeline.position.value = isOver ? timeline.playable(0) : next;
      engine.playFrom(timeline.playlist, timeline.position.peek());
    } else if (next !== at && isOver) video.pause();
    else if (next !== at || (this.live && this.behind < NEAR_LIVE_S - 1)) this.seek(next, this.rate);
  }
}
