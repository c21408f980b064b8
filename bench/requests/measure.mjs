// Starts one node with turn_meter.c, and prints its longest turn during each case.
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { preloading } from '../../tests/e2e/lib/child.mjs';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { startKafka } from '../../tests/e2e/lib/kafka.mjs';
import { range } from '../lib/run.mjs';
import { casesFor, LISTS } from './cases.mjs';
import { kafka, openKafka, openNative, PASSWORD } from './wire.mjs';

const ENTRIES = [2000, 16_000, 65_000, 300_000]; // below each limit, and above all
const SETTLE_MS = 10_000; // until new partitions sleep
const AFTERMATH_MS = 150; // folds, and the release of memory

const isFull = process.argv.includes('--full');
const pattern = new RegExp(process.argv.slice(2).find((word) => word !== '--full') ?? '');
const cases = casesFor([
  ...range(isFull ? 6 : 1).map((i) => [`wide${i}`, 1000]),
  ...range(isFull ? 4000 : 200).map((i) => [`topic${i}`, 1]),
]);

const reason = 'a benchmark';
const options = { nodes: 1, plain: reason, defaultDeadlines: reason };
const cluster = await startKafka(['kafka.login = yes'], options);
const [node] = cluster.nodes;
const meter = join(cluster.dir, 'meter');

async function measure(name, run) {
  writeFileSync(meter, Buffer.alloc(8), { flag: 'r+' });
  const replies = [await run()].flat();
  await sleep(AFTERMATH_MS);
  const ms = Number(readFileSync(meter).readBigUInt64LE()) / 1e6;
  console.log(`${name} ${ms.toFixed(1)} ms # replies: ${replies.join(' ')}`);
}

/** Returns the size of the reply. */
async function runCase(open, user, ask) {
  const client = await open(node, user);
  const reply = await ask(client, cluster);
  client.close();
  return reply?.length ?? 'closed';
}

async function measureAll(protocol, open, table, wanted = pattern) {
  for (const [name, ask] of Object.entries(table)) {
    const title = `${protocol}.${name}`;
    if (wanted.test(title)) await measure(title, () => runCase(open, 'owner', ask));
  }
}

async function sendLists(make) {
  const replies = [];
  for (const frame of ENTRIES.map(make)) {
    for (const user of ['guest', 'owner']) {
      replies.push(await runCase(openKafka, user, (client) => client.ask(frame)));
    }
  }
  return replies;
}

async function setUp() {
  const passwordFile = join(cluster.dir, 'password');
  writeFileSync(passwordFile, PASSWORD);
  writeFileSync(meter, Buffer.alloc(8));
  await node.kill();
  node.env = { ...preloading(resolve('build/bench/requests/libturn_meter.so')), TURN_METER: meter };
  await node.start();
  await cluster.ready();
  for (const user of ['guest', 'owner']) {
    await cluster.cli('access', 'add', user, '--new-password-file', passwordFile);
  }
  await cluster.cli('access', 'allow', 'owner', 'all', '--topic', '*', '--group', '*', '--cluster');
}

try {
  await setUp();
  await measure('kafka.before_login', () =>
    runCase(openKafka, null, (c) => c.ask(kafka(18, 0), 5000)),
  );
  await measureAll('kafka', openKafka, cases.topics, /./);
  await sleep(SETTLE_MS);
  await measure('idle', () => sleep(2000));
  await measureAll('kafka', openKafka, cases.first, /./);
  for (const [api, make] of Object.entries(LISTS)) {
    const title = `kafka.${api}.list`;
    if (pattern.test(title)) await measure(title, () => sendLists(make));
  }
  await measureAll('kafka', openKafka, cases.kafka);
  await measureAll('native', openNative, cases.native);
  await measureAll('kafka', openKafka, cases.last);
} finally {
  await cluster.stop();
}
