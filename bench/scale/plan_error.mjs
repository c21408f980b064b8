// Compares `weir plan` with the CPU time of real sites. The errors of a site's parts can cancel, so
// the worst of those is printed too.
import { execFileSync } from 'node:child_process';
import { weir } from '../../tests/e2e/lib/cluster.mjs';
import { print, range, sum } from '../lib/run.mjs';

const PROBES = 2; // before each site, and after it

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

/** The speed of a virtual machine changes within minutes, so it is measured around each site. */
const measureSpeeds = () => range(PROBES).map(() => plan({ streams: 1, viewers: 0 }, '--measure'));

/** The speeds for the probes' mean CPU time, as options of the plan. */
function meanSpeeds(name, probes) {
  const mean = (field) => probes.length / sum(probes, (probe) => 1 / probe[field]);
  print(`scale.${name}.speed`, mean('speed'), 'x', 2);
  print(`scale.${name}.encoding_speed`, mean('encoding_speed'), 'x', 2);
  return { speed: mean('speed'), 'encoding-speed': mean('encoding_speed') };
}

/** Returns the plan's error in per cent; below 0, the plan is too low. */
function compare(name, predicted, measured) {
  const error = (100 * (predicted - measured)) / measured;
  print(`${name}.predicted`, predicted, 'ms/s');
  print(`${name}.measured`, measured, 'ms/s');
  print(`${name}.error`, error, '%', 1);
  return error;
}

/** Each of `sites` runs a site. It resolves with the `options` and `flags` that describe it to the
 * plan, and the `cpu` time of its parts in ms/s. `costs` is an optional file. */
export async function planError(sites, costs) {
  const [ofSites, ofParts] = [[], []];
  for (const [name, run] of Object.entries(sites)) {
    const before = measureSpeeds();
    const { options, flags = [], cpu } = await run();
    const machine = { ...meanSpeeds(name, [...before, ...measureSpeeds()]), costs };
    const cores = plan({ ...options, ...machine }, '--even', '--plain', ...flags).busy_cores;
    const parts = Object.keys(cpu);
    const predicted = (part) => 1000 * sum(PARTS[part], (member) => cores[member]);
    const measured = (part) => cpu[part];
    for (const part of parts) {
      ofParts.push(compare(`scale.${name}.${part}`, predicted(part), measured(part)));
    }
    ofSites.push(compare(`scale.${name}`, sum(parts, predicted), sum(parts, measured)));
  }
  const worst = (errors) => Math.max(...errors.map(Math.abs));
  print('scale.plan_error_of_parts', worst(ofParts), '%', 1);
  return worst(ofSites);
}
