// The files of tests/golden/released.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { top } from './cluster.mjs';

export const goldenPath = (name) => join(top, 'tests/golden/released', name);

const entries = readFileSync(goldenPath('interface-v2.txt'), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'))
  .map((line) => line.split('\t'));

/** The entries of one kind in interface-v2.txt: { name, details }. */
export function released(kind) {
  const found = entries.filter((entry) => entry[0] === kind);
  assert.ok(found.length > 0, `no entry of the kind ${kind}`);
  return found.map(([, name, details = '']) => ({ name, details }));
}

/** Asserts that `exists(name, details)` holds for all entries of a kind. */
export function assertKept(kind, exists) {
  const missing = released(kind).filter(({ name, details }) => !exists(name, details));
  assert.deepEqual(missing, [], `${kind}: ${JSON.stringify(missing)}`);
}
