// What a tree of relays asks of the cluster, what it adds to latency, and what a failure costs.
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { percentile, print, range, sum } from '../lib/run.mjs';
import {
  broadcast,
  chatter,
  levelOf,
  parentsOf,
  SMALL,
  startRelays,
  total,
  WARM_UP_MS,
} from './site.mjs';
import {
  ChatViewer,
  delays,
  expectNoFailures,
  HlsViewer,
  InstantViewer,
  newestPart,
  takeStalls,
  watch,
} from './viewers.mjs';

const MESSAGES_PER_S = 20;
const HALF_PART_MS = 200;
const DOWN_MS = 4000; // longer than a dead relay stays in the lists
const BACK_MS = 2000;

function printShape(parents) {
  const sources = [...parents.values()];
  const children = [...parents.keys()].map((relay) => sources.filter((s) => s === relay).length);
  const levels = [...parents.keys()].map((relay) => levelOf(parents, relay));
  print('relay.tree.roots', levels.filter((level) => level === 1).length, 'relays');
  print('relay.tree.levels', Math.max(...levels), 'levels');
  print('relay.tree.most_children', Math.max(...children), 'relays');
}

/** The nodes count their answers, and the viewers their requests. They are read between two parts,
 * when nothing is on its way. */
async function counts(cluster, relays, viewers, own) {
  const [first] = viewers;
  const newest = () => {
    own.playlists++;
    return newestPart(cluster.nodes[0]);
  };
  for (;;) {
    const segment = first.segment();
    await until('a new segment', () => first.segment() > segment, 30_000, 5);
    await sleep(HALF_PART_MS);
    const part = await newest();
    const requests = sum(viewers, (viewer) => viewer.requests);
    const [media, served, misses] = await Promise.all([
      total(cluster.nodes, 'weir_edge_media_total'),
      total(cluster.nodes, 'weir_edge_playlists_total'),
      total(relays, 'weir_relay_requests_total{result="miss"}'),
    ]);
    const playlists = served - own.playlists;
    if ((await newest()) === part) {
      await until('that part', () => first.newest >= part);
      return { parts: first.played.indexOf(part), requests, media, playlists, misses };
    }
  }
}

export async function originFetches(cluster, { seconds }) {
  const [relays] = await Promise.all([startRelays(cluster, 12), broadcast(cluster, SMALL)]);
  const viewers = await watch(HlsViewer, relays, 50);
  printShape(await parentsOf(cluster, relays));
  const own = { playlists: 0 }; // requests of the benchmark itself
  const before = await counts(cluster, relays, viewers, own);
  takeStalls(viewers);
  await sleep(1000 * seconds);
  const after = await counts(cluster, relays, viewers, own);
  expectNoFailures(viewers);
  const added = (name) => after[name] - before[name];
  const percentWithout = (n) => 100 * (1 - n / added('requests'));
  print('relay.tree.stalls', takeStalls(viewers).length, 'in all');
  print('relay.own_hit_ratio', percentWithout(added('misses')), '%', 2);
  print('relay.origin_playlists', added('playlists') / added('parts'), 'per part', 2);
  print('relay.origin_fetches', added('media') / added('parts'), 'per part', 2);
  print('relay.hit_ratio', percentWithout(added('media') + added('playlists')), '%', 2);
}

/** A chain of three relays, with a viewer at each relay and each node. One clock times them all. */
export async function hop(cluster, { seconds }) {
  const [relays] = await Promise.all([startRelays(cluster, 3), broadcast(cluster, SMALL)]);
  const sites = [...cluster.nodes, ...relays];
  const modes = {
    instant: await watch(InstantViewer, sites, 1),
    chat: await watch(ChatViewer, sites, 1),
  };
  await chatter(cluster, MESSAGES_PER_S);
  const parents = await parentsOf(cluster, relays);
  print('relay.hop.levels', Math.max(...relays.map((relay) => levelOf(parents, relay))), 'levels');
  const since = performance.now();
  await sleep(1000 * seconds);
  const worst = Object.entries(modes).map(([mode, viewers]) => {
    expectNoFailures(viewers);
    const at = (site) => viewers[sites.indexOf(site)];
    const added = relays.flatMap((relay) => delays(at(parents.get(relay)), at(relay), since));
    print(`relay.hop.${mode}.p50`, percentile(added, 50), 'ms', 2);
    print(`relay.hop.${mode}.p99`, percentile(added, 99), 'ms', 2);
    return percentile(added, 99);
  });
  print('relay.hop_ms', Math.max(...worst), 'ms', 2);
}

