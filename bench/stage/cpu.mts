// The CPU time of a node and its child processes for a full stage, without a broadcast.
import { readdirSync, readFileSync } from 'node:fs';
import { cpuMs, print, sum, words } from '../../bench/lib/run.mjs';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { Figures, type Settings } from './figures.mjs';
import type { Traffic } from './links.mjs';
import { type Rig, withRig } from './rig.mjs';
import { Show } from './show.mjs';

/** The encoders reach their bitrates meanwhile. */
const SETTLE_MS = 15_000;
const IDLE_S = 8;

interface Usage extends Traffic {
  nodeMs: number;
  childrenMs: number;
}

type Rates = (what: keyof Usage) => number;

function childrenOf(pid: number): number[] {
  const children = readdirSync(`/proc/${pid}/task`)
    .flatMap((thread) => words(readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8')))
    .filter(Boolean)
    .map(Number);
  return [...children, ...children.flatMap(childrenOf)];
}

function readUsage({ cluster, seats }: Rig): Usage {
  const { pid } = cluster.nodes[0].process;
  const traffic = seats.map(({ link }) => link.received());
  return {
    nodeMs: cpuMs(pid),
    childrenMs: sum(childrenOf(pid), cpuMs),
    bytes: sum(traffic, ({ bytes }: Traffic) => bytes),
    packets: sum(traffic, ({ packets }: Traffic) => packets),
  };
}

async function usagePerSecond(rig: Rig, seconds: number): Promise<Rates> {
  const [before, startMs] = [readUsage(rig), performance.now()];
  await sleep(1000 * seconds);
  const [after, passedMs] = [readUsage(rig), performance.now() - startMs];
  return (what) => (1000 * (after[what] - before[what])) / passedMs;
}

async function printRounds(rig: Rig, name: string, idle: Rates, settings: Settings) {
  const { seconds = 20, rounds = 3 } = settings;
  const figures = new Figures();
  await sleep(SETTLE_MS);
  for (let round = 0; round < rounds; round++) {
    const busy = await usagePerSecond(rig, seconds);
    const percent = (what: keyof Usage) => (busy(what) - idle(what)) / 10;
    figures.add(`cpu_${name}`, percent('nodeMs') + percent('childrenMs'), '%', 2);
    figures.add(`cpu_${name}_node`, percent('nodeMs'), '%', 2);
    figures.add(`cpu_${name}_whip`, percent('childrenMs'), '%', 2);
    figures.add(`cpu_${name}_forwarded`, (8 * busy('bytes')) / 1e6, 'Mbit/s', 2);
    figures.add(`cpu_${name}_packets`, busy('packets'), '1/s');
  }
  figures.print();
}

export function measureCpu(settings: Settings): Promise<void> {
  return withRig({ people: 4 }, async (rig) => {
    await sleep(1000 * IDLE_S); // a new node has work of its own
    const idle = await usagePerSecond(rig, IDLE_S);
    print('cpu_idle', (idle('nodeMs') + idle('childrenMs')) / 10, '%', 2);
    const show = await Show.openFull(rig, { voice: 'constant', hasNoise: true });
    await printRounds(rig, 'stage', idle, settings);
    await show.openSources();
    await printRounds(rig, 'with_obs', idle, settings);
  });
}
