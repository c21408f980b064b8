// Every server keeps serving LL-HLS, instant mode and chat while links between nodes are bad.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LARGE_PACKETS } from '../lib/faults/network.mjs';
import { assertUninterrupted, gaugeRaised, PROGRESS_S, startSite, statusSays } from './checks.mjs';

/** The link between the second node and the leader is bad, and stays so. */
async function assertServedAndNamed(site) {
  const { leader, second } = site;
  await site.progress(PROGRESS_S);
  assert.ok(site.network.dropped() > 0, 'the fault has dropped no packet');
  await gaugeRaised(second, `weir_link_bad{peer="${leader.name}"`);
  await statusSays(site, new RegExp(`${second.name}\\b.*bad link to ${leader.name}\\b`));
  await assertUninterrupted(site);
}

test("a broadcast outlasts a cut between its encoder's node and its leader", async (t) => {
  const site = await startSite(t, { tls: true, relay: true, encoderAt: 'second' });
  site.network.cut(site.leader, site.second);
  await assertServedAndNamed(site);

  site.network.heal();
  await statusSays(site, /bad link/, false);
  await site.progress(5);
  await assertUninterrupted(site);
});

test('both ends of a cut link serve a channel with a password', async (t) => {
  const site = await startSite(t, { tls: true, password: true });
  site.network.cut(site.leader, site.second);
  await assertServedAndNamed(site);
});

test("a broadcast continues while its encoder's node loses large packets", async (t) => {
  const site = await startSite(t, { tls: true, encoderAt: 'second' });
  site.network.cut(site.second, site.leader, LARGE_PACKETS);
  site.network.cut(site.second, site.third, LARGE_PACKETS);
  await assertServedAndNamed(site);
});
