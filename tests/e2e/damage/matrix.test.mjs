// One fault in one kind of file never causes a wrong answer, three nodes hide it, and a single node
// starts unless records are lost. The commit chooses some cells. `./dev damage` runs all.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { top } from '../lib/cluster.mjs';
import { randomOf } from './cell.mjs';
import { isFolder, pathsIn } from './faults.mjs';
import { KINDS, kindsOn } from './kinds.mjs';
import { ALL_CELLS, describe, isBad, NODE_COUNTS, prepare, runCells, siteIn } from './matrix.mjs';
import { MAKERS, stopsOf } from './site.mjs';

const SAMPLE_CELLS = 60;
const WORKERS = 3;
// A kill can leave it behind, before RocksDB has renamed it. RocksDB never reads it.
const UNFINISHED_FILE = /\.dbtmp$/;

let folder;
before(async () => {
  folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-damage-'));
  await prepare(folder, ALL_CELLS);
});
after(() => rmSync(folder, { recursive: true, force: true }));

function pathsOf(site, nodeCount) {
  const own = siteIn(folder, { site, nodeCount });
  return stopsOf(own).flatMap((stop) => pathsIn(join(own, stop, 'n1')));
}

test('every file of a data folder has a row', () => {
  const files = Object.keys(MAKERS)
    .flatMap((site) => NODE_COUNTS.flatMap((nodeCount) => pathsOf(site, nodeCount)))
    .filter((path) => !isFolder(path) && !UNFINISHED_FILE.test(path));
  const hasRow = (path) => KINDS.some((kind) => kind.path?.test(path));
  assert.deepEqual(
    files.filter((path) => !hasRow(path)),
    [],
    'add a row to kinds.mjs',
  );
});

test('every file of docs/internals/storage.md has a row', () => {
  const page = readFileSync(join(top, 'docs/internals/storage.md'), 'utf8');
  const firstColumn = page.match(/^\| `[^|]*/gm).join();
  const names = [...firstColumn.matchAll(/`(.+?)`/g)].map(([, name]) => name);
  assert.deepEqual(
    names.filter((name) => !KINDS.some((kind) => kind.documented === name)),
    [],
    'add a row to kinds.mjs',
  );
});

test('the sites have a file for every row', () => {
  for (const nodeCount of NODE_COUNTS) {
    const isMissing = ({ site, path, pick = (matches) => matches }) =>
      pick([...new Set(pathsOf(site, nodeCount).filter((one) => path.test(one)))]).length === 0;
    assert.deepEqual(
      kindsOn(nodeCount)
        .filter(isMissing)
        .map(({ name }) => name),
      [],
    );
  }
});

test('a sample of the faults does no harm', async (t) => {
  const commit = spawnSync('git', ['rev-parse', '--short', 'HEAD'], { cwd: top, encoding: 'utf8' });
  const seed = commit.status === 0 ? commit.stdout.trim() : '1';
  const rank = (cell) => randomOf(`${seed} ${cell.name}`)();
  const cells = [...ALL_CELLS].sort((a, b) => rank(a) - rank(b)).slice(0, SAMPLE_CELLS);
  const logs = process.env.WEIR_E2E_LOGS;
  const results = await runCells(folder, cells, { seed, workers: WORKERS, logs });
  t.diagnostic(`${results.length} cells; repeat one with ./dev damage --seed ${seed} NAME`);
  assert.ok(results.length > 0);
  assert.deepEqual(results.filter(isBad).map(describe), []);
});
