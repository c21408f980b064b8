// A phone in full screen turns sideways for a wide picture.

/** iPhones and desktops have no lock, or refuse it. */
interface Lockable {
  lock?(orientation: 'landscape'): Promise<void>;
  unlock?(): void;
}

let isLocked = false;

/** Call it often: the next stream may be upright, and sound alone has no shape. */
export function turnScreen(isFullByTouch: boolean, video: HTMLVideoElement): void {
  if (isFullByTouch && video.videoWidth === 0) return;
  const locks = isFullByTouch && video.videoWidth > video.videoHeight;
  if (locks === isLocked) return;
  isLocked = locks;
  const orientation: Lockable | undefined = screen.orientation;
  try {
    if (locks) orientation?.lock?.('landscape').catch(() => undefined);
    else orientation?.unlock?.();
  } catch {
    // A sandboxed frame may not even unlock.
  }
}
