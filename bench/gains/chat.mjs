// The cost and the highest rate of chat messages in full rooms. Each program has a cluster, and
// they get the load in turns.
//
// For the highest rate, the writers send as fast as the nodes answer. Both have as many messages in
// flight, and that number follows the machine's speed. For the CPU time, both get a share of the
// release's highest rate: the first with which the release keeps up.
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { AUDIENCE, offer, withChatLoad } from '../lib/chat_rate.mjs';
import { askReaders } from '../lib/crowd.mjs';
import { cpuSeconds, percentile, print, range, sum } from '../lib/run.mjs';

// `fill`: so many messages bring each room above the 11,000 events that it keeps. The quietest of
// 200 rooms gets 1 of 250. Fewer rooms are full sooner, but the rate rule then limits the writers:
// `rateMax` is just below that limit, and below that of a connection's commands.
const FULL = { ...AUDIENCE, rateMax: 58_000, fill: 2_750_000, rounds: 4, seconds: 15 };
const QUICK = { ...AUDIENCE, rooms: 40, rateMax: 58_000, fill: 460_000, rounds: 4, seconds: 3 };
const IN_FLIGHT_S = 0.07;
const FIRST_GUESS = 20_000; // messages a second
const SHARES_OF_HIGHEST = [0.75, 0.6, 0.45];
const LOOK_S = 0.5;
const QUIET_CORES = 0.15;
const SETTLE_MS_MAX = 180_000;
const READERS_P99_MAX_MS = 250;

class FellBehind extends Error {
  constructor(side, fault) {
    super(`${side.name}: ${fault}`);
    this.side = side;
  }
}

const mean = (runs, what) => sum(runs, (run) => run[what]) / runs.length;

/** Flushes and compactions outlast the load. They belong to its costs, and must not slow the other
 * program's turn. Returns their CPU time in seconds. */
async function settle({ name, cluster }) {
  const cpu = () => sum(cluster.nodes, (node) => cpuSeconds(node.process.pid));
  const first = cpu();
  let last;
  const isQuiet = async () => {
    last = cpu();
    await sleep(1000 * LOOK_S);
    return cpu() - last < QUIET_CORES * LOOK_S;
  };
  await until(`quiet nodes of ${name}`, isQuiet, SETTLE_MS_MAX);
  return last - first;
}

/** Fails unless the nodes have kept up, and the readers have got the messages. */
async function run(side, load) {
  const before = await askReaders(side.readers);
  const result = await offer(side, load);
  const lateCpu = (1e6 * (await settle(side))) / result.messages;
  if (result.fault !== undefined) throw new FellBehind(side, result.fault);
  let latenciesMs = [];
  await until(`the readers of ${side.name} have all messages`, async () => {
    const now = await askReaders(side.readers);
    latenciesMs = latenciesMs.concat(now.latenciesMs);
    const delivered = now.total('messages') - before.total('messages');
    return delivered >= result.messages && now.total('repeats') + now.total('errors') === 0;
  });
  return { ...result, latenciesMs, lateCpu, nodesCpu: result.nodesCpu + lateCpu };
}

function runUnlimited(side, { rateMax, seconds }, expectedRate) {
  return run(side, { rate: rateMax, window: IN_FLIGHT_S * expectedRate, seconds });
}

/** Returns the best rate of its steps. */
async function fill(side, plan) {
  let best = 0;
  for (let stored = 0; stored < plan.fill;) {
    const step = await runUnlimited(side, plan, best || FIRST_GUESS);
    best = Math.max(best, step.acknowledged);
    stored += step.messages;
    const speed = `${step.acknowledged.toFixed(0)} a second, ${step.nodesCpu.toFixed(0)} us each`;
    console.log(`# filling ${side.name}: ${stored} messages, ${speed}`);
  }
  return best;
}

function summarise(name, runs) {
  const latenciesMs = runs.flatMap((r) => r.latenciesMs);
  const rate = mean(runs, 'acknowledged');
  const cpu = mean(runs, 'nodesCpu');
  const p99 = percentile(latenciesMs, 99);
  print(`${name}.acknowledged`, rate, 'messages/s');
  print(`${name}.nodes_cpu`, cpu, 'us/message', 1);
  print(`${name}.nodes_cpu_after_load`, mean(runs, 'lateCpu'), 'us/message', 1);
  print(`${name}.clients_cpu`, mean(runs, 'clientsCpu'), 'us/message', 1);
  print(`${name}.readers_p50`, percentile(latenciesMs, 50), 'ms');
  print(`${name}.readers_p99`, p99, 'ms');
  return { rate, cpu, p99 };
}

/** Prints and returns the figures of both sides. */
async function alternate(sides, { rounds }, phase, runOnce) {
  const runs = [[], []];
  for (const round of range(rounds)) {
    for (const i of round % 2 === 0 ? [0, 1] : [1, 0]) {
      runs[i].push(await runOnce(sides[i]));
    }
  }
  const [released, current] = sides.map(({ name }, i) =>
    summarise(`gains.chat.${phase}.${name}`, runs[i]),
  );
  return { released, current };
}

/** The release's compactions can make it fall behind. All rounds of that rate are discarded. */
async function alternateAtSameRate(sides, plan, highestRate) {
  for (const share of SHARES_OF_HIGHEST) {
    const load = { rate: share * highestRate, seconds: plan.seconds };
    try {
      return await alternate(sides, plan, 'same_rate', (side) => run(side, load));
    } catch (error) {
      if (error.side !== sides[0]) throw error;
      console.log(`# discarded, at ${load.rate.toFixed(0)} a second: ${error.message}`);
    }
  }
  throw new Error('the release fell behind at every rate');
}

async function compare(sides, plan) {
  const best = Math.max(await fill(sides[0], plan), await fill(sides[1], plan));
  const highest = await alternate(sides, plan, 'highest', (side) => runUnlimited(side, plan, best));
  print('gains.chat_rate_ratio', highest.current.rate / highest.released.rate, 'x', 2);
  const same = await alternateAtSameRate(sides, plan, highest.released.rate);
  print('gains.chat_cpu_ratio', same.current.cpu / same.released.cpu, 'x', 2);
  if (Math.max(highest.current.p99, same.current.p99) > READERS_P99_MAX_MS) {
    throw new Error(`the readers' p99 is above ${READERS_P99_MAX_MS} ms`);
  }
}

export async function measure({ quick, programs }) {
  const plan = quick ? QUICK : FULL;
  const withSide = (name, use) =>
    withChatLoad(plan, programs[name], (load) => use({ ...load, name }));
  await withSide('released', (released) =>
    withSide('current', (current) => compare([released, current], plan)),
  );
}
