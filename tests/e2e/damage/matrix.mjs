// Runs cells of the matrix of damaged files, several at once, and counts their outcomes.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { top } from '../lib/cluster.mjs';
import { FAULTS } from './faults.mjs';
import { kindsOn } from './kinds.mjs';
import { MAKERS } from './site.mjs';

const HERE = join(top, 'tests/e2e/damage');
export const NODE_COUNTS = [1, 3];

/** The outcomes that must not occur. The others are `fine`, and `lost` for a single node that
 * refuses only what the damaged file held. */
const BAD = [
  ['wrong answers, three nodes', 'wrong', 3],
  ['wrong answers, one node', 'wrong', 1],
  ['users notice anything, three nodes', 'noticed', 3],
  ['one node is down although no record was lost', 'down', 1],
  ['one node refuses more than it has lost', 'spread', 1],
];
export const isBad = (result) => BAD.some(([, outcome]) => outcome === result.outcome);

export const ALL_CELLS = NODE_COUNTS.flatMap((nodeCount) =>
  kindsOn(nodeCount).flatMap((kind) =>
    Object.keys(FAULTS).map((fault) => ({
      name: `${kind.name}: ${fault}: ${nodeCount === 1 ? 'one node' : 'three nodes'}`,
      kind: kind.name,
      site: kind.site,
      fault,
      nodeCount,
    })),
  ),
);

export const siteIn = (folder, { site, nodeCount }) => join(folder, `${site}-${nodeCount}`);

async function makeSites(folder, cells, nodeCount) {
  const needed = cells.filter((cell) => cell.nodeCount === nodeCount).map((cell) => cell.site);
  if (needed.some((site) => site !== 'records')) needed.push('main');
  for (const [site, make] of Object.entries(MAKERS)) {
    const own = siteIn(folder, { site, nodeCount });
    if (!needed.includes(site) || existsSync(join(own, 'site.json'))) continue;
    rmSync(own, { recursive: true, force: true });
    mkdirSync(own);
    await make(own, nodeCount, siteIn(folder, { site: 'main', nodeCount }));
  }
}

/** Makes the sites of these cells, unless the folder has them. */
export async function prepare(folder, cells) {
  mkdirSync(folder, { recursive: true });
  const files = ['-o', join(folder, 'bad_sector.so'), join(HERE, 'bad_sector.c')];
  execFileSync('cc', ['-D_GNU_SOURCE', '-shared', '-fPIC', ...files]);
  const results = await Promise.allSettled(NODE_COUNTS.map((n) => makeSites(folder, cells, n)));
  for (const { reason } of results) if (reason) throw reason;
}

function startWorker() {
  const user = process.getuid() === 0 ? [] : ['--map-root-user'];
  const script = ['sh', '-c', 'ip link set lo up && exec "$@"', 'cell'];
  const args = [...user, '--net', ...script, process.execPath, join(HERE, 'cell.mjs')];
  return spawn('unshare', args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
}

export const describe = ({ name, outcome, where, why = '' }) =>
  `${outcome}: ${name} (${where}) ${why.trim().slice(0, 400)}`.trim();

/** Resolves with the results of the cells that exist. `logs` is a folder for those of bad cells. */
export async function runCells(folder, cells, { seed, workers, logs, onResult = () => {} }) {
  const [waiting, results] = [[...cells], []];
  const library = join(folder, 'bad_sector.so');
  async function work() {
    const worker = startWorker();
    const exited = once(worker, 'exit').then(() => []);
    for (let cell; (cell = waiting.shift());) {
      worker.send({ ...cell, seed, library, folder: siteIn(folder, cell) });
      const [reply] = await Promise.race([once(worker, 'message'), exited]);
      if (!reply) throw new Error(`the process of a cell has ended: ${cell.name}`);
      const { log, ...result } = { ...cell, ...reply };
      if (!result.outcome) continue;
      if (logs && isBad(result)) {
        writeFileSync(join(logs, `${cell.name.replace(/\W+/g, '-')}.log`), log);
      }
      results.push(result);
      onResult(result);
    }
    worker.disconnect();
    await exited;
  }
  await Promise.all(Array.from({ length: workers }, work));
  return results;
}

export function tableOf(results) {
  const rows = [...BAD, ['one node refuses only what it has lost', 'lost', 1]].map(
    ([title, outcome, nodeCount]) => {
      const tried = results.filter((result) => result.nodeCount === nodeCount);
      const count = tried.filter((result) => result.outcome === outcome).length;
      return `| ${title} | ${count} of ${tried.length} |`;
    },
  );
  return ['| outcome | cells |', '|---|---|', ...rows].join('\n');
}
