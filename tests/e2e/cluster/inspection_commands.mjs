// The cases of the commands that inspect three healthy nodes, for commands.test.mjs.
import assert from 'node:assert/strict';
import { until } from '../lib/cluster.mjs';

export function addInspectionCases(command) {
  command('doctor', async (run) => {
    assert.match(await run('ports'), /^good +ports +n3 accepts connections .* https \d+/m);
  });

  command('health', async (run) => {
    assert.equal(await until('a ready node', run), 'ready\n');
  });

  command('tasks', async (run) => {
    const { nodes, incomplete } = JSON.parse(await run('--json'));
    assert.deepEqual([nodes.length, incomplete], [3, false]);
    assert.doesNotMatch(await run(), /Warning/);
  });
}
