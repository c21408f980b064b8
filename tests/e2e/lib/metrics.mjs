// What nodes answer at /metrics.
import { until } from './cluster.mjs';

/** `{ series, type, value }` for each line; `series` is the name with its labels. */
export async function samplesOf(node) {
  const samples = [];
  let type;
  for (const line of (await (await node.get('/metrics')).text()).trimEnd().split('\n')) {
    const words = line.split(' ');
    if (words[1] === 'TYPE') type = words[3];
    if (words[0] === '#') continue;
    const value = Number(words.pop());
    samples.push({ series: words.join(' '), type, value });
  }
  return samples;
}

/** The sum of the series that begin with `prefix`, over the nodes that run. One must exist. */
export async function total(cluster, prefix) {
  const running = [...cluster.nodes, ...(cluster.fronts ?? [])].filter((node) => !node.ended);
  const samples = (await Promise.all(running.map(samplesOf))).flat();
  const found = samples.filter(({ series }) => series.startsWith(prefix));
  if (found.length === 0) throw new Error(`no metric begins with ${prefix}`);
  return found.reduce((sum, { value }) => sum + value, 0);
}

/** Waits until that sum is above `before`. */
export function counted(cluster, prefix, before = 0, limitMs = 60_000) {
  return until(prefix, async () => (await total(cluster, prefix)) > before, limitMs, 300);
}
