// One stream, video or clip in the player. When playing fails, it begins again where it was.
import { signal, type Signal } from '@preact/signals';
import { backoffMs } from 'weir-client/net/backoff';
import type { Stream } from '../net/api';
import { followViewing } from '../videos/viewing';
import { beginsWith } from './calm';
import { retireCaptions } from './captions';
import { Cast } from './cast';
import { Engine } from './engine';
import { findPoster, picture } from './picture';
import { Reporter } from './quality/reporter';
import { Rewind } from './rewind';
import type { Surface } from './surface';
import type { Timeline } from './timeline';

const RESTARTS = { firstMs: 1000, maxMs: 8000, factor: 1.5 };

/** What the lock screen and the mini player say about a source. */
export interface About {
  channel: string;
  title: string;
  /** The channel's display name. */
  who: string;
  /** The path of the screen that shows it. */
  page: string;
  thumbnail: string | null;
}

export interface Source {
  url: string;
  live: boolean;
  /** The position at which a recording begins, in seconds. */
  start: number;
  /** Without it, the seek bar covers only what the playlist has. */
  timeline?: Timeline;
  /** Starts without sound, unless the viewer has turned it on during an earlier such source. */
  isMuted: boolean;
  /** Of a streamer or a moderator. Each one starts without sound: the encoder may record it. */
  isPreview: boolean;
  /** Another value makes the same URL another source. */
  revision: number;
}

export class Playing {
  readonly video: HTMLVideoElement;
  readonly element: HTMLElement;
  /** Shown while the stream has sound only. */
  readonly picture: HTMLElement;
  readonly reporter: Reporter;
  /** Playing has failed, and will be tried again. */
  readonly isLost = signal(false);
  /** The thumbnail's address, once a server has delivered it. */
  readonly poster = signal('');
  /** These three are replaced when playing begins again. */
  engine!: Engine;
  cast!: Cast;
  rewind: Rewind | undefined;
  /** Of a live source, as its screen has last seen it. */
  stream: Stream | undefined;
  /** The position that the screen's URL has asked for. */
  asked: number | undefined;
  /** Called when a recording has played to its end. */
  ended: (() => void) | undefined;
  private readonly described: Signal<About>;
  private attempt = new AbortController();
  private restarts = 0; // since it last played
  private restartTimer: number | undefined;
  private isClosed = false;

  constructor(
    private readonly player: Surface,
    readonly source: Source,
    about: About,
  ) {
    const { timeline, live } = source;
    this.video = player.video;
    this.element = player.element;
    this.described = signal(about);
    this.picture = picture(about.channel, about.thumbnail);
    this.picture.hidden = true;
    this.reporter = new Reporter(about.channel, live);
    this.showPoster(about.thumbnail);
    if (timeline) timeline.hush = () => this.hush();
    if (timeline && live) timeline.isWatched.value = true;
    this.begin(source.start);
  }

  close(): void {
    const { timeline } = this.source;
    this.isClosed = true;
    this.reporter.close();
    this.endAttempt();
    retireCaptions(this.video);
    this.video.removeAttribute('poster');
    delete this.video.dataset.mode;
    delete this.video.dataset.quality;
    if (timeline) timeline.isWatched.value = false;
  }

  /** An effect that reads it runs again when the title changes. */
  get about(): About {
    return this.described.value;
  }

  describe(about: About): void {
    if (JSON.stringify(about) !== JSON.stringify(this.described.peek()))
      this.described.value = about;
  }

  /** A live stream, also while its viewer has gone back. */
  get isLive(): boolean {
    return this.source.live;
  }

  /** The timeline, once it is loaded. */
  get whole(): Timeline | undefined {
    const { timeline } = this.source;
    return timeline?.overview.peek() && timeline;
  }

  /** The first position that can be sought, in seconds. */
  earliest(): number {
    return this.whole ? 0 : this.engine.window().start;
  }

  /** The last one. */
  duration(): number {
    return this.whole?.duration ?? this.engine.window().end;
  }

  position(): number {
    const { whole, engine } = this;
    if (whole) return whole.position.peek();
    const { end } = engine.window();
    return engine.live && !engine.behind ? end : Math.min(this.video.currentTime, end);
  }

  seek(to: number): void {
    if (this.whole) this.rewind!.seek(to);
    else this.engine.seek(to);
  }

  skip(seconds: number): void {
    const { whole } = this;
    if (!whole) return this.engine.seek(this.video.currentTime + seconds);
    let to = whole.position.peek() + seconds;
    while (seconds < 0 && to > 0 && whole.playable(to) !== to) to += seconds; // over a cut
    this.rewind!.seek(to);
  }

  play(): void {
    void this.video.play().catch(() => undefined);
  }

  pause(): void {
    this.video.pause();
  }

  goLive(): void {
    if (this.isLive) (this.rewind ?? this.engine).goLive();
  }

  /** From 0 to 1. It lasts for later sources, but is not stored. */
  setVolume(volume: number): void {
    this.video.volume = volume;
  }

  /** It lasts for later sources, but is not stored. */
  setMuted(isMuted: boolean): void {
    this.player.setMuted(isMuted);
  }

  /** Call it often. */
  tick(): void {
    this.rewind?.tick();
  }

  private begin(start: number): void {
    const { video, player } = this;
    const { url, live, timeline } = this.source;
    this.attempt = new AbortController();
    const { signal: until } = this.attempt;
    beginsWith(video);
    this.cast = new Cast(video, {
      setPlain: (isPlain) => this.engine.setPlain(isPlain),
      say: (text) => player.controls.say(text),
    });
    const events = {
      qualities: () => !until.aborted && player.controls.drawQualities(),
      lost: () => !until.aborted && this.onLost(start),
      say: (text: string) => !until.aborted && player.controls.say(text),
    };
    this.engine = new Engine(video, url, live, events, timeline?.timeOf(start) ?? start);
    this.rewind = timeline && new Rewind(video, this.engine, timeline, live, until);
    this.reporter.follow(video, until);
    video.addEventListener('playing', () => this.onPlaying(), { signal: until });
    if (!timeline || live) return;
    timeline.position.value = start;
    followViewing(video, timeline, () => this.ended?.(), until);
  }

  private endAttempt(): void {
    clearTimeout(this.restartTimer);
    this.restartTimer = undefined;
    this.attempt.abort();
    this.cast.close();
    this.engine.close();
  }

  private onPlaying(): void {
    this.restarts = 0;
    this.isLost.value = false;
  }

  private onLost(start: number): void {
    if (this.restartTimer !== undefined) return;
    const time = this.video.currentTime;
    const hasPosition = time > 0 && !this.isLive;
    const at = hasPosition ? (this.whole?.position.peek() ?? time) : start;
    const restart = () => {
      this.endAttempt();
      this.begin(at);
    };
    this.isLost.value = true;
    this.reporter.countError();
    this.restartTimer = window.setTimeout(restart, backoffMs(RESTARTS, this.restarts++));
  }

  private showPoster(thumbnail: string | null): void {
    if (!thumbnail) return;
    void findPoster(thumbnail).then((address) => {
      if (!this.isClosed) this.video.poster = this.poster.value = address;
    });
  }

  private hush(): () => void {
    const wasMuted = this.video.muted;
    this.video.muted = true;
    return () => {
      this.video.muted = wasMuted;
    };
  }
}
