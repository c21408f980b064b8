// The queue of a room's alerts. It stores the offset of each one as it appears, so that a new page goes on behind it.
import { recall, remember } from '../app/store';
import { t } from '../text';
import { ChatClient } from './client';
import type { RoomEvent, State } from 'weir-client/chat/events';
import { noticeText } from './notices';

export interface Alert {
  offset: number;
  text: string;
  isTest?: boolean;
}

const TEST_MS = 30_000;

function textOf(e: RoomEvent): string {
  if (e.type === 'follow') return e.again || e.user === '' ? '' : t.newFollower(e.user);
  if (e.type === 'raided') return t.raided(e.channel, e.viewers);
  return e.type === 'notice' ? noticeText(e) : '';
}

interface AlertListener {
  begins: (offset: number) => void;
  event: (e: RoomEvent) => void;
}

/** Delivers the events behind an offset, or from now on. `now` asks for the node's time. */
export type AlertSource = (
  after: number | undefined,
  listener: AlertListener,
) => { now(): Promise<number | undefined>; close(): void };

/** Needs the right to watch. After `refused`, no alerts come. */
export function roomAlerts(room: string, refused: () => void): AlertSource {
  return (after, listener) => {
    const client = new ChatClient(
      room,
      null,
      {
        ...listener,
        error: (why) => {
          if (why.code === 'room_not_found') refused();
        },
      },
      { history: 0, after, sample: false },
    ); // a sample would lack follows
    const now = async () => {
      const state = await client.ask<State>({ type: 'state' });
      return state.ok ? state.value.now : undefined;
    };
    return { now, close: () => client.close() };
  };
}

/** The result stops it. */
export function followAlerts(
  room: string,
  shownMs: number,
  show: (alert: Alert | undefined) => void,
  source: AlertSource,
): () => void {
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
    if (!shown.isTest) remember(key, String(shown.offset));
    timer = window.setTimeout(next, shownMs);
  };
  // A test from before OBS was opened must not appear in a broadcast. This machine's clock may be wrong.
  const test = async ({ offset, time }: RoomEvent) => {
    const now = await client.now();
    if (now === undefined || now - time > TEST_MS) return;
    waiting.push({ offset, text: t.testAlert, isTest: true });
    if (!shown) next();
  };
  const client = source(stored === null ? undefined : Number(stored), {
    begins: (offset) => {
      if (recall(key) === null) remember(key, String(offset));
    },
    event: (e) => {
      if (e.type === 'test_alert') void test(e);
      const text = textOf(e);
      if (text !== '') waiting.push({ offset: e.offset, text });
      if (e.type === 'deleted') waiting = waiting.filter((alert) => alert.offset !== e.target);
      if (!shown || (e.type === 'deleted' && e.target === shown.offset)) next();
    },
  });
  return () => {
    clearTimeout(timer);
    client.close();
  };
}
