// ./dev damage: runs all cells of the matrix, or those whose names match, and prints their table.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { top } from '../lib/cluster.mjs';
import { ALL_CELLS, describe, isBad, prepare, runCells, tableOf } from './matrix.mjs';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seed: { type: 'string' }, workers: { type: 'string' }, sites: { type: 'string' } },
});
const { seed = '1', workers = 3 * availableParallelism() } = values;
const pattern = new RegExp(positionals[0] ?? '');
const cells = ALL_CELLS.filter(({ name }) => pattern.test(name));
if (cells.length === 0) throw new Error(`no cell matches ${pattern}`);

const logs = join(top, 'build/test-logs/damage');
mkdirSync(logs, { recursive: true });
const folder = values.sites ?? mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-'));
try {
  await prepare(folder, cells);
  const onResult = (result) => console.log(describe(result));
  const results = await runCells(folder, cells, { seed, workers: Number(workers), logs, onResult });
  console.log(`\n${tableOf(results)}`);
  const unfit = cells.filter((cell) => !results.some(({ name }) => name === cell.name));
  console.log(`\nIn ${unfit.length} cells, no file can have the fault, like a folder's bit.`);
  if (results.some(isBad)) {
    console.log(`\nThe logs of the damaged nodes are in ${logs}.`);
    process.exitCode = 1;
  }
} finally {
  if (!values.sites) rmSync(folder, { recursive: true, force: true });
}
