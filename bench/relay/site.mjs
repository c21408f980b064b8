// The broadcast, the chat and the relays of a part, and what the kernel says about their processes.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { liveReady } from '../../tests/e2e/lib/hls.mjs';
import { Relay } from '../../tests/e2e/lib/relay.mjs';
import { writers } from '../lib/crowd.mjs';
import { cpuMs, film, sendFilm, sum } from '../lib/run.mjs';
import { CHANNEL, PICTURES_PER_S } from './viewers.mjs';

/** Where only requests and times count, a small stream leaves the cores to the servers. */
export const SMALL = { size: '320x180', bitrate: '200k' };
export const LARGE = { size: '640x360', bitrate: '2500k' };
export const WARM_UP_MS = 2000;
const LISTS_AGREE_MS = 2000; // every relay then knows all others
const TRAFFIC_MS = 1000;

export async function broadcast(cluster, { size, bitrate }, name = CHANNEL) {
  const [node] = cluster.nodes;
  const channel = await cluster.channel(name);
  const file = film(join(cluster.dir, `${name}.mp4`), size, PICTURES_PER_S, bitrate);
  sendFilm(file, `${node.rtmp}/${channel.key}`);
  for (const each of cluster.nodes) await until('the stream', () => liveReady(each, name));
  return channel;
}

/** Users write at a node until `stop`. */
export async function chatter(cluster, perSecond) {
  const senders = await writers(cluster, cluster.nodes[0], 2 * perSecond, 1);
  await senders.ask(perSecond);
  return { stop: () => senders.ask() };
}

/** One region, with one process for each relay. */
export async function startRelays(cluster, n) {
  const relays = await Relay.startMany(cluster, n);
  await sleep(LISTS_AGREE_MS);
  return relays;
}

/** Each links to another node. A node's work for leases depends on whether it has any link, so
 * random choices make two sites differ. */
export async function startRelaysAt(cluster, nodes, options) {
  const relays = [];
  for (const node of nodes) {
    relays.push(await Relay.start(cluster, { ...options, cluster: [node.inner] }));
  }
  await sleep(LISTS_AGREE_MS);
  return relays;
}

export async function total(sites, metric) {
  return sum(await Promise.all(sites.map((site) => site.metric(metric))), (n) => n);
}

export function childrenOf(pid) {
  const text = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
  return text.split(' ').filter(Boolean).map(Number);
}

/** For each list of processes: its CPU time in ms per second, during the next seconds. */
export async function cpuDuring(seconds, groups) {
  const before = groups.map((pids) => sum(pids, cpuMs));
  const since = performance.now();
  await sleep(1000 * seconds);
  const took = (performance.now() - since) / 1000;
  return groups.map((pids, i) => (sum(pids, cpuMs) - before[i]) / took);
}

/** Bytes that each TCP connection has received, by its ends. */
async function connections() {
  const { stdout } = await promisify(execFile)('ss', ['-tnipHO', 'state', 'established'], {
    maxBuffer: 1 << 26,
  });
  const found = stdout.matchAll(/(\S+ +\S+:(\d+)) +users:.*?pid=(\d+).*bytes_received:(\d+)/g);
  return new Map(
    [...found].map(([, ends, port, pid, bytes]) => [
      ends,
      { port: Number(port), pid: Number(pid), bytes: Number(bytes) },
    ]),
  );
}

/** For each relay, the node or relay from which it receives the most. It needs viewers. */
export async function parentsOf(cluster, relays) {
  const before = await connections();
  await sleep(TRAFFIC_MS);
  const after = [...(await connections())];
  const received = (relay, source) =>
    sum(after, ([ends, { port, pid, bytes }]) => {
      const counts = pid === relay.process.pid && port === source.ports.http;
      return counts ? bytes - (before.get(ends)?.bytes ?? 0) : 0;
    });
  const parentOf = (relay) =>
    [...cluster.nodes, ...relays].reduce((best, source) =>
      received(relay, source) > received(relay, best) ? source : best,
    );
  return new Map(relays.map((relay) => [relay, parentOf(relay)]));
}

/** 1 for the root. */
export function levelOf(parents, site) {
  return parents.has(site) ? 1 + levelOf(parents, parents.get(site)) : 0;
}
