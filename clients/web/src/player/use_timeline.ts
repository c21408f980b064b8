// Keeps a timeline current, and stores the viewer's position in it.
import { useEffect, useLayoutEffect, useMemo } from 'preact/hooks';
import { beforeLogOut } from '../app/session';
import { notePosition, resumeAt, sendPositions, viewer } from '../home/positions';
import { useCalm } from './calm';
import { current } from './current';
import { LOAD_MS, Timeline, type PositionStore } from './timeline';

/** A video that plays on after a log-out is not noted for the next user. */
export function storeOfViewer(): PositionStore {
  const first = viewer.peek();
  return { resumeAt, notePosition, isOpen: () => viewer.peek() === first };
}

/** A screen continues with the player's timeline. Its viewer may have logged in meanwhile. */
export function takeOver(timeline: Timeline): Timeline {
  timeline.store = storeOfViewer();
  return timeline;
}

/** The player's own, if it plays this recording: then it plays on. */
function timelineOf(channel: string, broadcast: string): Timeline {
  const { timeline, live } = current.peek()?.source ?? {};
  const isPlayed = !live && timeline?.channel === channel && timeline.broadcast === broadcast;
  return isPlayed ? takeOver(timeline) : new Timeline(channel, broadcast, storeOfViewer(), true);
}

export function useTimeline(channel: string, broadcast: string | undefined): Timeline | undefined {
  const timeline = useMemo(
    () => (broadcast ? timelineOf(channel, broadcast) : undefined),
    [channel, broadcast],
  );
  useRefreshed(timeline);
  return timeline;
}

export function useRefreshed(timeline: Timeline | undefined): void {
  const isCalm = useCalm();
  useEffect(() => {
    if (!timeline || !isCalm) return undefined;
    void timeline.load(true); // all waiting pages do this when a broadcast begins
    const timer = setInterval(() => void timeline.load(true), LOAD_MS);
    return () => clearInterval(timer);
  }, [timeline, isCalm]);
  // An ordinary effect ends only after the next screen has read the positions.
  useLayoutEffect(() => timeline && keepPosition(timeline), [timeline]);
}

/** The account gets the position when the video stops, or the viewer leaves. The result ends it. */
function keepPosition(timeline: Timeline): () => void {
  let wasMoving = false;
  const timer = setInterval(() => {
    const isMoving = timeline.save();
    if (wasMoving && !isMoving) void sendPositions();
    wasMoving = isMoving;
  }, LOAD_MS);
  const leave = () => {
    timeline.save();
    void sendPositions();
  };
  const onVisibility = () => {
    if (document.hidden) leave();
  };
  document.addEventListener('visibilitychange', onVisibility);
  window.addEventListener('pagehide', leave);
  beforeLogOut.add(leave);
  return () => {
    leave();
    clearInterval(timer);
    document.removeEventListener('visibilitychange', onVisibility);
    window.removeEventListener('pagehide', leave);
    beforeLogOut.delete(leave);
  };
}
