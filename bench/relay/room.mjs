// One large room through relays, with the load of `./dev bench crowd room`.
import { execFileSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { CONNECTIONS_PER_PROCESS, crowd, printReaders } from '../lib/crowd.mjs';
import { print, residentMb, sum } from '../lib/run.mjs';
import { chatter, cpuDuring, startRelays } from './site.mjs';
import { CHANNEL } from './viewers.mjs';

const CONNECTIONS = Number(process.env.BENCH_CONNECTIONS ?? 100_000);
const MESSAGES_PER_S = 20;
const LAST_DELIVERY_S = 3;

export async function room(cluster, { seconds }) {
  await cluster.channel(CHANNEL);
  const relays = await startRelays(cluster, Math.ceil(CONNECTIONS / CONNECTIONS_PER_PROCESS));
  const each = Math.ceil(CONNECTIONS / relays.length);
  const readers = await Promise.all(relays.map((relay) => crowd(each, 1, relay)));
  for (const [i, relay] of relays.entries()) {
    // A relay and its clients share a core.
    for (const { pid } of [readers[i], relay.process]) {
      execFileSync('taskset', ['-cp', i % availableParallelism(), pid]);
    }
  }
  const pids = (all) => all.map((one) => one.process.pid);
  const groups = [pids(relays), pids(cluster.nodes), readers.map((reader) => reader.pid)];
  const writers = await chatter(cluster, MESSAGES_PER_S);
  const measured = seconds + LAST_DELIVERY_S;
  const [[ofRelays, ofNodes, ofClients], written] = await Promise.all([
    cpuDuring(measured, groups),
    sleep(1000 * seconds).then(writers.stop),
  ]);
  print('relay.room.connections', each * relays.length, 'connections');
  print('relay.room.written', written.sent, 'messages');
  const deliveries = await printReaders('relay.room', readers);
  for (const [name, ms] of Object.entries({
    relays: ofRelays,
    nodes: ofNodes,
    clients: ofClients,
  })) {
    print(`relay.room.${name}.cpu`, (ms * measured) / seconds / 1000, 'cores', 2);
  }
  print('relay.room.relays.memory', sum(pids(relays), residentMb), 'MB');
  print('relay.room.cpu_per_delivery', (1000 * ofRelays * measured) / deliveries, 'us', 2);
}
