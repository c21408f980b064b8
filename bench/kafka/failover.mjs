// How long librdkafka's records wait after `kill -9` of a leader. Each round has a new cluster, so
// that its leaders are spread, and one producer for each topic.
// BENCH_KAFKA_DEBUG names contexts of librdkafka's log, for example `broker,topic,metadata`.
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { sleep, top, weir } from '../../tests/e2e/lib/cluster.mjs';
import { readArguments } from '../lib/command.mjs';
import { percentile, print, range, start, withCluster } from '../lib/run.mjs';

const USAGE = './dev bench kafka --failover [--quick]';
const PARTITIONS = [1, 16];
const CONFIG = [
  ...['tls', 'login', 'events'].map((option) => `kafka.${option} = no`),
  ...PARTITIONS.map((n) => `log.topic = s${n} partitions=${n}`),
].join('\n');
const DEBUG = process.env.BENCH_KAFKA_DEBUG ?? '';
const SCAN_MS = 1000; // librdkafka looks for missing leaders so often
// After the death. Later, the controller balances the leaders, and each move is a pause of its own.
const SENDING_MS = 100;

/** Resolves to a function that ends the producer, and returns its longest wait. */
async function startProducer(cluster, partitions) {
  const args = [cluster.nodes.map((n) => n.kafka).join(), `s${partitions}`, partitions, DEBUG];
  const stdio = ['pipe', 'pipe', DEBUG === '' ? 'ignore' : 'inherit'];
  const child = start(join(top, 'build/bench/kafka/kafka_pause'), args, { stdio });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const nextLine = async () => {
    const { done, value } = await lines.next();
    if (done) throw new Error('the producer has failed; BENCH_KAFKA_DEBUG=broker shows why');
    return value;
  };
  await nextLine();
  return async () => {
    child.stdin.end();
    return Number(await nextLine());
  };
}

async function killLeader(cluster) {
  const ends = await Promise.all(PARTITIONS.map((n) => startProducer(cluster, n)));
  await sleep(randomInt(SCAN_MS));
  const status = execFileSync(weir, ['cluster', 'status', '--config', cluster.nodes[0].config]);
  const [, leader] = /^s1-0 +leader (\w+)/m.exec(status);
  await cluster.nodes.find((node) => node.name === leader).kill();
  await sleep(SENDING_MS);
  return Promise.all(ends.map((end) => end()));
}

const { values } = readArguments({ quick: { type: 'boolean' } }, USAGE);
const rounds = [];
for (const round of range(values.quick ? 7 : 25)) {
  await withCluster(CONFIG, async (c) => rounds.push(await killLeader(c)), 3, { kafka: true });
  console.log(`# round ${round + 1}: ${rounds.at(-1).join(' and ')} ms`);
}
for (const [i, n] of PARTITIONS.entries()) {
  const waits = rounds.map((round) => round[i]);
  print(`kafka.failover.s${n}.longest_wait_median`, percentile(waits, 50), 'ms');
  print(`kafka.failover.s${n}.longest_wait_worst`, percentile(waits, 100), 'ms');
}
