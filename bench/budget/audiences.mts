// Streams with slow viewers: a few of them, or more than the machine can serve fully.
import { range, sum } from '../../bench/lib/run.mjs';
import { randomNumbers } from '../../bench/scale/load.mjs';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import type { Player } from './player.mjs';
import {
  keepCounted,
  meterCores,
  type Seat,
  type Site,
  startPlayers,
  startStreams,
} from './site.mjs';
import type { Source } from './source.mjs';

const FAST_KBIT = 50_000;
export const SMALL_AUDIENCES = [1, 2, 3];
const LAST_AUDIENCE = 2; // slow viewers of the smallest watched stream, as in the plan
const AUDIENCE_EACH = 10; // a tenth of the viewers takes a lower quality
const SERVED_MIN = 0.9; // of the time

export interface Timing {
  settleSeconds: number;
  seconds: number;
}

export interface Service {
  viewers: number;
  servedShare: number;
  /** The mean share of its connection that a served viewer uses. */
  usedShare: number;
}

/** The connections take turns over all streams. */
function slowSeats({ connectionsKbit }: Source, channels: string[], audiences: number[]): Seat[] {
  return audiences
    .flatMap((viewers, rank) => range(viewers).map(() => channels[rank]))
    .map((channel, i) => ({ channel, kbit: connectionsKbit[i % connectionsKbit.length] }));
}

/** The order is the same in every run. */
function shuffled(seats: Seat[]): Seat[] {
  const random = randomNumbers();
  return seats
    .map((seat) => ({ seat, place: random() }))
    .sort((a, b) => a.place - b.place)
    .map(({ seat }) => seat);
}

async function observe(players: Player[], seconds: number): Promise<Service> {
  const before = players.map(({ received }) => ({ ...received }));
  await sleep(1000 * seconds);
  const served = players
    .map(({ received, kbit }, i) => ({
      fluentShare: (received.fluentSeconds - before[i].fluentSeconds) / seconds,
      usedShare: (8 * (received.bytes - before[i].bytes)) / 1000 / seconds / kbit,
    }))
    .filter(({ fluentShare }) => fluentShare >= SERVED_MIN);
  return {
    viewers: players.length,
    servedShare: served.length / players.length,
    usedShare: sum(served, ({ usedShare }: Service) => usedShare) / Math.max(1, served.length),
  };
}

/** One stream, with the viewers that it has among the small audiences. `cores` counts from their
 * arrival, and `settledCores` after their search. */
export async function smallAudience(site: Site, source: Source, rank: number, timing: Timing) {
  const [channel] = await startStreams(site, source.film, 1);
  const ranks = SMALL_AUDIENCES.map((_, i) => String(i));
  const seats = slowSeats(source, ranks, SMALL_AUDIENCES)
    .filter((seat) => seat.channel === ranks[rank])
    .map(({ kbit }) => ({ channel, kbit }));
  const cores = meterCores(site, [channel]);
  const players = await startPlayers(site, seats);
  await sleep(1000 * timing.settleSeconds);
  const settledCores = meterCores(site, [channel]);
  const slow = await observe(players, timing.seconds);
  return { slow, cores: cores(), settledCores: settledCores() };
}

/** As many streams again have no viewer. */
export async function fullMachine(site: Site, source: Source, watched: number, timing: Timing) {
  const channels = await startStreams(site, source.film, 2 * watched);
  const audiences = range(watched).map((i) => Math.round((LAST_AUDIENCE * watched) / (i + 1)));
  const fastSeats = channels.slice(0, watched).map((channel) => ({ channel, kbit: FAST_KBIT }));
  const seats = shuffled([...slowSeats(source, channels, audiences), ...fastSeats]);
  const others = (i: number) => (AUDIENCE_EACH - 1) * audiences[i] - 1;
  for (const i of range(watched)) keepCounted(site, channels[i], others(i));
  const players = await startPlayers(site, seats);
  await sleep(1000 * timing.settleSeconds);

  const cores = meterCores(site, channels);
  const slowPlayers = players.filter(({ kbit }) => kbit < FAST_KBIT);
  const groups = [
    slowPlayers,
    slowPlayers.filter(({ channel }) => channel === channels[0]),
    players.filter(({ kbit }) => kbit === FAST_KBIT),
  ];
  const [slow, top, fast] = await Promise.all(groups.map((all) => observe(all, timing.seconds)));
  return { slow, top, fast, cores: cores() };
}
