// Full screen belongs to the page, which then shows only its stage (style/stage.css). So it lasts
// while streams, videos and screens replace each other.
import { signal } from '@preact/signals';
import { useLayoutEffect } from 'preact/hooks';
import { current } from './current';

const WITHOUT_STAGE_MS = 500; // the next screen may need a moment to show one

type IPhoneVideo = HTMLVideoElement & { webkitEnterFullscreen?: () => void };

export const isFull = signal(false);

document.addEventListener('fullscreenchange', () => {
  isFull.value = Boolean(document.fullscreenElement);
});

function leaveFull(): void {
  if (document.fullscreenElement) void document.exitFullscreen().catch(() => undefined);
}

export function toggleFull(): void {
  const page = document.documentElement;
  const video: IPhoneVideo | undefined = current.peek()?.video;
  if (document.fullscreenElement) leaveFull();
  else if (page.requestFullscreen) void page.requestFullscreen().catch(() => undefined);
  else video?.webkitEnterFullscreen?.(); // iPhones know full screen for videos only
}

let stages = 0;

/** Full screen ends when no component that uses this is left. */
export function useKeepsFull(): void {
  useLayoutEffect(() => {
    stages++;
    return () => {
      stages--;
      setTimeout(() => stages === 0 && leaveFull(), WITHOUT_STAGE_MS);
    };
  }, []);
}
