// The queue of a room's alerts. It stores the offset of each one as it appears, so that a new page
// goes on behind it.
import { recall, remember } from '../app/store';
import type { RoomEvent } from 'weir-client/chat/events';
import type { Source } from './feed';
import { wordingOf } from './wording';

const TEST_MS = 30_000;
const WAITING_MAX = 10_000;

/** Shows an alert until its time is over, or `signal` ends it. It calls `appears` first. */
export type Present = (e: RoomEvent, signal: AbortSignal, appears: () => void) => Promise<void>;

/** The result stops it. */
export function followAlerts(room: string, present: Present, source: Source): () => void {
  const key = `alerts.${room}`;
  const stored = recall(key);
  let waiting: RoomEvent[] = [];
  let current: { offset: number; end: AbortController } | undefined;
  let isStopped = false;
  const next = async (): Promise<void> => {
    const e = current || isStopped ? undefined : waiting.shift();
    if (!e) return;
    const appears = () => {
      if (e.type !== 'test_alert') remember(key, String(e.offset));
    };
    current = { offset: e.offset, end: new AbortController() };
    try {
      await present(e, current.end.signal, appears);
    } finally {
      current = undefined;
      void next();
    }
  };
  const add = (e: RoomEvent) => {
    if (waiting.length < WAITING_MAX) waiting.push(e);
    void next();
  };
  // A test from before OBS was opened must not appear in a broadcast. This machine's clock may be
  // wrong.
  const test = async (e: RoomEvent) => {
    const now = await client.now();
    if (now !== undefined && now - e.time <= TEST_MS) add(e);
  };
  const remove = (offset: number) => {
    waiting = waiting.filter((e) => e.offset !== offset);
    if (current?.offset === offset) current.end.abort();
  };
  const client = source(stored === null ? undefined : Number(stored), {
    begins: (offset) => {
      if (recall(key) === null) remember(key, String(offset));
    },
    event: (e) => {
      if (e.type === 'test_alert') void test(e);
      else if (e.type === 'deleted') remove(e.target);
      else if (wordingOf(e)) add(e);
    },
  });
  return () => {
    isStopped = true;
    current?.end.abort();
    client.close();
  };
}
