// Protected video needs a quorum that responds, but no disk.
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { FROZEN_MS } from '../lib/faults/network.mjs';
import { CHANNEL } from '../lib/faults/site.mjs';
import { startSite } from '../uptime/checks.mjs';

const OUTLASTS_LEASE_S = 8;

async function playWithFrozenDisks(t, nodes) {
  const site = await startSite(t, { nodes, password: true });
  const viewers = site.audience.filter(({ kind }) => kind !== 'chat');
  for (const { machine } of site.nodes) machine.delaySyncs(FROZEN_MS);
  await site.progress(OUTLASTS_LEASE_S, viewers);
  return site;
}

test('a single node serves it with a frozen disk', async (t) => {
  await playWithFrozenDisks(t, 1);
});

test('three nodes serve it with frozen disks, but one of them alone does not', async (t) => {
  const site = await playWithFrozenDisks(t, 3);
  const folder = `/hls/~${site.ticket}/${CHANNEL}/`;
  const playlist = await until('a playlist', () => site.leader.get(`${folder}source.m3u8`));
  const inMemory = folder + (await playlist.text()).match(/^\w.*\.m4s$/gm).at(-1);
  await until('a segment', () => site.leader.get(inMemory));
  await Promise.all([site.second.kill(), site.third.kill()]);
  await until('a refusal', async () => (await site.leader.fetch(inMemory)).status === 503);
});
