// What links to moments and the transcript need of a playing video or clip. Positions are seconds.
import { effect, signal, type ReadonlySignal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { current } from '../player/current';
import type { Timeline } from '../player/timeline';
import { clipMomentLink, momentLink } from '../videos/links';

/** A seek can end a little before its target. */
export const SEEK_ERROR_S = 0.05;

export interface Playhead {
  position: ReadonlySignal<number>;
  jump(to: number): void;
  linkTo(ms: number): string;
}

export function playheadOf(timeline: Timeline): Playhead {
  return {
    position: timeline.position,
    jump: (to) => timeline.jump(to),
    linkTo: (ms) => momentLink(timeline.channel, timeline.broadcast, ms),
  };
}

/** A clip has no timeline. Its positions are the times of its playlist. */
export function useClipPlayhead(channel: string, clip: string): Playhead {
  const position = useMemo(() => signal(0), []);
  const follow = () => {
    const video = current.value?.video;
    if (!video) return undefined;
    const note = () => (position.value = video.currentTime);
    note();
    video.addEventListener('timeupdate', note);
    return () => video.removeEventListener('timeupdate', note);
  };
  useEffect(() => effect(follow), []);
  return {
    position,
    jump: (to) => {
      position.value = to;
      current.peek()?.seek(to);
    },
    linkTo: (ms) => clipMomentLink(channel, clip, ms),
  };
}
