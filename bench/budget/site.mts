// One node with streams, their players, and its CPU time.
import { cpuSeconds, range, sendFilm, stops, sum, withCluster } from '../../bench/lib/run.mjs';
import { connect } from '../../bench/relay/http.mjs';
import { type Cluster, sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { liveReady } from '../../tests/e2e/lib/hls.mjs';
import { workerOf } from '../../tests/e2e/lib/media.mjs';
import { newAddress, Player } from './player.mjs';
import { LADDER } from './source.mjs';

const SEGMENT_MS = 2000;
const RELOAD_MS = 4000;

export interface Node {
  http: string;
  rtmp: string;
  ports: { rtmp: number };
  process: { pid: number };
  get(path: string): Promise<Response>;
}

export type Site = Cluster & { dir: string; nodes: Node[] };

/** A program, and the lines with which `weir init` of its version sets up encoding. */
export interface Side {
  program: string;
  config: string;
}

export interface Seat {
  channel: string;
  kbit: number;
}

export async function withSite<T>(side: Side, run: (site: Site) => Promise<T>): Promise<T> {
  const config = `media.ladder = ${LADDER}\nmedia.encoder = libx264\n${side.config}`;
  const prepare = (node: Node) => Object.assign(node, { program: side.program });
  const results: T[] = [];
  await withCluster(config, async (site: Site) => results.push(await run(site)), 1, { prepare });
  return results[0];
}

/** Resolves with the channels' names when all can be watched. */
export async function startStreams(site: Site, film: string, count: number): Promise<string[]> {
  const [node] = site.nodes;
  const channels = await Promise.all(range(count).map((i) => site.channel(`river${i}`)));
  for (const { key } of channels) {
    sendFilm(film, `${node.rtmp}/${key}`);
    await sleep(SEGMENT_MS / count); // real streams don't finish their segments together
  }
  for (const { name } of channels) await until(`the stream ${name}`, () => liveReady(node, name));
  return channels.map(({ name }) => name);
}

/** They arrive within one segment. */
export async function startPlayers(site: Site, seats: Seat[]): Promise<Player[]> {
  const players = seats.map(({ channel, kbit }) => new Player(site.nodes[0].http, channel, kbit));
  stops.push(() => players.forEach((player) => player.stop()));
  for (const player of players) {
    void player.run();
    await sleep(SEGMENT_MS / players.length);
  }
  return players;
}

/** Viewers of the source who load only its playlist. Their video would occupy the machine. */
export function keepCounted(site: Site, channel: string, viewers: number): void {
  const connections = range(viewers).map(() => connect(site.nodes[0].http, newAddress()));
  let turn = 0;
  const reload = () => connections[turn++ % viewers].get(`/hls/${channel}/source.m3u8`);
  const timer = setInterval(reload, RELOAD_MS / viewers);
  stops.push(() => {
    clearInterval(timer);
    connections.forEach((connection) => connection.close());
  });
}

/** Returns a function for the cores that the node and its workers have used since this call.
 * It includes threads that have ended meanwhile. */
export function meterCores(site: Site, channels: string[]): () => number {
  const pids = [site.nodes[0].process.pid, ...channels.map((name) => workerOf(site, name)?.pid)];
  const [before, began] = [sum(pids, cpuSeconds), performance.now()];
  return () => (1000 * (sum(pids, cpuSeconds) - before)) / (performance.now() - began);
}
