// What the two ways to play a stream share.
import type { Decision, Observation } from './control/types';

export interface Playback {
  /** The name of the rendition on screen. */
  readonly playing: string | undefined;
  /** More than a few seconds behind what could be played. */
  readonly behind: boolean;
  /** The encoder's wall clock of what is on screen, in ms. */
  date(): number | undefined;
  /** What can be played now, in the video's time. */
  window(): { start: number; end: number };
  /** For the controller; undefined: there is nothing to control. */
  observe(): Observation | undefined;
  apply(decision: Decision): void;
  /** Loads nothing more; the picture stays. */
  hold(): void;
  close(): void;
}

/** iPhones have only the managed kind. */
export const Source = (globalThis.MediaSource ??
  (globalThis as { ManagedMediaSource?: unknown }).ManagedMediaSource) as
  typeof MediaSource | undefined;

export function mimeType(codecs: string): string {
  return `video/mp4; codecs="${codecs}"`;
}

/** Browsers let a page begin with sound only after a click on it. */
export function play(video: HTMLVideoElement): void {
  void video.play().catch((e: Error) => {
    if (e.name !== 'NotAllowedError') return;
    video.muted = true;
    void video.play().catch(() => undefined);
  });
}

export function empty(video: HTMLVideoElement): void {
  video.removeAttribute('src');
  video.load();
}

/** In WebKit, which all browsers on iPhones use, each change of speed interrupts playback. */
export const KEEPS_SPEED = globalThis.navigator?.vendor === 'Apple Computer, Inc.';

/** What is loaded and not yet played, in order. */
export function rangesAhead({
  buffered,
  currentTime,
}: HTMLMediaElement): { start: number; end: number }[] {
  const all = Array.from({ length: buffered.length }, (_, i) => ({
    start: Math.max(currentTime, buffered.start(i)),
    end: buffered.end(i),
  }));
  return all.filter(({ start, end }) => end > start);
}

export function isBuffered(v: HTMLMediaElement, at: number): boolean {
  for (let i = 0; i < v.buffered.length; i++) {
    if (v.buffered.start(i) <= at && at < v.buffered.end(i)) return true;
  }
  return false;
}

export function bufferEnd({ buffered }: HTMLMediaElement): number {
  return buffered.length > 0 ? buffered.end(buffered.length - 1) : 0;
}

export function secondsAhead(video: HTMLMediaElement): number {
  return rangesAhead(video).reduce((sum, { start, end }) => sum + end - start, 0);
}

/** The video's time after that many seconds of the buffer. */
export function timeAfter(video: HTMLVideoElement, seconds: number): number {
  let left = seconds;
  for (const { start, end } of rangesAhead(video)) {
    if (start + left < end) return start + left;
    left -= end - start;
  }
  return video.currentTime;
}

/** Browsers keep the pitch. */
export function setSpeed(video: HTMLVideoElement, speed: number): void {
  if (video.playbackRate !== speed) video.playbackRate = speed;
}
