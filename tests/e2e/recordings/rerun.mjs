// Events that play recordings.
import { until } from '../lib/cluster.mjs';

/** The start of the minute of that time, as `start` in UTC. */
export const minuteOf = (ms) => new Date(ms).toISOString().slice(0, 16);

/** The members of a loop that has begun already. */
export function loopOf(recordings, more = {}) {
  const times = { start: minuteOf(Date.now()), zone: 'UTC', minutes: 30 };
  const ids = recordings.map((one) => one.broadcast);
  return { title: 'Again', ...times, recordings: ids, loop: true, ...more };
}

const streamOf = async (node, channel) =>
  (await node.json(`/api/streams?channel=${channel}`)).streams[0];

export function onAir(node, channel, isRerun = true) {
  return until(`${isRerun ? 'a rerun' : 'live video'} on ${channel}`, async () => {
    const stream = await streamOf(node, channel);
    return stream?.ready && (stream.rerun ?? false) === isRerun && stream;
  });
}

export function offAir(node, channel) {
  return until(`the end on ${channel}`, async () => !(await streamOf(node, channel)));
}
