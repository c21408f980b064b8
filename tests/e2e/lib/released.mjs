// Earlier releases: their programs, their sources, and the files of tests/golden/released.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { top, until } from './cluster.mjs';

function builtProgram(folder) {
  const path = join(top, 'build', folder, 'weir');
  assert.ok(existsSync(path), `${path} is missing: run this test with ./dev test`);
  return path;
}

/** The program of the newest release. */
export const releasedProgram = () => builtProgram('released');

/** The program of the release of data format 4. It has no finalization, journal or groups. */
export const format4Program = () => builtProgram('format4');

/** The program of the release of data format 3. It has no transactions, calls or audiences. */
export const format3Program = () => builtProgram('format3');

/** The program of the release of data format 2. It has no homes, Kafka port or trimming. */
export const format2Program = () => builtProgram('format2');

/** Waits until all nodes know this state of the upgrade and use its rules. Returns the status's. */
export async function upgradeReaches(cluster, state) {
  const hasState = ({ upgrade }) => upgrade?.state === state && !upgrade.waits_for && upgrade;
  for (const node of cluster.nodes) {
    await until(`a ${state} upgrade at ${node.name}`, async () =>
      hasState(await cluster.admin('GET', '/api/admin/nodes', undefined, node)),
    );
  }
  await cluster.settled();
  return until(`a ${state} upgrade in the status`, async () =>
    hasState(JSON.parse(await cluster.cli('cluster', 'status', '--json'))),
  );
}

/** Unpacks these paths of a release, or all. `commit` names a variable of tools/dev/releases.sh. */
export function unpackSources(commit, folder, paths = []) {
  const script = `. tools/dev/common.sh; hash=$(find_commit "$${commit}")
    git archive "$hash" "$@" | tar -x -C "$0"`;
  execFileSync('bash', ['-euo', 'pipefail', '-c', script, folder, ...paths], { cwd: top });
}

export const goldenPath = (name) => join(top, 'tests/golden/released', name);

/** What the release of a data format offers to programs. */
export class ReleasedInterface {
  constructor(format) {
    this.format = format;
    this.openapi = JSON.parse(readFileSync(goldenPath(`openapi-v${format}.json`), 'utf8'));
    this.rows = readFileSync(goldenPath(`interface-v${format}.txt`), 'utf8')
      .split('\n')
      .filter((line) => line !== '' && !line.startsWith('#'))
      .map((line) => line.split('\t'));
  }

  /** The entries of one kind: { name, details }. */
  entries(kind) {
    const found = this.rows.filter((row) => row[0] === kind);
    assert.ok(found.length > 0, `no entry of the kind ${kind}`);
    return found.map(([, name, details = '']) => ({ name, details }));
  }

  /** Asserts that `exists(name, details)` holds for all entries of a kind. */
  assertKept(kind, exists) {
    const missing = this.entries(kind).filter(({ name, details }) => !exists(name, details));
    assert.deepEqual(missing, [], `${kind}: ${JSON.stringify(missing)}`);
  }
}
