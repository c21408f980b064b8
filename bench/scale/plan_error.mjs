// Compares `weir plan` with the CPU time of real sites. Each part counts alone, so that the errors
// of two parts can't cancel.
import { execFileSync } from 'node:child_process';
import { weir } from '../../tests/e2e/lib/cluster.mjs';
import { print, sum } from '../lib/run.mjs';

/** The members of the plan's `busy_cores` that make up each part. */
const PARTS = {
  cluster: ['log', 'front_nodes', 'workers', 'encoding'],
  nodes: ['log', 'front_nodes'],
  workers: ['workers', 'encoding'],
  relays: ['relays'],
};

function plan(options, ...flags) {
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  const args = ['plan', '--json', ...given.map(([name, value]) => `--${name}=${value}`), ...flags];
  return JSON.parse(execFileSync(weir, args, { stdio: ['ignore', 'pipe', 'inherit'] }));
}

/** Returns the plan's error in per cent; below 0, the plan is too low. */
function compare(name, predicted, measured) {
  const error = (100 * (predicted - measured)) / measured;
  print(`${name}.predicted`, predicted, 'ms/s');
  print(`${name}.measured`, measured, 'ms/s');
  print(`${name}.error`, error, '%', 1);
  return error;
}

/** Each of `sites` runs a site. It resolves with the `options` that describe it to the plan, and
 * the `cpu` time of its parts in ms/s. `costs` is an optional file. */
export async function planError(sites, costs) {
  const { speed } = plan({ streams: 1, viewers: 0 }, '--measure');
  print('scale.speed', speed, 'x', 2);
  const errors = [];
  for (const [name, run] of Object.entries(sites)) {
    const { options, cpu } = await run();
    const cores = plan({ ...options, speed, costs }, '--even', '--plain').busy_cores;
    for (const [part, measured] of Object.entries(cpu)) {
      const predicted = 1000 * sum(PARTS[part], (member) => cores[member]);
      errors.push(compare(`scale.${name}.${part}`, predicted, measured));
    }
  }
  return Math.max(...errors.map(Math.abs));
}
