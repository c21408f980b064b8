// The chat of the plan's largest channel: one room of a divided cluster, with all people at relays.
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { askReaders, crowd } from '../lib/crowd.mjs';
import { percentile, print, sum } from '../lib/run.mjs';
import { startRelays, WARM_UP_MS } from '../relay/site.mjs';
import { CHANNEL } from '../relay/viewers.mjs';
import { createUsers } from './page.mjs';
import { cpuOfNodes, movesEnded, totalCpu, withSite } from './site.mjs';

const SAMPLE_PER_S = 20; // the default of chat.sample_per_s
const READ_MIN = 0.9;
const SITE = { fronts: 3, partitions: 8, linesOf: () => 'limits.request_ms_per_address = 0' };
const RELAYS = 3;
const RATE_EACH = 560; // together one message a minute from a tenth of a million viewers
const WRITERS_EACH = 800; // a room takes one message a second from a user
const READERS_EACH = 300; // they get samples, as pages do

/** Sets the rate of each process, and returns their totals. */
async function write(writers, rate) {
  const reports = await Promise.all(writers.map((w) => w.ask(rate)));
  const [sent, acked, errors] = ['sent', 'acked', 'errors'].map((k) => sum(reports, (r) => r[k]));
  return { sent, acked, errors, ms: performance.now() };
}

async function connect(cluster) {
  await cluster.channel(CHANNEL);
  const tokens = (await createUsers(cluster, RELAYS * WRITERS_EACH)).map(({ token }) => token);
  await movesEnded(cluster, SITE.partitions);
  const relays = await startRelays(cluster, RELAYS);
  const writersAt = (relay) =>
    crowd(WRITERS_EACH, 1, relay, { tokens: tokens.splice(0, WRITERS_EACH) });
  return {
    writers: await Promise.all(relays.map(writersAt)),
    readers: await Promise.all(relays.map((relay) => crowd(READERS_EACH, 1, relay))),
  };
}

/** Fails unless every message is acknowledged. */
export function hotRoom(seconds) {
  return withSite(SITE, async (cluster) => {
    const { writers, readers } = await connect(cluster);
    await write(writers, RATE_EACH);
    await sleep(WARM_UP_MS);
    const readBefore = (await askReaders(readers)).total('messages');
    const first = await write(writers, RATE_EACH);
    const usage = await cpuOfNodes(cluster, seconds);
    const last = await write(writers, 0);
    const { errors } = await until('all answers', async () => {
      const now = await write(writers, 0);
      return now.acked + now.errors >= now.sent && now;
    });
    const { latenciesMs, total } = await askReaders(readers);
    if (errors > 0) throw new Error(`${errors} messages were refused`);
    const readEach = (total('messages') - readBefore) / (RELAYS * READERS_EACH);
    if (readEach < READ_MIN * SAMPLE_PER_S * seconds || total('moved') + total('errors') > 0) {
      throw new Error(`readers have failed, or got only ${readEach.toFixed(0)} messages each`);
    }
    const rate = (1000 * (last.acked - first.acked)) / (last.ms - first.ms);
    const busiest = Math.max(...[...usage.values()].map(({ all }) => all));
    print('scale.hot_room.nodes_cpu', (1000 * totalCpu(usage)) / rate, 'us/message', 1);
    print('scale.hot_room.busiest_node', busiest, 'ms/s');
    print('scale.hot_room.readers_p99', percentile(latenciesMs, 99), 'ms');
    print('scale.hot_room', rate, 'messages/s');
  });
}
