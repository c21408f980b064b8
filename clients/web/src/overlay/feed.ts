// Brings a room's events to an overlay. The key of its secret URL does not open the chat, so it is
// used for polls. Each poll reaches the channel's home, so the room is read while anybody may.
import { ChatClient } from '../chat/client';
import { ask, type AlertList } from '../net/api';
import type { RoomEvent, State } from 'weir-client/chat/events';

const REFUSED_MS = 10_000;

export interface Needs {
  /** Of the polls, below the channel's path. */
  path: string;
  pollMs: number;
  history: number;
  sample: boolean;
}

export const FOR_ALERTS: Needs = { path: 'alerts', pollMs: 3000, history: 0, sample: false };
export const FOR_CHAT: Needs = { path: 'chat/overlay', pollMs: 1000, history: 50, sample: true };

interface Listener {
  begins?: (offset: number) => void;
  event: (e: RoomEvent) => void;
  /** Some events will never arrive. */
  gap?: () => void;
}

/** Delivers the events behind an offset, or from now on. `now` asks for the node's time. */
export type Source = (
  after: number | undefined,
  listener: Listener,
) => { now(): Promise<number | undefined>; close(): void };

/** Needs the right to watch. After `refused`, no events come. */
export function roomSource(room: string, { history, sample }: Needs, refused: () => void): Source {
  return (after, listener) => {
    const error = (why: { code: string }) => {
      if (why.code === 'room_not_found') refused();
    };
    const client = new ChatClient(room, null, { ...listener, error }, { history, after, sample });
    const now = async () => {
      const state = await client.ask<State>({ type: 'state' });
      return state.ok ? state.value.now : undefined;
    };
    return { now, close: () => client.close() };
  };
}

export function keySource(channel: string, needs: Needs, key: string): Source {
  return (after, listener) => {
    const query = new URLSearchParams({ key });
    if (after !== undefined) query.set('from', String(after + 1));
    let isClosed = false;
    let nowMs: number | undefined;
    let room: ReturnType<Source> | undefined;
    const pollIn = (ms: number) => window.setTimeout(() => void poll(), ms);
    const event = (e: RoomEvent) => {
      query.set('from', String(e.offset + 1));
      listener.event(e);
    };
    const leaveRoom = () => {
      room?.close();
      room = undefined;
      pollIn(needs.pollMs);
    };
    const take = (page: AlertList) => {
      nowMs = page.now_ms;
      listener.begins?.(page.next - 1);
      for (const e of page.events) listener.event(e as RoomEvent);
      query.set('from', String(page.next));
      if (page.more) pollIn(0);
      else if (page.protected) pollIn(needs.pollMs);
      else room = roomSource(channel, needs, leaveRoom)(page.next - 1, { ...listener, event });
    };
    const poll = async (): Promise<void> => {
      const answer = await ask<AlertList>('GET', `/api/channels/${channel}/${needs.path}?${query}`);
      if (isClosed) return;
      if (answer.ok) return take(answer.value);
      const isRefused = [403, 404].includes(answer.status);
      if (isRefused) listener.gap?.();
      pollIn(isRefused ? REFUSED_MS : needs.pollMs);
    };
    const close = () => {
      isClosed = true;
      room?.close();
    };
    void poll();
    return { now: () => room?.now() ?? Promise.resolve(nowMs), close };
  };
}

/** Lets a request about a protected channel pass. */
export function withKey(path: string, key: string | null): string {
  if (!key) return path;
  return `${path}${path.includes('?') ? '&' : '?'}${new URLSearchParams({ overlay_key: key })}`;
}
