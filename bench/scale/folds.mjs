// The share of the channels' records that the busiest node folds, under an unequal load.
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { allNodes } from '../../tests/e2e/lib/homes.mjs';
import { samplesOf } from '../../tests/e2e/lib/metrics.mjs';
import { print, range, sum } from '../lib/run.mjs';
import { Chatters, randomNumbers, whileServed } from './load.mjs';
import { LOG_NODES, movesEnded, withSite } from './site.mjs';

const NODES = 24;
const PARTITIONS = 8;
const ROOMS = 1000;
const CHATTERS = 200;
const MESSAGES_PER_S = 100;
const AT_ONCE = 50;
const SETTLE_MS = 1000; // until all homes have folded the last message
const CHANNEL_TOPIC = /topic="(chat|lifecycle|ledger)"/;

/** Records of the channels' topics: how many the log has, and how many each node has folded. */
async function countRecords(cluster) {
  const pages = await Promise.all(allNodes(cluster).map(samplesOf));
  const named = (samples, name) =>
    samples.filter(({ series }) => series.startsWith(name) && CHANNEL_TOPIC.test(series));
  const ends = new Map();
  for (const { series, value } of named(pages.flat(), 'weir_broker_high_watermark')) {
    ends.set(series, Math.max(value, ends.get(series) ?? 0));
  }
  return {
    logged: sum([...ends.values()], (end) => end),
    folded: pages.map((page) => sum(named(page, 'weir_views_records_total'), (s) => s.value)),
  };
}

function randomNames(n) {
  const random = randomNumbers();
  const letter = () => String.fromCharCode(97 + Math.floor(26 * random()));
  return range(n).map(() => range(10).map(letter).join(''));
}

/** The name of rank k is in 1/k as many places as the first. Neighbours in the list are far apart
 * in rank, so every part of it has about that distribution. */
function zipfList(names, length) {
  const GOLDEN = (Math.sqrt(5) - 1) / 2;
  let total = 0;
  const bounds = names.map((_, i) => (total += 1 / (i + 1)));
  const nameAt = (share) => names[bounds.findIndex((bound) => bound >= share * total)];
  return range(length).map((i) => nameAt((i * GOLDEN) % 1));
}

async function createRooms(cluster, names) {
  for (let at = 0; at < names.length; at += AT_ONCE) {
    const create = async (name) => {
      await cluster.create('/api/admin/users', { name });
      await cluster.create('/api/admin/channels', { name, owner: name });
    };
    await Promise.all(names.slice(at, at + AT_ONCE).map(create));
  }
}

export function measureFoldShare(seconds) {
  return withSite({ fronts: NODES - LOG_NODES, partitions: PARTITIONS }, async (cluster) => {
    const rooms = zipfList(randomNames(ROOMS), seconds * MESSAGES_PER_S);
    await createRooms(cluster, [...new Set(rooms)]);
    await movesEnded(cluster, PARTITIONS);
    const nodes = allNodes(cluster);
    const seats = range(CHATTERS).map((i) => ({ node: nodes[i % nodes.length] }));
    const chatters = await Chatters.join(cluster, seats);
    const before = await countRecords(cluster);
    await whileServed({ chatters }, async () => {
      await chatters.writeOnce(MESSAGES_PER_S, rooms);
      await until(
        'all acknowledgements',
        () => chatters.error || chatters.acknowledged >= chatters.sent,
      );
    });
    await sleep(SETTLE_MS);
    const after = await countRecords(cluster);
    const folded = after.folded.map((count, i) => count - before.folded[i]);
    const logged = after.logged - before.logged;
    print('scale.fold_share.mean', sum(folded, (n) => n) / NODES / logged, 'of the records', 3);
    return Math.max(...folded) / logged;
  });
}
