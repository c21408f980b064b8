// Claims channel points while the screen's video plays. The mini player is outside #app.
import type { RoomState } from './state';

const LOOK_MS = 5000;
const AGAIN_MS = 60_000;
// As in views/chat/room.h.
const EARNING_MS = 300_000;
const EARNED_POINTS = 10;

/** The result stops it. */
export function earnPoints(room: RoomState): () => void {
  let due = 0;
  const claim = async () => {
    if (
      !room.you.value?.user ||
      Date.now() < due ||
      document.querySelector<HTMLVideoElement>('#app video')?.paused !== false
    )
      return;
    due = Date.now() + AGAIN_MS;
    const you = room.you.value;
    const answer = await room.ask({ type: 'watch' });
    due = Date.now() + (answer.ok ? EARNING_MS : (answer.retry_ms ?? AGAIN_MS));
    // A node answers `state`, so the usual claim does without it.
    if (answer.ok && room.you.value === you)
      room.you.value = { ...you, points: you.points + EARNED_POINTS };
    else await room.load();
  };
  const timer = setInterval(() => void claim(), LOOK_MS);
  const refresh = () => {
    if (room.you.value?.user) void room.load();
  }; // another window may have claimed
  window.addEventListener('focus', refresh);
  return () => {
    clearInterval(timer);
    window.removeEventListener('focus', refresh);
  };
}
