// What one chat message costs three nodes at a low rate, where each message is a batch of its own.
import { Chat } from '../../tests/e2e/lib/chat.mjs';
import { Cluster, sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { cpuMs, percentile, print, range, sum } from '../lib/run.mjs';

const RATE = 200;
const USERS = 36;
const ROOMS = 12;
// A busy machine must not cause elections, and the scrubs are not part of a message.
const CONFIG = `chat.rate_ms = 0
raft.election_ms = 3000
log.scrub_mib_s = 0
media.scrub_mib_s = 0`;

/** Three nodes of `program`, and chatters on all of them. */
export async function startSite(program) {
  const prepare = (node) => (node.program = program);
  const cluster = await Cluster.startPlain(CONFIG, undefined, 3, { prepare });
  const site = { cluster, chatters: [], sentAt: new Map(), latencies: [], sent: 0 };
  try {
    for (const i of range(ROOMS)) await cluster.channel(`room${i}`);
    for (const i of range(USERS)) {
      const { token } = await cluster.user(`user${i}`);
      const { ws } = cluster.nodes[i % cluster.nodes.length];
      const { socket } = await until('a log-in', () => Chat.open(ws, { token }));
      socket.removeAllListeners('message');
      socket.on('message', (data) => noteAnswer(site, JSON.parse(data)));
      site.chatters.push(socket);
    }
  } catch (e) {
    await cluster.stop();
    throw e;
  }
  return site;
}

function noteAnswer(site, answer) {
  if (answer.type === 'error') site.refusal = answer.message;
  if (answer.type === 'ack') site.latencies.push(performance.now() - site.sentAt.get(answer.nonce));
  site.sentAt.delete(answer.nonce);
}

export async function sendMessages(site, seconds) {
  const began = performance.now();
  for (const step of range(RATE * seconds)) {
    const early = (step * 1000) / RATE - (performance.now() - began);
    if (early > 0) await sleep(early);
    const i = site.sent++;
    const room = `room${(i + Math.floor(i / USERS)) % ROOMS}`;
    const nonce = `message-${String(i).padStart(8, '0')}`;
    const text = `this is line ${i} of a quiet chat room`;
    site.sentAt.set(nonce, performance.now());
    site.chatters[i % USERS].send(JSON.stringify({ type: 'send', room, text, nonce }));
  }
  await until('all answers', () => site.sentAt.size === 0, 60_000, 5);
  if (site.refusal) throw new Error(`a message was refused: ${site.refusal}`);
}

/** Adds the time that `work` takes, and the CPU time of the site's nodes, to `total`. */
async function addUsage(total, site, work) {
  const used = () => sum(site.cluster.nodes, (node) => cpuMs(node.process.pid));
  const [before, began] = [used(), performance.now()];
  await work();
  total.cpuMs += used() - before;
  total.ms += performance.now() - began;
}

/** The programs take turns of a second, so that all of them meet the same machine. */
async function measure(sites, seconds) {
  for (const site of sites) {
    await sendMessages(site, 1);
    Object.assign(site, { idle: { cpuMs: 0, ms: 0 }, busy: { cpuMs: 0, ms: 0 }, latencies: [] });
  }
  await Promise.all(sites.map((site) => addUsage(site.idle, site, () => sleep(seconds * 300))));
  for (let turn = 0; turn < seconds; turn++) {
    for (const site of sites) await addUsage(site.busy, site, () => sendMessages(site, 1));
  }
  return sites.map(({ idle, busy, latencies }) => ({
    cpu: (1000 * (busy.cpuMs - (idle.cpuMs * busy.ms) / idle.ms)) / latencies.length,
    p50: 1000 * percentile(latencies, 50),
    p99: 1000 * percentile(latencies, 99),
  }));
}

/** Prints scale.message_cpu, _p50 and _p99. With the path of an `other` program: also its figures,
 * and this program's share of them. */
export async function lowRate({ seconds = 15, other } = {}) {
  const sites = [];
  try {
    sites.push(await startSite());
    if (other) sites.push(await startSite(other));
    const [own, others] = await measure(sites, seconds);
    for (const [name, value] of Object.entries(own)) {
      print(`scale.message_${name}`, value, 'us');
      if (!others) continue;
      print(`scale.message_${name}.other`, others[name], 'us');
      print(`scale.message_${name}.ratio`, value / others[name], 'x', 2);
    }
  } finally {
    for (const site of sites) await site.cluster.stop();
  }
}
