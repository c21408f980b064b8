// A planned stop ends even if the node can't close its journals.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { FROZEN_MS } from '../lib/faults/network.mjs';
import { startSite } from '../uptime/checks.mjs';

async function stopDuring(t, nodes, inject) {
  const site = await startSite(t, { nodes });
  await inject(site);
  const node = site.leader;
  node.process.kill('SIGTERM');
  await until('its exit', () => node.ended);
  const log = readFileSync(node.log, 'utf8');
  assert.match(log, /encoder_handed_over/);
  assert.match(log, /handover_incomplete .*journals_open=1/);
  return node.ended.code;
}

test('the only disk is frozen', async (t) => {
  assert.equal(await stopDuring(t, 1, ({ leader }) => leader.machine.delaySyncs(FROZEN_MS)), 1);
});

test('the quorum is gone', async (t) => {
  const killOthers = ({ second, third }) => Promise.all([second.kill(), third.kill()]);
  assert.equal(await stopDuring(t, 3, killOthers), 0);
});
