// The queue of a room's alerts. It stores the offset of each one as it appears, so that a new page goes on behind it.
import { recall, remember } from '../app/store';
import { t } from '../text';
import { ChatClient } from './client';
import type { RoomEvent } from './events';
import { noticeText } from './notices';

export interface Alert { offset: number; text: string }

function textOf(e: RoomEvent): string {
  if (e.type === 'follow') return e.again || e.user === '' ? '' : t.newFollower(e.user);
  if (e.type === 'raided') return t.raided(e.channel, e.viewers);
  return e.type === 'notice' ? noticeText(e) : '';
}

/** The result stops it. */
export function followAlerts(room: string, shownMs: number, show: (alert: Alert | undefined) => void): () => void {
  const key = `alerts.${room}`;
  const stored = recall(key);
  let waiting: Alert[] = [];
  let shown: Alert | undefined;
  let timer: number | undefined;
  const next = () => {
    clearTimeout(timer);
    shown = waiting.shift();
    show(shown);
    if (!shown) return;
    remember(key, String(shown.offset));
    timer = window.setTimeout(next, shownMs);
  };
  const client = new ChatClient(room, null, {
    begins: (offset) => { if (recall(key) === null) remember(key, String(offset)); },
    event: (e) => {
      const text = textOf(e);
      if (text !== '') waiting.push({ offset: e.offset, text });
      if (e.type === 'deleted') waiting = waiting.filter((alert) => alert.offset !== e.target);
      if (!shown || (e.type === 'deleted' && e.target === shown.offset)) next();
    },
  }, { history: 0, after: stored === null ? undefined : Number(stored) });
  return () => {
    clearTimeout(timer);
    client.close();
  };
}
