// Whether anybody can see or hear a video.

const GRACE_MS = 3000; // a look at another tab changes nothing

/** Browsers start no video in a hidden tab that has not played yet. */
let hasPagePlayed = false;

export class Attention {
  isAway: boolean;
  /** Browsers pause hidden videos themselves. This is what the viewer has left. */
  wasPlaying = true;
  private timer: number | undefined;

  constructor(
    private readonly video: HTMLVideoElement,
    signal: AbortSignal,
    private readonly changed: () => void,
  ) {
    this.isAway = !this.isNoticeable();
    const review = () => this.review();
    video.addEventListener('playing', () => (hasPagePlayed = true), { signal });
    video.addEventListener('play', () => (this.wasPlaying = true), { signal });
    video.addEventListener('pause', () => (this.wasPlaying &&= document.hidden), { signal });
    for (const name of ['volumechange', 'enterpictureinpicture', 'leavepictureinpicture']) {
      video.addEventListener(name, review, { signal });
    }
    document.addEventListener('visibilitychange', review, { signal });
    signal.addEventListener('abort', () => clearTimeout(this.timer));
  }

  private isNoticeable(): boolean {
    const { video } = this;
    const isAudible = hasPagePlayed && !video.muted && video.volume > 0;
    return !document.hidden || isAudible || document.pictureInPictureElement === video;
  }

  private review(): void {
    clearTimeout(this.timer);
    if (this.isNoticeable()) this.set(false);
    else this.timer = window.setTimeout(() => this.set(!this.isNoticeable()), GRACE_MS);
  }

  private set(isAway: boolean): void {
    if (isAway === this.isAway) return;
    this.isAway = isAway;
    this.changed();
  }
}
