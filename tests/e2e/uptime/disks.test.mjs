// Broadcasts outlast a pause of all disks, and one slow disk.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FROZEN_MS } from '../lib/faults/network.mjs';
import { total } from '../lib/metrics.mjs';
import {
  assertUninterrupted,
  gaugeRaised,
  GRACE_S,
  PROGRESS_S,
  startSite,
  statusSays,
} from './checks.mjs';

const SYNC_MS = 50;

async function diskNamed(site, node) {
  assert.ok(node.machine.hasDelayedSync(), 'the fault has delayed no sync');
  await gaugeRaised(node, 'weir_disk_slow');
  await statusSays(site, new RegExp(`${node.name}\\b.*disk is (slow|frozen)`));
}

test('video continues while all disks pause, and everything else afterwards', async (t) => {
  const site = await startSite(t, { tls: true, streams: 6 });
  const viewers = site.audience.filter(({ kind }) => kind !== 'chat');
  for (const { machine } of site.nodes) machine.delaySyncs(FROZEN_MS);
  await site.progress(PROGRESS_S, viewers);
  for (const node of site.nodes) await diskNamed(site, node);

  for (const { machine } of site.nodes) machine.delaySyncs(SYNC_MS);
  await site.progress(PROGRESS_S);
  await assertUninterrupted(site);
});

test("the other nodes serve a broadcast while its leader's disk is slow", async (t) => {
  const site = await startSite(t, { tls: true });
  const elsewhere = site.audience.filter(({ server }) => server !== site.leader.name);
  site.leader.machine.delaySyncs(2000);
  await site.progress(PROGRESS_S, elsewhere);
  await diskNamed(site, site.leader);
  await assertUninterrupted(site);
});

test('a stream that is stopped and started needs no record in a slow log', async (t) => {
  const site = await startSite(t, {});
  const viewers = site.audience.filter(({ kind }) => kind === 'hls');
  const [{ encoder, key }] = site.streams;
  for (const { machine } of site.nodes) machine.delaySyncs(700);
  await site.progress(PROGRESS_S, viewers);
  const workers = await total(site.cluster, 'weir_ingest_assignments_total');

  await encoder.finish();
  site.addEncoder(key, encoder.node);
  await site.progress(GRACE_S, viewers);
  assert.equal(await total(site.cluster, 'weir_ingest_assignments_total'), workers);
  assert.deepEqual(await site.endedChannels(), []);
});
