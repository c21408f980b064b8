// The CPU time of three nodes while few and many pages watch one channel behind two relays.
// Each audience has a site of its own. Both are measured at once, because a machine's speed drifts
// by more than their difference.
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { print, range, stops, sum, withCluster } from '../lib/run.mjs';
import { broadcast, SMALL, startRelaysAt } from '../relay/site.mjs';
import { CHANNEL, HlsViewer, startViewers } from '../relay/viewers.mjs';
import { whileServed } from './load.mjs';
import { createUsers, expectNoFailedPages, inGroups, OpenPage, sceneOf } from './page.mjs';
import { cpuOfNodes, totalCpu } from './site.mjs';

// All users are created from one address.
const CONFIG = 'media.ladder = none\nlimits.request_ms_per_address = 0';
const API = `/api/channels/${CHANNEL}`;
const FEW = 50;
const MANY = 5000;
const RELAYS = 2;
const PLAYERS_EACH = 5; // they load all the video at a relay
const SETTLE_MS = 6000;
const CARRIED_MIN = 0.9;

/** In ms/s. */
async function measure({ cluster, pages, viewers, name }, seconds) {
  const count = () => ['sent', 'answered'].map((what) => sum(pages, (page) => page[what]));
  const before = count();
  const { result } = await whileServed({ viewers }, () => cpuOfNodes(cluster, seconds));
  const [sent, answered] = count().map((n, i) => n - before[i]);
  expectNoFailedPages(pages);
  if (answered < CARRIED_MIN * sent) throw new Error(`only ${answered} of ${sent} were answered`);
  print(`scale.${name}.requests`, answered / seconds, '/s');
  print(`scale.${name}.cpu`, totalCpu(result), 'ms/s', 1);
  return totalCpu(result);
}

async function withTicket(node, user) {
  const request = { method: 'POST', headers: { authorization: `Bearer ${user.token}` } };
  const ask = async () => (await node.fetch(`${API}/ticket`, request)).json();
  return { ...user, ticket: await until('a ticket', async () => (await ask()).ticket) };
}

/** The user of each page, if it has one. Both sites have the same accounts. */
async function usersOfPages(cluster, size, isProtected) {
  const users = await createUsers(cluster, isProtected ? MANY : MANY / 2);
  if (!isProtected) return range(size).map((i) => (i % 2 ? users[(i - 1) / 2] : undefined));
  for (const scope of ['audience/live', 'audience']) {
    await cluster.admin('PUT', `${API}/${scope}`, { audience: 'users' });
  }
  return inGroups(users.slice(0, size), (user) => withTicket(cluster.nodes[0], user));
}

function playerAt(relay, user) {
  const channel = user?.ticket ? `~${user.ticket}/${CHANNEL}` : CHANNEL;
  return Object.assign(new HlsViewer([relay]), { channel });
}

async function openSite(cluster, size, isProtected) {
  await broadcast(cluster, SMALL);
  const users = await usersOfPages(cluster, size, isProtected);
  const linked = cluster.nodes.slice(0, RELAYS);
  const relays = await startRelaysAt(cluster, linked, { trusted: isProtected });
  const players = range(RELAYS * PLAYERS_EACH).map((i) => playerAt(relays[i % RELAYS], users[i]));
  const viewers = await startViewers(players);
  const scene = { ...(await sceneOf(cluster, CHANNEL)), viewers: size };
  const pages = range(size).map((i) => {
    const relay = relays[Math.floor(i / 2) % RELAYS];
    const node = cluster.nodes[i % cluster.nodes.length];
    return new OpenPage(scene, i, { relay, node, user: users[i] });
  });
  stops.push(() => pages.forEach((page) => page.close()));
  await inGroups(pages, (page) => page.open());
  const isCounted = async () => (await sceneOf(cluster, CHANNEL)).viewers >= CARRIED_MIN * size;
  await until('the count of viewers', isCounted, 120_000, 1000);
  return { cluster, pages, viewers, name: `${isProtected ? 'protected_' : ''}pages_${size}` };
}

/** Resolves with the ratio of the two CPU times. */
export async function audienceRatio({ seconds, isProtected = false }) {
  let ratio;
  await withCluster(CONFIG, (small) =>
    withCluster(CONFIG, async (large) => {
      const sites = [
        await openSite(small, FEW, isProtected),
        await openSite(large, MANY, isProtected),
      ];
      await sleep(SETTLE_MS);
      const [few, many] = await Promise.all(sites.map((site) => measure(site, seconds)));
      ratio = many / few;
    }),
  );
  return ratio;
}
