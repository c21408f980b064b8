// Front nodes without the log, and the homes of a divided cluster. Options of Cluster.start:
// - `fronts`: so many nodes f1, f2, ... join by themselves. They are in `cluster.fronts`.
// - `configOf(name)`: further lines for one node, such as node.zone or node.home.
// - `divided`: waits for a division without `fronts`.
// With WEIR_E2E_AWAY=1 no node of `cluster.nodes` is a home; three such fronts are.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { until } from './cluster.mjs';

const FIRST_ID = 101;

export const allNodes = (cluster) => [...cluster.nodes, ...cluster.fronts];

function configureFront(cluster, front, extra) {
  const shared = cluster.extraConfig.replace(/^(listen\.ircs?|node\.roles) = .*$/gm, '');
  const lines = [
    `cluster.node = ${front.name} id=${front.id} ${front.addresses().join(' ')} log=no`,
    extra.includes('node.roles') ? '' : 'node.roles = ingest transcode edge chat api',
    shared,
    extra,
  ];
  writeFileSync(front.config, cluster.configOf(front, lines.join('\n')));
}

/** Creates a front node and its configuration, but does not start it. */
export async function newFront(cluster, extra = '', name = `f${cluster.fronts.length + 1}`) {
  const front = await cluster.makeNode(name);
  front.id = FIRST_ID + cluster.fronts.length;
  cluster.fronts.push(front);
  mkdirSync(front.dir, { recursive: true });
  front.configure = (lines) => configureFront(cluster, front, lines);
  front.configure(extra);
  if (cluster.tls) await cluster.certificates(front);
  return front;
}

/** Starts a front node, and waits until it takes requests. Homes may still move to it. */
export async function addFront(cluster, extra, name) {
  const front = await newFront(cluster, extra, name);
  front.start();
  await until(`${front.name} ready`, () => front.get('/readyz'));
  return front;
}

/** The answer of `weir cluster homes [CHANNEL] --json`. */
export async function homes(cluster, ...channel) {
  const ask = () => cluster.cli('cluster', 'homes', ...channel, '--json');
  return JSON.parse(await until('a controller', ask));
}

/** Waits until each running node is known, no home moves, and all nodes know that. */
export function homesSettled(cluster, limitMs = 120_000) {
  const running = allNodes(cluster).filter((node) => node.process && !node.ended && !node.removed);
  const isSettled = async () => {
    const all = await homes(cluster);
    if (!all.divided) throw new Error(all.reason);
    const isUp = (node) => all.nodes.some(({ name, up }) => name === node.name && up);
    return all.settled && running.every(isUp) && all;
  };
  return until('settled homes', isSettled, limitMs, 300);
}

/** The nodes that serve the channel. */
export async function homesOf(cluster, channel) {
  const { serving, leaving } = await homes(cluster, channel);
  return allNodes(cluster).filter(({ name }) => [...serving, ...leaving].includes(name));
}

/** A running node that has no part in the channel. */
export async function nonHomeOf(cluster, channel) {
  const { serving, joining, leaving } = await homes(cluster, channel);
  const taken = [...serving, ...joining, ...leaving];
  const node = allNodes(cluster).find(({ name, ended }) => !ended && !taken.includes(name));
  if (!node) throw new Error(`every running node is a home of ${channel}`);
  return node;
}

/** Ends when the node is home of nothing and keeps no media. It keeps running. */
export function drain(cluster, node) {
  return cluster.cli('cluster', 'drain', node.name, '--wait');
}

/** Kills the node, and waits until the controller knows. Its homes move after homes.lost_ms. */
export async function kill(cluster, node) {
  await node.kill();
  const isDown = async () =>
    (await homes(cluster)).nodes.some((n) => n.name === node.name && !n.up);
  await until(`${node.name} down`, isDown, 60_000, 300);
}

/** A former home folds on for some seconds, which would hide a read that is not forwarded. */
export function viewsDropped(node) {
  return until(`${node.name} without views`, () => /view_dropped/.test(node.logTail(100_000)));
}

/** For Cluster.start, before the nodes start. Returns what starts the fronts and waits. */
export async function prepareHomes(cluster, count, prepare) {
  // The first nodes lose homes that nobody uses.
  if (cluster.away) cluster.timing.FORMER_HOME = 1000;
  for (let i = 0; i < count; i++) prepare(await newFront(cluster));
  return async () => {
    for (const front of cluster.fronts) front.start();
    await homesSettled(cluster);
    if (cluster.away) await Promise.all(cluster.nodes.map(viewsDropped));
    for (const node of allNodes(cluster))
      await until(`${node.name} ready`, () => node.get('/readyz'));
  };
}

/** What all nodes have logged. */
export function allLogs(cluster) {
  return allNodes(cluster)
    .map(({ log }) => readFileSync(log, 'utf8'))
    .join('');
}

/** Stops all nodes, and starts them with another `config` or `env`. */
export async function restartAll(cluster, { config = cluster.extraConfig, env }) {
  for (const node of allNodes(cluster).reverse()) await node.kill('SIGTERM');
  cluster.extraConfig = config;
  for (const node of cluster.nodes) cluster.rewrite(node, config);
  for (const front of cluster.fronts) configureFront(cluster, front, '');
  for (const node of allNodes(cluster)) Object.assign(node, { env }).start();
  await cluster.ready();
  for (const { name, inner } of cluster.fronts) {
    await until(`${name} ready`, async () => (await fetch(`${inner}/readyz`)).ok);
  }
}
