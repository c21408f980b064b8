// The cluster of the matrix, and its encoders.
import { Child } from '../../lib/child.mjs';
import { Cluster, until } from '../../lib/cluster.mjs';
import { workerOf } from '../../lib/media.mjs';
import { SMALL } from '../../lib/recording.mjs';
import { LOW_LINES } from './film.mjs';

const CONFIG = `${SMALL}media.ladder = ${LOW_LINES}p
media.encode = on_demand
media.grace_ms = 120000
`;

export const range = (from, count) => Array.from({ length: count }, (_, i) => from + i);

export async function startSite(t, nodes) {
  const direct = 'the desktop players know neither its names nor its certificate';
  const cluster = await Cluster.start(CONFIG, undefined, nodes, { direct, srt: true });
  t.after(() => cluster.stop());
  return cluster;
}

/** Sends a film once. FFmpeg can send Opus only over SRT. */
export function send(t, film, node, key, { speed = 1, overSrt = false } = {}) {
  const output = overSrt
    ? ['mpegts', `${node.srt}?tlpktdrop=0&linger=30&connect_timeout=30000&streamid=${key}`]
    : ['flv', `${node.rtmp}/${key}`];
  const input = ['-v', 'error', '-readrate', String(speed), '-i', film];
  const encoder = new Child('ffmpeg', [...input, '-c', 'copy', '-f', ...output]);
  t.after(() => encoder.kill());
  return encoder;
}

/** Calls `connect` until the channel has a new session. Returns that encoder. */
export async function reconnect(cluster, channel, connect) {
  const { epoch } = workerOf(cluster, channel);
  let encoder = connect();
  await until('a new session', () => {
    if (workerOf(cluster, channel).epoch > epoch) return true;
    if (encoder.process.exitCode > 0) encoder = connect();
    return false;
  });
  return encoder;
}

/** Kills the node, and starts it again after `meanwhile`. */
export async function withoutNode(cluster, node, meanwhile) {
  await node.kill('SIGKILL');
  try {
    return await meanwhile();
  } finally {
    node.start();
    await cluster.ready();
  }
}
