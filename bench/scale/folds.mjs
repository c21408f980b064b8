// The share of the records that the busiest node folds, under an unequal load of chat or follows.
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { partitionOf } from '../../tests/e2e/lib/faults/partition.mjs';
import { allNodes } from '../../tests/e2e/lib/homes.mjs';
import { samplesOf } from '../../tests/e2e/lib/metrics.mjs';
import { print, range, sum } from '../lib/run.mjs';
import { Chatters, randomNumbers, whileServed } from './load.mjs';
import { LOG_NODES, movesEnded, withSite } from './site.mjs';

const NODES = 24;
const PARTITIONS = 8;
const ROOMS = 1000;
const DRAWS = 8; // of names; they decide which rooms share a partition with the busiest one
const CHATTERS = 200;
const MESSAGES_PER_S = 100;
const AT_ONCE = 50;
const SETTLE_MS = 1000; // until all homes have folded the last message
const FANS = 300;
const FOLLOWS_PER_S = 100; // of the run's nominal length
const CHANNEL_TOPICS = /topic="(chat|lifecycle|ledger)"/;
const FOLDED_TOPICS = /topic="(chat|lifecycle|ledger|accounts|private)"/;

/** Records of these topics: how many the log has, and how many each node has folded. */
async function countRecords(cluster, topics) {
  const pages = await Promise.all(allNodes(cluster).map(samplesOf));
  const named = (samples, name) =>
    samples.filter(({ series }) => series.startsWith(name) && topics.test(series));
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

/** Zipf lists of `length` rooms. Each has the next names of the same random sequence. */
function drawRooms(draws, length) {
  const names = randomNames(draws * ROOMS);
  return range(draws).map((i) => zipfList(names.slice(i * ROOMS, (i + 1) * ROOMS), length));
}

/** The share of the busiest partition. Its homes fold that much with any placement. */
function floorOf(rooms) {
  const counts = range(PARTITIONS).fill(0);
  for (const room of rooms) counts[partitionOf(room, PARTITIONS)]++;
  return Math.max(...counts) / rooms.length;
}

const meanOf = (items, value) => sum(items, value) / items.length;
const printShare = (line, share) => print(line, share, 'of the records', 3);

async function createRooms(cluster, names) {
  for (let at = 0; at < names.length; at += AT_ONCE) {
    const create = async (name) => {
      await cluster.create('/api/admin/users', { name });
      await cluster.create('/api/admin/channels', { name, owner: name });
    };
    await Promise.all(names.slice(at, at + AT_ONCE).map(create));
  }
}

/** The `largest` and the `mean` share of the records of `load` that a node folds. */
async function foldedShares(cluster, topics, load) {
  const before = await countRecords(cluster, topics);
  await load();
  await sleep(SETTLE_MS);
  const after = await countRecords(cluster, topics);
  const folded = after.folded.map((count, i) => count - before.folded[i]);
  const logged = after.logged - before.logged;
  return { largest: Math.max(...folded) / logged, mean: meanOf(folded, (n) => n) / logged };
}

/** Runs `measure(cluster)` on a site that has these rooms. */
function withRooms(rooms, measure) {
  return withSite({ fronts: NODES - LOG_NODES, partitions: PARTITIONS }, async (cluster) => {
    await createRooms(cluster, [...new Set(rooms)]);
    await movesEnded(cluster, PARTITIONS);
    return measure(cluster);
  });
}

/** Resolves with the share of the busiest node, as the mean of all draws. */
export function measureFoldShare(seconds) {
  const draws = drawRooms(DRAWS, seconds * MESSAGES_PER_S);
  return withRooms(draws.flat(), async (cluster) => {
    const nodes = allNodes(cluster);
    const seats = range(CHATTERS).map((i) => ({ node: nodes[i % nodes.length] }));
    const chatters = await Chatters.join(cluster, seats);
    const chat = async (rooms) => {
      await chatters.writeOnce(MESSAGES_PER_S, rooms);
      await until(
        'all acknowledgements',
        () => chatters.error || chatters.acknowledged >= chatters.sent,
      );
    };
    const results = [];
    for (const rooms of draws) {
      const load = () => whileServed({ chatters }, () => chat(rooms));
      const shares = await foldedShares(cluster, CHANNEL_TOPICS, load);
      results.push(shares);
      printShare(`scale.fold_share.draw_${results.length}`, shares.largest);
    }
    const ofAllNodes = meanOf(results, ({ mean }) => mean);
    printShare('scale.fold_share.mean', ofAllNodes);
    printShare('scale.fold_share.largest', Math.max(...results.map(({ largest }) => largest)));
    printShare('scale.fold_share.floor', meanOf(draws, floorOf));
    return meanOf(results, ({ largest }) => largest);
  });
}

/** Returns their tokens. */
async function createFans(cluster, names) {
  const create = async (name) => {
    await cluster.create('/api/admin/users', { name });
    return (await cluster.create(`/api/admin/users/${name}/tokens`, { scopes: ['account'] })).token;
  };
  const tokens = [];
  for (let at = 0; at < names.length; at += AT_ONCE) {
    tokens.push(...(await Promise.all(names.slice(at, at + AT_ONCE).map(create))));
  }
  return tokens;
}

/** Each room gets its fans in turn, from a random one on. So no follow is repeated. */
function chooseFans(rooms) {
  const random = randomNumbers();
  const next = new Map();
  return rooms.map((room) => {
    const fan = next.get(room) ?? Math.floor(FANS * random());
    next.set(room, (fan + 1) % FANS);
    return { room, fan };
  });
}

async function checkFollowers(node, rooms) {
  const expected = Math.min(FANS, rooms.filter((room) => room === rooms[0]).length);
  const { followers } = await node.json(`/api/channels/${rooms[0]}`);
  if (followers !== expected) throw new Error(`${followers} followers instead of ${expected}`);
}

export function measureFollowShare(seconds) {
  const [rooms] = drawRooms(1, seconds * FOLLOWS_PER_S);
  return withRooms(rooms, async (cluster) => {
    const nodes = allNodes(cluster);
    const names = randomNames(ROOMS + FANS).slice(ROOMS);
    const tokens = await createFans(cluster, names);
    const follows = chooseFans(rooms).values();
    const followAt = async (node) => {
      for (const { room, fan } of follows) {
        const request = { method: 'PUT', headers: { authorization: `Bearer ${tokens[fan]}` } };
        const path = `/api/channels/${room}/follow`;
        await until('a follow', async () => (await node.fetch(path, request)).ok);
      }
    };
    const load = () => Promise.all(nodes.map(followAt));
    const { largest, mean } = await foldedShares(cluster, FOLDED_TOPICS, load);
    printShare('scale.follow_share.mean', mean);
    await checkFollowers(nodes[0], rooms);
    return largest;
  });
}
