// The compiler's and linker's protections, which builds with sanitizers lack.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { top, weir } from '../lib/cluster.mjs';

test('the program is hardened', () => {
  const { status, stderr } = spawnSync(join(top, 'tests/hardening.sh'), [weir]);
  assert.equal(status, 0, String(stderr));
});
