// What the two ways to play a stream share.

export interface Playback {
  /** The name of the rendition on screen. */
  readonly playing: string | undefined;
  /** More than a few seconds behind what could be played. */
  readonly behind: boolean;
  /** The encoder's wall clock of what is on screen, in ms. */
  date(): number | undefined;
  /** What can be played now, in the video's time. */
  window(): { start: number; end: number };
  close(): void;
}

/** iPhones have only the managed kind. */
export const Source = (globalThis.MediaSource ?? (globalThis as { ManagedMediaSource?: unknown }).ManagedMediaSource) as typeof MediaSource | undefined;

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
