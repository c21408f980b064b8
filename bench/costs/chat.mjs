// Costs of chat messages, and of changes to accounts.
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { range } from '../lib/run.mjs';
import { Chatters, startReading } from '../scale/load.mjs';
import { evenChannels, namesIn } from '../scale/site.mjs';
import {
  growth,
  HOMES,
  homesOf,
  meter,
  OTHERS,
  othersOf,
  PARTITIONS,
  printCost,
  seats,
} from './meter.mjs';

// clients/cli/plan/demand.c interpolates between these two rates.
const SLOW_PER_S = 32;
export const FAST_PER_S = 2000;
const FAST_CHATTERS = 30; // at each node
const FAST_ROOMS = 3; // in each partition
const CHATTERS = 2; // of a room at each home
const READERS = 10; // of a room at each home
const ACCOUNT_CHANGES_PER_S = 25;

const leave = (viewers) => viewers.forEach((viewer) => viewer.stop());

/** A record of the log costs the same in each topic. */
async function atHomes(cluster, idle, rooms) {
  const chatters = await Chatters.join(cluster, seats(rooms, homesOf(cluster), CHATTERS), 'near');
  void chatters.write(SLOW_PER_S);
  const writing = await meter(cluster, { chatters });
  const message = growth(idle, writing, SLOW_PER_S);
  printCost('log_record', message.log, 'us');
  printCost('log_io_share', message.logIo / message.log, 'x', 2);
  printCost('log_syncs', message.syncs, 'syncs', 2);

  const readers = await startReading(seats(rooms, homesOf(cluster), READERS));
  const reading = await meter(cluster, { chatters, readers });
  const delivery = growth(writing, reading, SLOW_PER_S * HOMES * READERS).homes;
  printCost('delivery', delivery, 'us');
  printCost('message', message.homes - HOMES * CHATTERS * delivery, 'us');
  leave(readers);
  return { chatters, writing, delivery };
}

async function atOthers(cluster, idle, rooms, { chatters, writing, delivery }) {
  const places = seats(rooms, othersOf(cluster));
  const readers = await startReading(places);
  const fed = growth(writing, await meter(cluster, { chatters, readers }), places.length);
  chatters.leave();
  const open = growth(idle, await meter(cluster, { readers }), places.length);
  const feed = growth(open, fed, SLOW_PER_S / rooms.length);
  printCost('feed_open', open.all, 'us/s');
  printCost('feed_send', feed.homes, 'us');
  printCost('feed_receive', feed.all - feed.homes - delivery, 'us');
  leave(readers);

  const far = await Chatters.join(cluster, places, 'far');
  const linked = await meter(cluster, { chatters: far });
  printCost('command_link', growth(idle, linked, places.length).all - open.all, 'us/s');
  const unread = (await evenChannels(cluster, PARTITIONS, 'dark')).map(({ name }) => name);
  void far.write(SLOW_PER_S, unread);
  const forwarded = growth(linked, await meter(cluster, { chatters: far }), SLOW_PER_S);
  printCost('command', 2 * forwarded.others, 'us'); // the home's end is hidden by its other work
  far.leave();
}

/** On busy nodes, messages share their wake-ups, writes and syncs. */
async function atHighRate(cluster, idle) {
  const roomsIn = (partition) => namesIn(partition, PARTITIONS, 'busy').slice(0, FAST_ROOMS);
  const rooms = range(PARTITIONS).flatMap(roomsIn);
  await Promise.all(rooms.map((name) => cluster.channel(name)));
  const places = othersOf(cluster).flatMap((node) => Array(FAST_CHATTERS).fill({ node }));
  const chatters = await Chatters.join(cluster, places, 'fast');
  void chatters.write(FAST_PER_S, rooms);
  const message = growth(idle, await meter(cluster, { chatters }), FAST_PER_S);
  printCost('log_record_busy', message.log, 'us');
  printCost('log_syncs_busy', message.syncs, 'syncs', 2);
  printCost('message_busy', message.homes, 'us');
  chatters.leave();
}

/** Every front node reads and folds them. */
async function ofAccounts(cluster, idle, rooms) {
  let isOver = false;
  const createTokens = async () => {
    for (let i = 0; !isOver; i++) {
      const path = `/api/admin/users/${rooms[i % rooms.length].owner.name}/tokens`;
      const created = cluster.admin('POST', path, {}, homesOf(cluster)[0]);
      await Promise.all([created, sleep(1000 / ACCOUNT_CHANGES_PER_S)]);
    }
  };
  const changes = createTokens();
  const changing = await meter(cluster);
  isOver = true;
  await changes;
  const record = growth(idle, changing, changing.records - idle.records);
  printCost('account_fold', record.others / OTHERS, 'us');
}

export async function measureChat(cluster, idle) {
  const rooms = await evenChannels(cluster, PARTITIONS, 'chat');
  const near = await atHomes(cluster, idle, rooms);
  await atOthers(cluster, idle, rooms, near);
  await ofAccounts(cluster, idle, rooms);
  await atHighRate(cluster, idle);
}
