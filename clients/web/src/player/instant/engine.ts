// Instant mode: appends each chunk to the video at once, and plays where the controller says.
import { showCaption } from '../captions';
import type { Decision, Observation } from '../control/types';
import {
  bufferEnd,
  empty,
  mimeType,
  play,
  rangesAhead,
  secondsAhead,
  setSpeed,
  Source,
  timeAfter,
  type Playback,
} from '../playback';
import { nowSeconds, Sightings } from '../sightings';
import { showPushed } from '../timed_text';
import type { Variant } from '../variants';
import { isFirstOfWorker, type Chunk } from './chunk';
import { Line } from './line';

const START_S = 0.2; // Chromium needs this much after a seek, and twice as much after each stall without one
const ROUNDING_S = 0.001;
const DECODED_S = 1.2; // decoders work up to this far ahead of the picture
const SEEK_MAX_S = 3;
const RESTART_MS = 1000; // a smaller change of the epoch corrects the encoder's clock
const REPEAT_MAX_S = 20;
const KEPT_S = 10;
const QUEUED_MAX = 700;

function join(pieces: Uint8Array[]): Uint8Array<ArrayBuffer> {
  const all = new Uint8Array(pieces.reduce((n, p) => n + p.length, 0));
  pieces.reduce((at, p) => (all.set(p, at), at + p.length), 0);
  return all;
}

/** Another profile or level of H.264 needs no changeType(), which WebKitGTK lacks. */
function withoutProfiles(codecs: string): string {
  return codecs.replace(/avc\d\.\w+/, 'avc');
}

export interface InstantEvents {
  /** Another quality is on screen. */
  qualities(): void;
  refused(rendition: string): void;
  reconsider(): Promise<void>;
  failed(): void;
}

export class InstantEngine implements Playback {
  readonly behind = false;
  playing: string;
  private loading: string;
  private changes: { time: number; rendition: string }[] = []; // not yet on screen
  private readonly source = new Source!();
  private readonly line: Line;
  private readonly listeners = new AbortController();
  private readonly sightings = new Sightings();
  private buffer: SourceBuffer | undefined;
  private queue: Chunk[] = [];
  private repeated: Chunk[] = [];
  private replacing: Chunk | undefined; // once it is appended, the decoder needs a seek
  private key: Chunk | undefined; // the newest that was appended
  private newest: Chunk | undefined;
  private reorders: [number, number] = [0, 0]; // the longest of this group of pictures, and of the one before
  /** `starting` and `stopped` end with a seek, once the buffer allows it. */
  private phase: 'starting' | 'playing' | 'stopped' = 'starting';
  private closed: 'ended' | 'failed' | undefined;
  private soughtAt = 0;

  constructor(
    private readonly video: HTMLVideoElement,
    variant: Variant,
    private readonly events: InstantEvents,
  ) {
    const { signal } = this.listeners;
    this.playing = this.loading = variant.name;
    this.line = new Line(variant.url, {
      chunk: (chunk, rendition) => this.take(chunk, rendition),
      cue: (message) => showPushed(video, message),
      refused: events.refused,
      reconsider: events.reconsider,
      probed: (transfer) => this.sightings.transferred(transfer),
      closed: (why) => this.onClosed(why),
    });
    this.source.addEventListener('sourceopen', () => this.append(), { signal });
    video.addEventListener('waiting', () => this.onWaiting(), { signal });
    video.addEventListener('error', events.failed, { signal });
    video.disableRemotePlayback = true; // else iPhones never open the source
    video.src = URL.createObjectURL(this.source);
    play(video);
  }

  hold(): void {
    this.listeners.abort();
    this.line.close();
  }

  close(): void {
    this.hold();
    URL.revokeObjectURL(this.video.src);
    this.video.disableRemotePlayback = false;
    empty(this.video);
  }

  date(): number | undefined {
    return this.newest && this.video.currentTime > 0
      ? this.newest.epoch + this.video.currentTime * 1000
      : undefined;
  }

  window(): { start: number; end: number } {
    return { start: Math.max(0, this.video.currentTime - KEPT_S), end: this.video.currentTime };
  }

  /** The buffer plays on, also after a failure. */
  private onClosed(why: 'ended' | 'failed'): void {
    this.closed = why;
    this.append();
  }

  // --- Appending ---

  private take(chunk: Chunk, rendition: string): void {
    const last = this.newest;
    const isRestart =
      last !== undefined &&
      (Math.abs(chunk.epoch - last.epoch) > RESTART_MS || chunk.time < last.time - REPEAT_MAX_S);
    const isChange = rendition !== this.loading;
    if (isRestart) this.sightings.restart();
    if (isChange) this.changes.push({ time: chunk.time, rendition });
    this.loading = rendition;
    this.sightings.arrived(chunk.time, chunk.fragment.length);
    if (last && chunk.time <= last.time && !isRestart) return this.takeRepeated(chunk, isChange);

    const chunks = [...(chunk.isKey ? [] : this.repeated), chunk];
    const { time, reorder } = chunks[0]!;
    const replacesDecoded =
      last !== undefined &&
      time + reorder <= last.time &&
      time < this.video.currentTime + DECODED_S;
    if (replacesDecoded) this.replacing = chunks[0];
    if (chunk.caption !== (last?.caption ?? '')) showCaption(this.video, chunk.caption, chunk.time);
    if (chunk.isKey && this.queue.length > QUEUED_MAX) this.queue = []; // the page has slept
    this.repeated = [];
    if (chunk.isKey) this.reorders = [0, this.reorders[0]];
    this.reorders[0] = Math.max(this.reorders[0], chunk.reorder);
    this.newest = chunk;
    this.queue.push(...chunks);
    this.append();
  }

