// All file systems are frozen, so every write blocks. Protected video needs confirmed reads.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { CHANNEL } from '../lib/faults/site.mjs';
import { assertUninterrupted, PROGRESS_S, startSite } from '../uptime/checks.mjs';

test('protected video and the web app need no write, at nodes and relays', async (t) => {
  const config = 'raft.election_ms = 3000'; // no leader resigns while the disks freeze in turn
  const site = await startSite(t, { config, tls: true, ext4: true, relay: true, password: true });
  const viewers = site.audience.filter(({ kind }) => kind !== 'chat');
  const headers = { 'X-Weir-Secret': site.cluster.secret };
  const stateIs = (state) => async () => {
    const response = await site.second.fetch(`/api/channels/${CHANNEL}/health`, { headers });
    return response.ok && (await response.json()).recording?.state === state;
  };

  await Promise.all(site.nodes.map(({ machine }) => machine.freezeDisk()));
  await site.progress(PROGRESS_S, viewers);
  for (const node of site.nodes) {
    assert.match(await (await node.get(`/${CHANNEL}`)).text(), /<html/);
    await until('readiness for viewers', () => node.get('/readyz/viewers'));
  }
  await until('the warning', stateIs('delayed'));

  for (const { machine } of site.nodes) machine.healDisk();
  await until('the backlog to be recorded', stateIs(undefined));
  await site.progress(1);
  await assertUninterrupted(site);
});
