// Follows the playback of a recording: counts the view, and reports the end.
import { ask } from '../net/api';
import type { Timeline } from '../player/timeline';

const VIEW_S = 5;

/** A timeline outlasts a player that has failed. */
const counted = new WeakSet<Timeline>();

function playedSeconds({ played }: HTMLVideoElement): number {
  let sum = 0;
  for (let i = 0; i < played.length; i++) sum += played.end(i) - played.start(i);
  return sum;
}

function countView(timeline: Timeline): void {
  if (counted.has(timeline)) return;
  counted.add(timeline);
  void ask('POST', `/api/channels/${timeline.channel}/broadcasts/${timeline.broadcast}/views`);
}

export function followViewing(
  video: HTMLVideoElement,
  timeline: Timeline,
  ended: () => void,
  signal: AbortSignal,
): void {
  const on = (type: string, listener: () => void) =>
    video.addEventListener(type, listener, { signal });
  on('timeupdate', () => {
    if (playedSeconds(video) >= VIEW_S) countView(timeline);
  });
  const finish = () => {
    countView(timeline);
    ended();
  };
  on('ended', finish);
  // The player pauses before an end that was cut, if the playlist keeps it.
  on('pause', () => {
    if (!timeline.keepsHoles) return;
    const next = timeline.playable(video.currentTime);
    if (!video.ended && next > video.currentTime && next >= timeline.duration) finish();
  });
}
