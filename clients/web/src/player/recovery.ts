// After a decoding error, a <video> plays nothing more until it is loaded again. This decides when
// and where.

const AT_ONCE = 2; // failures in a row that are answered without a pause
const PAUSE_MS = 250;
const FAILURES_MAX = 20;
const CALM_S = 1; // of playing: the next error has another cause
const STEP_S = 0.5; // decoders work about this far ahead of the picture

/**
 * Seconds to leave out. A step passes damaged sound. After a damaged picture, the decoder needs a
 * key frame.
 */
export function skipFor(failures: number, toNextKey: number): number {
  return failures === 1 ? STEP_S : Math.max(STEP_S, toNextKey);
}

/** The browser may be unable to decode one quality: later attempts try the others in turn. */
export function qualityFor<T>(failures: number, qualities: T[]): T | undefined {
  return failures > AT_ONCE + 1
    ? qualities[(failures - AT_ONCE - 1) % qualities.length]
    : undefined;
}

export class Recovery {
  private failures = 0;
  private isPaused = false; // by the viewer: browsers pause after an error, too
  private timer: number | undefined;
  private waiting: (() => void) | undefined;

  constructor(
    private readonly video: HTMLVideoElement,
    signal: AbortSignal,
  ) {
    video.addEventListener(
      'pause',
      () => {
        this.isPaused ||= !video.error;
      },
      { signal },
    );
    video.addEventListener(
      'play',
      () => {
        this.isPaused = false;
        this.waiting?.();
      },
      { signal },
    );
  }

  /** Calls `restart` soon, or when the viewer plays again. False: too many attempts have failed. */
  failed(restart: (failures: number) => void): boolean {
    this.cancel();
    if (this.playedS() > CALM_S) this.failures = 0;
    const failures = ++this.failures;
    if (failures > FAILURES_MAX) return false;
    const run = () => restart(failures);
    if (this.isPaused) this.waiting = run;
    else this.timer = window.setTimeout(run, failures > AT_ONCE ? PAUSE_MS : 0);
    return true;
  }

  cancel(): void {
    clearTimeout(this.timer);
    this.waiting = undefined;
  }

  /** Since the video was loaded. */
  private playedS(): number {
    const { played } = this.video;
    let sum = 0;
    for (let i = 0; i < played.length; i++) sum += played.end(i) - played.start(i);
    return sum;
  }
}
