// The topics of events (docs/reference/events.md), and what a viewer's events look like there.
import assert from 'node:assert/strict';
import { until } from '../lib/cluster.mjs';
import { kcat } from '../lib/kafka.mjs';
import { total } from '../lib/metrics.mjs';

const linesOf = (text) => text.split('\n').filter(Boolean);

/** Reads with kcat, and checks that each event has the offset and the key of its record. */
export async function readEvents(cluster, topic) {
  const words = ['-C', '-t', topic, '-e', '-q', '-J', '-X', 'fetch.wait.max.ms=10'];
  return linesOf(await kcat(cluster, words)).map((line) => {
    const { offset, key, payload } = JSON.parse(line);
    const event = JSON.parse(payload);
    const channel = topic === 'weir.chat' ? event.room : event.channel;
    assert.deepEqual([event.offset, channel ?? null], [offset, key]);
    return event;
  });
}

/** Reads with Weir's own client. */
export async function consumeEvents(cluster, topic) {
  const text = await cluster.cli('log', 'consume', topic, '--format', 'value');
  return linesOf(text).map((line) => JSON.parse(line));
}

export const has = (event, members) =>
  Object.entries(members).every(([name, value]) => event[name] === value);

/** All events that `read` returns, once one of them has these members. */
export function readUntil(read, members) {
  const withIt = async () => {
    const events = await read();
    return events.some((event) => has(event, members)) && events;
  };
  return until(`the event ${JSON.stringify(members)}`, withIt, 120_000, 300);
}

/** The room's events that a viewer has received, as `weir.chat` has them. */
export function seenBy(viewer) {
  return viewer.received
    .filter((m) => m.room === viewer.room && m.time !== undefined)
    .map((m) => {
      const event = { ...m, version: 1 };
      delete event.receivedAt;
      delete event.reason;
      return event;
    });
}

/** Waits until `read` returns the viewer's events up to this offset, and nothing else. */
export async function assertSeen(read, viewer, offset) {
  await viewer.wait((m) => m.offset === offset && m.time !== undefined);
  const isCompared = (event) =>
    event.room === viewer.room && event.offset > viewer.joined.offset && event.offset <= offset;
  const events = await readUntil(read, { room: viewer.room, offset });
  assert.deepEqual(events.filter(isCompared), seenBy(viewer).filter(isCompared));
  return events;
}

/** The node among these whose count of written chat events grows while `act` runs. */
export async function writerDuring(nodes, act) {
  const name = 'weir_events_written_total{topic="weir.chat"}';
  const counts = () => Promise.all(nodes.map((node) => total({ nodes: [node] }, name)));
  const before = await counts();
  await act();
  return until('the writer', async () => {
    const after = await counts();
    return nodes.find((_, i) => after[i] > before[i]);
  });
}