/** Adds viewers of all kinds to `audience`. From a relay that fails, they move to the next one. */
async function fill(audience, relay, relays) {
  const spare = relays.filter((other) => other !== relay);
  const [hls, instant, chat] = await Promise.all(
    [HlsViewer, InstantViewer, ChatViewer].map((Kind) => watch(Kind, [relay], 2, { spare })),
  );
  audience.hls.push(...hls);
  audience.instant.push(...instant);
  audience.chat.push(...chat);
}

function relayInRole(parents, role) {
  const roleOf = (relay) => {
    if (levelOf(parents, relay) === 1) return 'root';
    return [...parents.values()].includes(relay) ? 'inner' : 'leaf';
  };
  const relay = [...parents.keys()].find((each) => roleOf(each) === role);
  if (relay === undefined) throw new Error(`the tree has no ${role} relay`);
  return relay;
}

const FAULTS = {
  async kill(victim) {
    await victim.kill();
    await sleep(DOWN_MS);
    victim.start();
  },
  /** Its sockets stay open. These viewers have no timeouts, so its own are sent away. */
  async freeze(victim, viewers) {
    victim.process.kill('SIGSTOP');
    for (const viewer of viewers.filter((v) => v.site() === victim)) viewer.close();
    await sleep(DOWN_MS);
    victim.process.kill('SIGCONT');
  },
};

export const kill = (cluster, effort) => stallsAfter('kill', cluster, effort);
export const freeze = (cluster, effort) => stallsAfter('freeze', cluster, effort);

/** The relay comes back, and the change of the tree at its return counts too. */
async function stallsAfter(fault, cluster, { rounds }) {
  const [relays] = await Promise.all([startRelays(cluster, 5), broadcast(cluster, SMALL)]);
  const [reference] = await watch(ChatViewer, cluster.nodes.slice(0, 1), 1);
  const audience = { hls: [], instant: [], chat: [] };
  await Promise.all(relays.map((relay) => fill(audience, relay, relays)));
  const writers = await chatter(cluster, MESSAGES_PER_S);
  await sleep(WARM_UP_MS);
  let longest = 0;
  for (const role of range(rounds).flatMap(() => ['root', 'inner', 'leaf'])) {
    const victim = relayInRole(await parentsOf(cluster, relays), role);
    takeStalls([...audience.hls, ...audience.instant]);
    const since = performance.now();
    await FAULTS[fault](victim, Object.values(audience).flat());
    await victim.ready();
    await sleep(BACK_MS);
    const stalls = {
      hls: takeStalls(audience.hls),
      instant: takeStalls(audience.instant),
      chat: audience.chat.flatMap((viewer) => delays(reference, viewer, since)),
    };
    for (const [mode, all] of Object.entries(stalls)) {
      print(`relay.${fault}.${role}.${mode}`, Math.max(0, ...all), 'ms');
      longest = Math.max(longest, ...all);
    }
    await fill(audience, victim, relays);
  }
  await writers.stop();
  await sleep(WARM_UP_MS);
  const offsets = [...reference.arrivals.keys()];
  const lost = (viewer) => offsets.filter((o) => o > viewer.joinedAt && !viewer.arrivals.has(o));
  print(`relay.${fault}.chat_messages`, offsets.length, 'messages');
  print(`relay.${fault}.chat_lost`, audience.chat.flatMap(lost).length, 'messages');
  print(
    `relay.${fault}.chat_repeated`,
    sum(audience.chat, (viewer) => viewer.repeats),
    'messages',
  );
  print(`relay.${fault}_stall_ms`, longest, 'ms');
}
