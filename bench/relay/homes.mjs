// What open pages behind relays cost a divided cluster with several live channels.
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { allNodes } from '../../tests/e2e/lib/homes.mjs';
import { percentile, print, range, stops, sum } from '../lib/run.mjs';
import { createUsers, expectNoFailedPages, OpenPage, sceneOf } from '../scale/page.mjs';
import { movesEnded } from '../scale/site.mjs';
import { broadcast, chatter, cpuDuring, SMALL, startRelays, total, WARM_UP_MS } from './site.mjs';
import { expectNoFailures, HlsViewer, InstantViewer, startViewers } from './viewers.mjs';

export const FRONT_NODES = 3;
const PARTITIONS = 8;
const CHANNELS = 4;
const RELAYS = 3;
const FEW = CHANNELS * RELAYS * 4; // each mode, with and without a log-in
const MANY = 10 * FEW;

/** A page and its player. The number decides relay, channel, mode and log-in. */
function person({ nodes, relays, scenes, users }, i) {
  const [relay, scene] = [relays[i % RELAYS], scenes[Math.floor(i / RELAYS) % CHANNELS]];
  const kind = Math.floor(i / (RELAYS * CHANNELS)) % 4;
  const Player = kind % 2 === 0 ? HlsViewer : InstantViewer;
  const seat = { relay, node: nodes[i % nodes.length], user: kind < 2 ? users[i] : undefined };
  return {
    page: new OpenPage(scene, i, { ...seat, hasPlayer: true }),
    player: Object.assign(new Player([relay]), { channel: scene.channel }),
  };
}

function leave(people) {
  for (const { page, player } of people) {
    page.close();
    player.stop();
  }
}

async function arrive(site, from, to) {
  const people = range(to - from).map((i) => person(site, from + i));
  stops.push(() => leave(people));
  for (const { page } of people) await page.open();
  await startViewers(people.map(({ player }) => player));
  return people;
}

/** The workers are left out: their CPU time does not depend on viewers, and would hide a growth. */
async function measure({ nodes, relays }, people, seconds) {
  const count = async () => ({
    requests: sum(people, ({ page, player }) => page.requests + (player.requests ?? 0)),
    passed:
      sum(people, ({ page }) => page.requestsAtNodes) +
      (await total(relays, 'weir_relay_fetches_total{to="node"}')) +
      (await total(relays, 'weir_relay_forwarded_total')),
  });
  await sleep(WARM_UP_MS);
  const before = await count();
  const [cpu] = await cpuDuring(seconds, [nodes.map((node) => node.process.pid)]);
  const after = await count();
  expectNoFailures(people.map(({ player }) => player));
  expectNoFailedPages(people.map(({ page }) => page));
  return { cpu, hits: 1 - (after.passed - before.passed) / (after.requests - before.requests) };
}

async function openSite(cluster) {
  await movesEnded(cluster, PARTITIONS);
  const goLive = async (i) => sceneOf(cluster, (await broadcast(cluster, SMALL, `r${i}`)).name);
  return {
    nodes: allNodes(cluster),
    scenes: await Promise.all(range(CHANNELS).map(goLive)),
    users: await createUsers(cluster, MANY),
    relays: await startRelays(cluster, RELAYS),
  };
}

export async function homeCpu(cluster, { seconds, rounds }) {
  const site = await openSite(cluster);
  await chatter(cluster, 5);
  const first = await arrive(site, 0, FEW);
  const results = [];
  while (results.length < rounds) {
    const few = await measure(site, first, seconds);
    const more = await arrive(site, FEW, MANY);
    results.push({ few, many: await measure(site, [...first, ...more], seconds) });
    leave(more);
  }
  const median = (of) => percentile(results.map(of), 50);
  const [few, many] = [median((r) => r.few.cpu), median((r) => r.many.cpu)];
  print(`relay.home.cpu_${FEW}_viewers`, few, 'ms/s', 1);
  print(`relay.home.cpu_${MANY}_viewers`, many, 'ms/s', 1);
  print('relay.page_hit_ratio', 100 * median((r) => r.many.hits), '%', 2);
  print('relay.home_cpu_ratio', many / few, 'x', 2);
}
