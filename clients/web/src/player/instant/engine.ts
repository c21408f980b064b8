// Instant mode: appends each chunk to the video at once, and keeps the picture close to the newest one.
import { showCaption } from '../captions';
import { empty, mimeType, play, Source, type Playback } from '../playback';
import type { Variant } from '../variants';
import type { Chunk } from './chunk';
import { Line } from './line';
import { rateFor } from './margin';

const STEER_MS = 50;
const MEAN_OF = 20; // samples of the buffer
const JUMP_S = 1;
const START_S = 0.2; // Chromium needs this much after a seek, and twice as much after each stall without one
const SEEK_STEERS = 60;
const KEPT_S = 10;
const QUEUED_MAX = 300;

function join(pieces: Uint8Array[]): Uint8Array<ArrayBuffer> {
  const all = new Uint8Array(pieces.reduce((n, p) => n + p.length, 0));
  pieces.reduce((at, p) => (all.set(p, at), at + p.length), 0);
  return all;
}

export class InstantEngine implements Playback {
  readonly behind = false;
  readonly playing: string;
  private readonly source = new Source!();
  private readonly line: Line;
  private readonly listeners = new AbortController();
  private readonly timer = window.setInterval(() => this.steer(), STEER_MS);
  private buffer: SourceBuffer | undefined;
  private queue: Chunk[] = [];
  private key: Chunk | undefined; // the newest that was appended
  private newest: Chunk | undefined;
  private ahead: number[] = [];
  private isSettled = false;
  private mustJump = true;
  private seekSteers = 0;

  constructor(private readonly video: HTMLVideoElement, variant: Variant, private readonly failed: () => void) {
    const { signal } = this.listeners;
    this.playing = variant.name;
    this.line = new Line(variant.url, { chunk: (chunk) => this.take(chunk), closed: (why) => (why === 'ended' ? this.finish() : failed()) });
    this.source.addEventListener('sourceopen', () => this.append(), { signal });
    video.addEventListener('waiting', () => this.onWaiting(), { signal });
    video.addEventListener('error', failed, { signal });
    video.disableRemotePlayback = true; // else iPhones never open the source
    video.src = URL.createObjectURL(this.source);
    play(video);
  }

  /** Loads nothing more; the picture stays. */
  hold(): void {
    clearInterval(this.timer);
    this.listeners.abort();
    this.line.close();
  }

  close(): void {
    this.hold();
    URL.revokeObjectURL(this.video.src);
    this.video.preservesPitch = true;
    this.video.disableRemotePlayback = false;
    empty(this.video);
  }

  date(): number | undefined {
    return this.newest && this.video.currentTime > 0 ? this.newest.epoch + this.video.currentTime * 1000 : undefined;
  }

  window(): { start: number; end: number } {
    return { start: Math.max(0, this.video.currentTime - KEPT_S), end: this.video.currentTime };
  }

  private finish(): void {
    this.hold();
    if (this.source.readyState === 'open' && this.buffer?.updating === false) this.source.endOfStream();
  }

  // --- Appending ---

  /** Another node or worker begins with a key frame that was played already. Only encoded renditions have other bytes then. */
  private take(chunk: Chunk): void {
    const last = this.newest;
    if (last && chunk.time <= last.time) {
      if (chunk.epoch === last.epoch && /^(source|track)/.test(this.playing)) return;
      this.mustJump = true;
    }
    if (chunk.caption !== (last?.caption ?? '')) showCaption(this.video, chunk.caption, chunk.time);
    if (chunk.isKey && this.queue.length > QUEUED_MAX) this.queue = []; // the page has slept
    this.newest = chunk;
    this.queue.push(chunk);
    this.append();
  }

  private append(): void {
    const [first] = this.queue;
    if (!first || this.source.readyState !== 'open' || this.buffer?.updating) return;
    try {
      if (this.trim()) return;
      const head = first.isKey ? this.describe(first) : [];
      const nextKey = this.queue.findIndex((chunk, i) => i > 0 && chunk.isKey);
      this.buffer!.appendBuffer(join([...head, ...this.queue.splice(0, nextKey < 0 ? Infinity : nextKey).map((chunk) => chunk.fragment)]));
    } catch {
      this.failed(); // a codec that this browser lacks, or a full buffer
    }
  }

  /** Returns the init segment if it is new. */
  private describe(key: Chunk): Uint8Array[] {
    const last = this.key;
    this.key = key;
    if (!this.buffer) {
      this.source.duration = Infinity; // else Safari ends the stream at the end of the buffer
      this.buffer = this.source.addSourceBuffer(mimeType(key.codecs));
      this.buffer.addEventListener('updateend', () => this.append(), { signal: this.listeners.signal });
    } else if (key.codecs !== last?.codecs) {
      this.buffer.changeType(mimeType(key.codecs));
    }
    return last?.init.length === key.init.length && last.init.every((byte, i) => byte === key.init[i]) ? [] : [key.init];
  }

  private trim(): boolean {
    const { buffered } = this.video;
    if (!this.key || buffered.length === 0 || buffered.start(0) > this.key.time - 5 * KEPT_S) return false;
    this.buffer!.remove(0, this.key.time - 3 * KEPT_S); // removes up to the next key frame, which may be 20 s later
    return true;
  }

  // --- Steering ---

  private onWaiting(): void {
    if (this.video.seeking || this.mustJump || this.ahead.length === 0) return;
    this.line.margin.stalled(performance.now() / 1000);
    this.mustJump = true;
  }

  private steer(): void {
    const { video } = this;
    const last = video.buffered.length - 1;
    this.seekSteers = video.seeking ? this.seekSteers + 1 : 0;
    if (last < 0 || video.paused || this.seekSteers % SEEK_STEERS !== 0) return;
    const { target } = this.line.margin;
    const start = video.buffered.start(last);
    const end = video.buffered.end(last);
    const to = end - Math.max(START_S, target);
    if (this.mustJump || video.seeking || video.currentTime < start - START_S || to - video.currentTime > JUMP_S) {
      if (to < Math.max(start, video.currentTime)) return;
      if (!this.mustJump && !document.hidden) this.line.margin.stalled(performance.now() / 1000);
      video.currentTime = to;
      this.mustJump = this.isSettled = false;
      this.ahead = [];
      return;
    }
    this.ahead = [...this.ahead.slice(this.isSettled ? 1 - MEAN_OF : -1), end - video.currentTime];
    const off = this.ahead.reduce((a, b) => a + b) / this.ahead.length - target;
    this.isSettled ||= off < 0.05;
    // Correcting the pitch pops when it begins and ends; a few percent are less audible without.
    if (video.preservesPitch === this.isSettled) video.preservesPitch = !this.isSettled;
    video.playbackRate = rateFor(off, this.isSettled);
  }
}
