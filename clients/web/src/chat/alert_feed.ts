// Reads a channel's alerts with the key of their secret URL, which does not open the chat.
import { ask, type AlertList } from '../net/api';
import { sleep } from '../net/nodes';
import type { AlertSource } from './alerts';
import type { RoomEvent } from './events';

const POLL_MS = 1500;
const REFUSED_MS = 10_000;

export function alertFeed(channel: string, key: string): AlertSource {
  return (after, listener) => {
    const query = new URLSearchParams({ key });
    if (after !== undefined) query.set('from', String(after + 1));
    let isClosed = false;
    let nowMs: number | undefined;
    const take = (page: AlertList) => {
      nowMs = page.now_ms;
      listener.begins(page.next - 1);
      for (const event of page.events) listener.event(event as RoomEvent);
      query.set('from', String(page.next));
    };
    const poll = async (): Promise<void> => {
      const answer = await ask<AlertList>('GET', `/api/channels/${channel}/alerts?${query}`);
      if (isClosed) return;
      if (answer.ok) take(answer.value);
      if (!answer.ok) await sleep([403, 404].includes(answer.status) ? REFUSED_MS : POLL_MS);
      else if (!answer.value.more) await sleep(POLL_MS);
      void poll();
    };
    void poll();
    return { now: () => Promise.resolve(nowMs), close: () => void (isClosed = true) };
  };
}