  /**
   * Another node, worker or quality begins with a key frame that the buffer has. The buffer plays on until new pictures follow.
   * The encoder's own pictures are always the same, and are not needed again.
   */
  private takeRepeated(chunk: Chunk, isChange: boolean): void {
    if (!isChange && this.repeated.length === 0 && /^(source|track)/.test(this.loading)) return;
    if (chunk.isKey) this.repeated = [];
    this.repeated.push(chunk);
  }

  private append(): void {
    const [first] = this.queue;
    if (this.source.readyState !== 'open' || this.buffer?.updating) return;
    if (this.replacing && !this.queue.includes(this.replacing)) {
      this.replacing = undefined;
      if (this.phase === 'playing') this.phase = 'stopped';
    }
    if (!first) {
      if (this.closed === 'ended' && this.buffer) this.source.endOfStream();
      return;
    }
    try {
      if (this.trim()) return;
      const head = first.isKey ? this.describe(first) : [];
      const nextKey = this.queue.findIndex((chunk, i) => i > 0 && chunk.isKey);
      this.buffer!.appendBuffer(
        join([
          ...head,
          ...this.queue.splice(0, nextKey < 0 ? Infinity : nextKey).map((chunk) => chunk.fragment),
        ]),
      );
    } catch {
      this.events.failed(); // a codec that this browser lacks, or a full buffer
    }
  }

  /** Returns the init segment if it is new. */
  private describe(key: Chunk): Uint8Array[] {
    const last = this.key;
    this.key = key;
    if (!this.buffer) {
      this.source.duration = Infinity; // else Safari ends the stream at the end of the buffer
      this.buffer = this.source.addSourceBuffer(mimeType(key.codecs));
      this.buffer.addEventListener('updateend', () => this.append(), {
        signal: this.listeners.signal,
      });
    } else if (withoutProfiles(key.codecs) !== withoutProfiles(last!.codecs)) {
      this.buffer.changeType(mimeType(key.codecs));
    } else if (key.epoch !== last!.epoch && isFirstOfWorker(key)) {
      // After a reconnect of the encoder, audio resumes behind a gap. A parser that finds the gap
      // only after this key frame drops all frames up to the next one.
      this.buffer.abort();
      return [key.init];
    }
    return last?.init.length === key.init.length &&
      last.init.every((byte, i) => byte === key.init[i])
      ? []
      : [key.init];
  }

  private trim(): boolean {
    const { buffered } = this.video;
    if (!this.key || buffered.length === 0 || buffered.start(0) > this.key.time - 5 * KEPT_S)
      return false;
    this.buffer!.remove(0, this.key.time - 3 * KEPT_S); // removes up to the next key frame, which may be 20 s later
    return true;
  }

  // --- Steering ---

  /** With B-frames, so much of the buffer's end can't be shown yet. */
  private get reorder(): number {
    return Math.max(...this.reorders);
  }

  observe(): Observation | undefined {
    if (this.listeners.signal.aborted) return undefined;
    const { video, newest } = this;
    const isAppending = newest && this.buffer?.updating && this.phase === 'playing';
    const appending = isAppending ? Math.max(0, newest.time - bufferEnd(video)) : 0;
    const buffer = Math.max(0, secondsAhead(video) + appending - this.reorder);
    return {
      mode: 'instant',
      loading: this.loading,
      queue: this.line.queue,
      buffer,
      ...this.sightings.take(),
    };
  }

  apply(decision: Decision): void {
    const { video } = this;
    if (
      this.closed === 'failed' &&
      (video.paused || secondsAhead(video) - this.reorder < 2 * START_S)
    )
      return this.events.failed();
    this.line.apply(decision);
    this.noteChange();
    if (video.paused || (video.seeking && nowSeconds() - this.soughtAt < SEEK_MAX_S)) return;
    const ahead = secondsAhead(video) - this.reorder;
    if (this.phase === 'starting' || video.seeking)
      this.seekAhead(ahead - Math.max(START_S, decision.distance));
    else if (this.phase === 'stopped' || decision.skip > 0) this.seekAhead(decision.skip);
    else setSpeed(video, this.closed ? 1 : decision.speed);
  }

  private noteChange(): void {
    const [next] = this.changes;
    if (!next || next.time > this.video.currentTime) return;
    this.changes.shift();
    this.playing = next.rendition;
    this.events.qualities();
  }

  private onWaiting(): void {
    if (this.video.seeking || this.phase !== 'playing') return;
    this.sightings.stopped();
    this.phase = 'stopped';
  }

  /** Seeks over that much of the buffer, and over holes, if enough video follows. */
  private seekAhead(seconds: number): void {
    const { video } = this;
    const from = timeAfter(video, Math.max(0, seconds));
    const range = rangesAhead(video).find(
      ({ start, end }) => end - Math.max(start, from) >= START_S - ROUNDING_S + this.reorder,
    );
    if (!range || this.repeated.length > 0 || this.replacing) return;
    video.currentTime = Math.max(range.start, from);
    this.soughtAt = nowSeconds();
    this.phase = 'playing';
  }
}
