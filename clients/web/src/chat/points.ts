// Claims channel points while the page's video plays.
import type { RoomState } from './state';

const LOOK_MS = 5000;
const AGAIN_MS = 60_000;

/** The result stops it. */
export function earnPoints(room: RoomState): () => void {
  let due = 0;
  const claim = async () => {
    if (!room.you.value?.user || Date.now() < due || document.querySelector('video')?.paused !== false) return;
    due = Date.now() + AGAIN_MS;
    const answer = await room.ask({ type: 'watch' });
    if (!answer.ok) due = Date.now() + (answer.retry_ms ?? AGAIN_MS);
    await room.load();
  };
  const timer = setInterval(() => void claim(), LOOK_MS);
  const refresh = () => { if (room.you.value?.user) void room.load(); }; // another window may have claimed
  window.addEventListener('focus', refresh);
  return () => {
    clearInterval(timer);
    window.removeEventListener('focus', refresh);
  };
}
