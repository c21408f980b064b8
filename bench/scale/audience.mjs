// The CPU time of three nodes while few and many pages watch one channel behind two relays.
// Each audience has a site of its own. Both are measured at once, because a machine's speed drifts
// by more than their difference.
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { print, range, stops, sum, withCluster } from '../lib/run.mjs';
import { broadcast, SMALL, startRelaysAt } from '../relay/site.mjs';
import { CHANNEL, HlsViewer, watch } from '../relay/viewers.mjs';
import { whileServed } from './load.mjs';
import { createUsers, expectNoFailedPages, inGroups, OpenPage, sceneOf } from './page.mjs';
import { cpuOfNodes, totalCpu } from './site.mjs';

// All users are created from one address.
const CONFIG = 'media.ladder = none\nlimits.request_ms_per_address = 0';
const FEW = 50;
const MANY = 5000;
const RELAYS = 2;
const PLAYERS_EACH = 5; // they load all the video at a relay
const SETTLE_MS = 6000;
const CARRIED_MIN = 0.9;

/** In ms/s. */
async function measure({ cluster, pages, viewers }, seconds) {
  const count = () => ['sent', 'answered'].map((what) => sum(pages, (page) => page[what]));
  const before = count();
  const { result } = await whileServed({ viewers }, () => cpuOfNodes(cluster, seconds));
  const [sent, answered] = count().map((n, i) => n - before[i]);
  expectNoFailedPages(pages);
  if (answered < CARRIED_MIN * sent) throw new Error(`only ${answered} of ${sent} were answered`);
  print(`scale.pages_${pages.length}.requests`, answered / seconds, '/s');
  print(`scale.pages_${pages.length}.cpu`, totalCpu(result), 'ms/s', 1);
  return totalCpu(result);
}

/** Both sites have the same users. */
async function openSite(cluster, size) {
  await broadcast(cluster, SMALL);
  const users = await createUsers(cluster, MANY / 2);
  const relays = await startRelaysAt(cluster, cluster.nodes.slice(0, RELAYS));
  const viewers = await watch(HlsViewer, relays, PLAYERS_EACH);
  const scene = { ...(await sceneOf(cluster, CHANNEL)), viewers: size };
  const pages = range(size).map((i) => {
    const relay = relays[Math.floor(i / 2) % RELAYS];
    const node = cluster.nodes[i % cluster.nodes.length];
    return new OpenPage(scene, i, { relay, node, user: i % 2 ? users[(i - 1) / 2] : undefined });
  });
  stops.push(() => pages.forEach((page) => page.close()));
  await inGroups(pages, (page) => page.open());
  const isCounted = async () => (await sceneOf(cluster, CHANNEL)).viewers >= CARRIED_MIN * size;
  await until('the count of viewers', isCounted, 120_000, 1000);
  return { cluster, pages, viewers };
}

/** Resolves with the ratio of the two CPU times. */
export async function audienceRatio({ seconds }) {
  let ratio;
  await withCluster(CONFIG, (small) =>
    withCluster(CONFIG, async (large) => {
      const sites = [await openSite(small, FEW), await openSite(large, MANY)];
      await sleep(SETTLE_MS);
      const [few, many] = await Promise.all(sites.map((site) => measure(site, seconds)));
      ratio = many / few;
    }),
  );
  return ratio;
}
