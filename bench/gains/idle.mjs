// The CPU time of three idle nodes with all roles. The clusters of both programs run at the same
// time, so that other load on the machine affects them alike.
import { readdirSync, readFileSync } from 'node:fs';
import { Cluster, sleep } from '../../tests/e2e/lib/cluster.mjs';
import { total } from '../../tests/e2e/lib/metrics.mjs';
import { cpuMs, print, sum } from '../lib/run.mjs';

const CALM_DOWN_MS = 20_000; // the controller spreads the leaders after a start

function wakeUps(pid) {
  return sum(readdirSync(`/proc/${pid}/task`), (thread) => {
    const status = readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8');
    return Number(/^voluntary_ctxt_switches:\s*(\d+)/m.exec(status)[1]);
  });
}

function usage(cluster) {
  const pids = cluster.nodes.map((node) => node.process.pid);
  return { ms: sum(pids, cpuMs), wakeUps: sum(pids, wakeUps), at: performance.now() / 1000 };
}

/** Prints the figures of one side, and returns its CPU time. */
async function watch(side, cluster, seconds) {
  const elections = () => total(cluster, 'weir_raft_elections_won_total');
  const electionsBefore = await elections();
  const before = usage(cluster);
  await sleep(seconds * 1000);
  const after = usage(cluster);
  const rate = (name) => (after[name] - before[name]) / (after.at - before.at);
  if ((await elections()) !== electionsBefore) throw new Error(`${side}: leaders have changed`);
  await cluster.channel('afterwards'); // it still works
  print(`idle.${side}.cpu`, rate('ms'), 'ms/s', 1);
  print(`idle.${side}.wake_ups`, rate('wakeUps'), '/s');
  return rate('ms');
}

export async function measure({ quick, programs }) {
  const clusters = new Map();
  try {
    for (const side of ['released', 'current']) {
      const prepare = (node) => Object.assign(node, { program: programs[side] });
      clusters.set(side, await Cluster.startPlain('', undefined, 3, { prepare }));
      await clusters.get(side).channel('before');
    }
    await sleep(CALM_DOWN_MS);
    const [released, current] = await Promise.all(
      [...clusters].map(([side, cluster]) => watch(side, cluster, quick ? 20 : 120)),
    );
    print('gains.idle_ratio', current / released, 'x', 2);
  } finally {
    for (const cluster of clusters.values()) await cluster.stop();
  }
}
