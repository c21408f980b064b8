// The rollback of one node and its backup to the newest release.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from '../lib/cluster.mjs';
import { releasedProgram, upgradeReaches } from '../lib/released.mjs';
import { testRollbackTo } from './rollback.mjs';

testRollbackTo(releasedProgram(), '0.5');

test('a new site starts finalized', async (t) => {
  const fresh = await Cluster.start();
  t.after(() => fresh.stop());
  await upgradeReaches(fresh, 'finalized');
  assert.match(await fresh.cli('cluster', 'finalize'), /is finalized/);
});
