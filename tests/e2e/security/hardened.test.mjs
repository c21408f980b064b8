// The compiler's and linker's protections, which builds with sanitizers lack.
import assert from 'node:assert/strict';
import { execSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { top, weir } from '../lib/cluster.mjs';

test('the program is hardened', () => {
  const { status, stderr } = spawnSync(join(top, 'tests/hardening.sh'), [weir]);
  assert.equal(status, 0, String(stderr));
});

// The linker silently takes the first of two archives that define a name.
test('no two layers define the same function', () => {
  const archives =
    "find base config net log consensus media store views nodes clients -name 'libweir_*.a'";
  const listing = execSync(`nm --extern-only --defined-only $(${archives})`, {
    cwd: join(top, 'build'),
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
  });
  const names = [...listing.matchAll(/ T (\w+)$/gm)].map(([, name]) => name).sort();
  assert.ok(names.includes('env_connect'));
  const repeated = names.filter((name, i) => name === names[i - 1]);
  assert.deepEqual(repeated, []);
});
