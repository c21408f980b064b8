// The CPU time of three nodes while few and many pages watch one channel behind two relays.
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { print, range, stops, sum, withCluster } from '../lib/run.mjs';
import { broadcast, SMALL, startRelays } from '../relay/site.mjs';
import { CHANNEL, HlsViewer, watch } from '../relay/viewers.mjs';
import { whileServed } from './load.mjs';
import { OpenPage } from './page.mjs';
import { cpuOfNodes, totalCpu } from './site.mjs';

// All users are created from one address.
const CONFIG = 'media.ladder = none\nlimits.request_ms_per_address = 0';
const FEW = 50;
const MANY = 5000;
const RELAYS = 2;
const PLAYERS_EACH = 5; // they load all the video at a relay
const AT_ONCE = 100;
const SETTLE_MS = 6000;
const CARRIED_MIN = 0.9;

async function inGroups(items, each) {
  const results = [];
  for (let at = 0; at < items.length; at += AT_ONCE) {
    results.push(...(await Promise.all(items.slice(at, at + AT_ONCE).map(each))));
  }
  return results;
}

function createUsers(cluster, n) {
  return inGroups(range(n), async (i) => {
    const name = `user${i}`;
    await cluster.create('/api/admin/users', { name });
    const logIn = { scopes: ['session'] };
    const { token } = await cluster.create(`/api/admin/users/${name}/tokens`, logIn);
    return { name, token };
  });
}

async function streamOf(cluster) {
  return (await cluster.nodes[0].json(`/api/streams?channel=${CHANNEL}`)).streams[0];
}

/** In ms/s. */
async function measureWith(cluster, { pages, viewers, seconds }) {
  const isCounted = async () => (await streamOf(cluster)).viewers >= CARRIED_MIN * pages.length;
  await until('the count of viewers', isCounted, 120_000, 1000);
  await sleep(SETTLE_MS);
  const count = () => ['sent', 'answered'].map((what) => sum(pages, (page) => page[what]));
  const before = count();
  const { result } = await whileServed({ viewers }, () => cpuOfNodes(cluster, seconds));
  const [sent, answered] = count().map((n, i) => n - before[i]);
  const failure = pages.find((page) => page.failure)?.failure;
  if (failure) throw new Error(`a page has failed: ${failure}`);
  if (answered < CARRIED_MIN * sent) throw new Error(`only ${answered} of ${sent} were answered`);
  print(`scale.pages_${pages.length}.requests`, answered / seconds, '/s');
  print(`scale.pages_${pages.length}.cpu`, totalCpu(result), 'ms/s', 1);
  return totalCpu(result);
}

/** Resolves with the ratio of the two CPU times. */
export async function audienceRatio({ seconds }) {
  let ratio;
  await withCluster(CONFIG, async (cluster) => {
    await broadcast(cluster, SMALL);
    const users = await createUsers(cluster, MANY / 2);
    const relays = await startRelays(cluster, RELAYS);
    const viewers = await watch(HlsViewer, relays, PLAYERS_EACH);
    const scene = { channel: CHANNEL, broadcast: (await streamOf(cluster)).broadcast };
    const all = range(MANY).map((i) => {
      const relay = relays[Math.floor(i / 2) % RELAYS];
      const node = cluster.nodes[i % cluster.nodes.length];
      return new OpenPage(scene, i, { relay, node, user: i % 2 ? users[(i - 1) / 2] : undefined });
    });
    stops.push(() => all.forEach((page) => page.close()));
    const grow = async (from, to) => {
      scene.viewers = to;
      await inGroups(all.slice(from, to), (page) => page.open());
      return measureWith(cluster, { pages: all.slice(0, to), viewers, seconds });
    };
    const few = await grow(0, FEW);
    ratio = (await grow(FEW, MANY)) / few;
  });
  return ratio;
}
