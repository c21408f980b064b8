// The load of sizes.mjs behind relays, with other players or with Weir's page.
import { join } from 'node:path';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { allNodes } from '../../tests/e2e/lib/homes.mjs';
import { film, range, stops, sum } from '../lib/run.mjs';
import { startRelays } from '../relay/site.mjs';
import {
  Chatters,
  DELIVERED_MIN,
  randomNumbers,
  startReading,
  startStreams,
  startWatching,
  whileServed,
} from './load.mjs';
import { createUsers, expectNoFailedPages, inGroups, OpenPage, sceneOf } from './page.mjs';
import { cpuOfNodes, evenChannels, LOG_NODES, movesEnded, totalCpu, withSite } from './site.mjs';
import { FILM, LOAD, planOfLoad } from './sizes.mjs';

const NODES = 6;
const RELAYS = 3;
const WARM_UP_MS = 4000;
const CONFIG = 'limits.request_ms_per_address = 0'; // all users are created from one address

async function steeredRelay(relays, { name }) {
  const [first] = (await relays[0].json(`/api/relay/steer?channel=${name}`)).relays;
  return relays.find((relay) => relay.name === first.name);
}

/** Every second page of a channel is logged in. */
async function openPages(cluster, channels, each) {
  const nodes = allNodes(cluster);
  const users = await createUsers(cluster, (channels.length * each) / 2);
  const scenes = await Promise.all(channels.map(({ name }) => sceneOf(cluster, name)));
  const pages = range(channels.length * each).map((i) => {
    const at = Math.floor(i / each);
    const [node, user] = [nodes[i % nodes.length], i % 2 ? users.pop() : undefined];
    return new OpenPage(scenes[at], i, { relay: channels[at].relay, node, user, hasPlayer: true });
  });
  stops.push(() => pages.forEach((page) => page.close()));
  await inGroups(pages, (page) => page.open());
  return pages;
}

/** Players and pages follow the steering. Other chat clients enter at a random relay. */
async function startLoad(cluster, channels, pagesEach) {
  const relays = await startRelays(cluster, RELAYS);
  const random = randomNumbers();
  const anyOf = (sites) => () => sites[Math.floor(random() * sites.length)];
  const seats = (n, relayOf) =>
    range(n).flatMap(() => channels.map((channel) => ({ channel, node: relayOf(channel) })));
  const file = film(join(cluster.dir, 'film.mp4'), ...FILM);
  await startStreams(channels, file, anyOf(allNodes(cluster)));
  for (const channel of channels) channel.relay = await steeredRelay(relays, channel);
  const [chatters, readers, pages] = await Promise.all([
    Chatters.join(cluster, seats(LOAD.chattersEach, anyOf(relays)), 'writer'),
    startReading(seats(LOAD.viewersEach - LOAD.chattersEach - pagesEach, anyOf(relays))),
    openPages(cluster, channels, pagesEach),
  ]);
  void chatters.write(LOAD.messagesPerS);
  const viewers = await startWatching(seats(LOAD.viewersEach, ({ relay }) => relay));
  return { chatters, readers, pages, viewers };
}

function expectAnswers(pages) {
  const [sent, answered] = ['sent', 'answered'].map((what) => sum(pages, (page) => page[what]));
  expectNoFailedPages(pages);
  if (answered < DELIVERED_MIN * sent) throw new Error(`only ${answered} of ${sent} were answered`);
}

/** Resolves with a site for plan_error.mjs. `hasPages`: all but the writers use the page. */
export function measureRelayed(seconds, { hasPages }) {
  const site = { fronts: NODES - LOG_NODES, partitions: LOAD.streams, linesOf: () => CONFIG };
  const pagesEach = hasPages ? LOAD.viewersEach - LOAD.chattersEach : 0;
  return withSite(site, async (cluster) => {
    const channels = await evenChannels(cluster, LOAD.streams);
    await movesEnded(cluster, LOAD.streams);
    const audience = await startLoad(cluster, channels, pagesEach);
    await sleep(WARM_UP_MS);
    const [nodes, { relays }] = [allNodes(cluster), cluster];
    const measure = () => cpuOfNodes(cluster, seconds, [...nodes, ...relays]);
    const { result, kbit } = await whileServed(audience, measure);
    expectAnswers(audience.pages);
    return {
      options: {
        ...planOfLoad(NODES, kbit),
        relays: RELAYS,
        pages: (100 * pagesEach) / LOAD.viewersEach,
        'logged-in': (100 * (LOAD.chattersEach + pagesEach / 2)) / LOAD.viewersEach,
      },
      cpu: { cluster: totalCpu(result, nodes), relays: totalCpu(result, relays) },
    };
  });
}
