// Reads a channel's alerts with the key of their secret URL, which does not open the chat.
// Each poll reaches the channel's home, so it reads the chat instead while anybody may.
import { ask, type AlertList } from '../net/api';
import { roomAlerts, type AlertSource } from './alerts';
import type { RoomEvent } from 'weir-client/chat/events';

const POLL_MS = 3000;
const REFUSED_MS = 10_000;

export function alertFeed(channel: string, key: string): AlertSource {
  return (after, listener) => {
    const query = new URLSearchParams({ key });
    if (after !== undefined) query.set('from', String(after + 1));
    let isClosed = false;
    let nowMs: number | undefined;
    let room: ReturnType<AlertSource> | undefined;
    const pollIn = (ms: number) => window.setTimeout(() => void poll(), ms);
    const event = (e: RoomEvent) => {
      query.set('from', String(e.offset + 1));
      listener.event(e);
    };
    const leaveRoom = () => {
      room?.close();
      room = undefined;
      pollIn(POLL_MS);
    };
    const take = (page: AlertList) => {
      nowMs = page.now_ms;
      listener.begins(page.next - 1);
      for (const e of page.events) listener.event(e as RoomEvent);
      query.set('from', String(page.next));
      if (page.more) pollIn(0);
      else if (page.protected) pollIn(POLL_MS);
      else room = roomAlerts(channel, leaveRoom)(page.next - 1, { ...listener, event });
    };
    const poll = async (): Promise<void> => {
      const answer = await ask<AlertList>('GET', `/api/channels/${channel}/alerts?${query}`);
      if (isClosed) return;
      if (answer.ok) take(answer.value);
      else pollIn([403, 404].includes(answer.status) ? REFUSED_MS : POLL_MS);
    };
    const close = () => {
      isClosed = true;
      room?.close();
    };
    void poll();
    return { now: () => room?.now() ?? Promise.resolve(nowMs), close };
  };
}
