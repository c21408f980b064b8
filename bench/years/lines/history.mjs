// What a long history costs: the start of a new node, and the size of the log.
import { Cluster, sleep, until } from '../../../tests/e2e/lib/cluster.mjs';
import { print } from '../../lib/run.mjs';
import { field, fill, nameOf, trimming, userRecord } from '../records.mjs';

const USERS = 20_000;
const JOINS = 3;
const MESSAGES_PER_S = 5000; // a room's state grows for its first 50,000 messages

async function replicas(cluster, topic) {
  return JSON.parse(await cluster.cli('log', 'describe', topic, '--json'));
}

// --- A new node ---

function titleRecord(i) {
  return ['star', field(5, field(1, 'star'), field(2, nameOf('Title ', i)))];
}

/** From the start of its process until /readyz. */
async function joinOnce(cluster, node, users) {
  const words = [node.name, `id=${node.id}`, ...node.addresses()];
  const began = performance.now();
  node.start();
  await until('its broker', () => cluster.cli('cluster', 'add', ...words), 60_000, 20);
  await until('the new node', () => node.get('/readyz'), 600_000, 20);
  const ms = performance.now() - began;
  await cluster.admin('GET', `/api/admin/users/${nameOf('u', users - 1)}/tokens`, undefined, node);
  return ms;
}

/** The median of some new nodes, after `records` that leave the state as it was. */
async function joinMs(records, program, users = USERS) {
  const config = program ? '' : `${trimming(4000)}\nhomes.divide = no`;
  const prepare = (node) => Object.assign(node, { program });
  const cluster = await Cluster.startPlain(config, undefined, 3, { prepare });
  try {
    await cluster.channel('star');
    await fill(cluster, 'accounts', users, userRecord);
    await fill(cluster, 'accounts', records, titleRecord);
    const start = async () => (await replicas(cluster, 'accounts'))[0].start_offset;
    if (!program) await until('the trimming', async () => (await start()) > users + records);
    const times = [];
    for (let i = 0; i < JOINS; i++) {
      const node = prepare(await cluster.newNode(`new${i}`, config));
      times.push(await joinOnce(cluster, node, users));
    }
    return times.sort((a, b) => a - b)[Math.floor(JOINS / 2)];
  } finally {
    await cluster.stop();
  }
}

async function joinRatio(records, program, suffix) {
  const short = await joinMs(records, program);
  const long = await joinMs(10 * records, program);
  print(`years.join_ms${suffix}`, long, 'ms', 0);
  print(`years.join_ratio${suffix}`, long / short, 'x', 2);
  const large = await joinMs(records, program, 10 * USERS);
  print(`years.join_state_ratio${suffix}`, large / short, 'x', 2);
}

// --- The log's size ---

function messageRecord(i) {
  const user = nameOf('u', i % 500);
  const members = [field(1, user), field(2, user), field(3, nameOf('Hello number ', i))];
  return ['star', field(1, 'star') + field(2, ...members, field(4, nameOf('n', i)))];
}

/** Of one replica of `chat` and of the snapshots. */
async function retainedBytes(cluster) {
  const all = [
    ...(await replicas(cluster, 'chat')),
    ...(await replicas(cluster, 'weir.snapshots')),
  ];
  return all.reduce((sum, replica) => sum + replica.size_bytes, 0);
}

/** Whole segments are deleted, so each size is the mean over two retention periods. */
async function logGrowth(retainS) {
  const cluster = await Cluster.startPlain(trimming(retainS * 1000), undefined, 1);
  try {
    await cluster.channel('star');
    const sizes = [];
    const began = performance.now();
    for (let second = 0; second < 11 * retainS; second++) {
      const first = second * MESSAGES_PER_S;
      await fill(cluster, 'chat', MESSAGES_PER_S, (i) => messageRecord(first + i));
      sizes.push(await retainedBytes(cluster));
      await sleep(began + (second + 1) * 1000 - performance.now());
    }
    const around = (period) => {
      const some = sizes.slice((period - 1) * retainS, (period + 1) * retainS);
      return some.reduce((sum, size) => sum + size) / some.length;
    };
    print('years.log_bytes', around(10), 'bytes', 0);
    print('years.log_growth', around(10) / around(3), 'x', 2);
  } finally {
    await cluster.stop();
  }
}

export default async function history({ quick, beside }) {
  const records = quick ? 30_000 : 200_000;
  await joinRatio(records, undefined, '');
  if (beside) await joinRatio(records, beside, '.beside');
  await logGrowth(quick ? 5 : 15);
}
