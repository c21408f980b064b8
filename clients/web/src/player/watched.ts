// The stream that a live player shows. It stays after its end, until its viewer has reached that.
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Stream } from '../net/api';
import { current } from './current';
import { Timeline } from './timeline';
import { storeOfViewer, takeOver, useRefreshed } from './use_timeline';

export interface Watched {
  stream: Stream;
  timeline: Timeline;
  status: Timeline['status'];
}

/** The channel's stream, if the player plays it. A screen can show it before any response. */
export function playedStream(channel: string): Stream | undefined {
  const stream = current.peek()?.stream;
  return stream?.channel === channel ? stream : undefined;
}

/** The player's own timeline, if it plays this stream: then it plays on. */
function timelineOf(live: Stream): Timeline {
  const isPlayed = playedStream(live.channel)?.started_ms === live.started_ms;
  const played = isPlayed ? current.peek()?.source.timeline : undefined;
  if (played) played.left = 0; // its viewer has missed nothing
  return played ? takeOver(played) : new Timeline(live.channel, live.broadcast, storeOfViewer());
}

function follow(old: Watched | undefined, live: Stream | undefined): Watched | undefined {
  if (live && old?.stream.started_ms === live.started_ms) {
    return { ...old, stream: live, status: 'live' };
  }
  if (old?.timeline.isWatched.value) return { ...old, status: live ? 'replaced' : 'ended' };
  if (!live) return undefined;
  return { stream: live, timeline: timelineOf(live), status: 'live' };
}

/** `live` is the channel's stream now. */
export function useWatched(live: Stream | undefined): Watched | undefined {
  const last = useRef<Watched | undefined>(undefined);
  const watched = follow(last.current, live);
  last.current = watched;
  useRefreshed(watched?.timeline);
  useLayoutEffect(() => {
    if (!watched) return;
    watched.timeline.status = watched.status;
    watched.timeline.isRerun = watched.stream.rerun === true;
    watched.timeline.newest = watched.stream.broadcast;
  });
  return watched;
}
