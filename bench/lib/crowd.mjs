// Many chat clients, in processes of bench/crowd/clients.c.
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { top } from '../../tests/e2e/lib/cluster.mjs';
import { percentile, print, range, start, sum } from './run.mjs';

/** Of one process with 20,000 descriptors. */
export const CONNECTIONS_PER_PROCESS = 18_000;

const USERS_AT_ONCE = 8;

/** Resolves when all have connected. `ask` sets their messages per second, and returns a report.
 * A `window` limits their unanswered messages. */
export async function crowd(connections, rooms, node, options = {}) {
  const { spare = node, tokens = [], firstRoom = 0 } = options;
  const args = [connections, rooms, firstRoom, node.ports.http, spare.ports.http, ...tokens];
  const stdio = ['pipe', 'pipe', 'inherit'];
  const child = start(join(top, 'build/bench/crowd/crowd'), args, { stdio });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const answer = async () => JSON.parse((await lines.next()).value);
  await answer();
  const ask = (rate = 0, window = 0) => child.stdin.write(`${rate} ${window}\n`) && answer();
  return { pid: child.pid, ask };
}

export async function writers(cluster, node, users, rooms) {
  const tokens = [];
  const create = async (i) => (await cluster.user(`${node.name}_${i}`)).token;
  while (tokens.length < users) {
    const next = range(users).slice(tokens.length, tokens.length + USERS_AT_ONCE);
    tokens.push(...(await Promise.all(next.map(create))));
  }
  return crowd(users, rooms, node, { tokens });
}

/** A message's latency ends when the last client has read it. The latencies are those since the
 * last call, and the totals those since the start. */
export async function askReaders(readers) {
  const reports = await Promise.all(readers.map((r) => r.ask()));
  const longest = new Map();
  for (const [message, ns] of reports.flatMap((r) => r.longest)) {
    longest.set(message, Math.max(ns, longest.get(message) ?? 0));
  }
  const latenciesMs = [...longest.values()].map((ns) => ns / 1e6);
  return { latenciesMs, total: (what) => sum(reports, (r) => r[what]) };
}

/** Returns the number of deliveries. */
export async function printReaders(name, readers) {
  const { latenciesMs, total } = await askReaders(readers);
  for (const p of [50, 90, 99, 100]) print(`${name}.p${p}`, percentile(latenciesMs, p), 'ms');
  for (const what of ['messages', 'repeats', 'different', 'moved', 'errors']) {
    print(`${name}.${what}`, total(what), 'in all');
  }
  return total('messages');
}
