// The stream that a live player shows. It stays after its end, until its viewer has reached that.
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Stream } from '../net/api';
import { Timeline } from './timeline';
import { storeOfViewer, useRefreshed } from './use_timeline';

export interface Watched {
  stream: Stream;
  timeline: Timeline;
  status: Timeline['status'];
}

function follow(old: Watched | undefined, live: Stream | undefined): Watched | undefined {
  if (live && old?.stream.started_ms === live.started_ms) {
    return { ...old, stream: live, status: 'live' };
  }
  if (old?.timeline.isWatched.value) return { ...old, status: live ? 'replaced' : 'ended' };
  if (!live) return undefined;
  return {
    stream: live,
    timeline: new Timeline(live.channel, live.broadcast, storeOfViewer()),
    status: 'live',
  };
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
