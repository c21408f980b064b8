// The sustained rate of chat messages on three nodes, with the clients on the same machine.
import { sleep, weir } from '../../tests/e2e/lib/cluster.mjs';
import { crowd, printReaders, writers } from './crowd.mjs';
import { cpuSeconds, percentile, print, range, residentMb, sum, withCluster } from './run.mjs';

const NAME = 'scale.chat_rate';
const CONFIG = 'chat.rate_ms = 0\nlog.segment_mib = 64';
const OFFERED = Number(process.env.BENCH_CHAT_RATE ?? 17_100);
export const AUDIENCE = { rooms: 200, writersPerNode: 500 };
const RULES_MS = 4000; // a new cluster then has the newest fold rules
const DRAIN_MS = 30_000;
const GROWTH_MAX_S = 0.1; // of the median backlog, in seconds of the offered messages
const REFUSED_MAX = 0.001; // gateways refuse messages instead of queueing them without a limit

async function connect(cluster, { rooms, writersPerNode }) {
  const hasRules = sleep(RULES_MS);
  for (const i of range(rooms)) await cluster.channel(`r${i}`);
  await hasRules;
  const each = Math.ceil(rooms / cluster.nodes.length);
  const read = (node, i) => crowd(each, rooms, node, { firstRoom: i * each });
  const write = (node) => writers(cluster, node, writersPerNode, rooms);
  return {
    cluster,
    senders: await Promise.all(cluster.nodes.map(write)),
    readers: await Promise.all(cluster.nodes.map(read)),
  };
}

async function acceptedBy(node) {
  const metrics = await (await node.get('/metrics')).text();
  const ofChat = (name) =>
    Number(new RegExp(`^${name}\\{topic="chat"\\} (\\d+)`, 'm').exec(metrics)[1]);
  return ofChat('weir_views_records_total') - ofChat('weir_views_void_total');
}

/** Sets the offered rate. A message is in the backlog until it is refused, or is acknowledged and
 * has been folded by all nodes. */
async function sample({ cluster, senders }, rate, window = 0) {
  const share = (n) => Math.ceil(n / senders.length);
  const reports = await Promise.all(senders.map((s) => s.ask(share(rate), share(window))));
  const ms = performance.now();
  const [sent, acked, refused] = ['sent', 'acked', 'errors'].map((k) => sum(reports, (r) => r[k]));
  const folded = Math.min(...(await Promise.all(cluster.nodes.map(acceptedBy))));
  return { ms, sent, acked, refused, folded };
}

function backlogOf(now, first) {
  const since = (what) => now[what] - first[what];
  return since('sent') - since('refused') - Math.min(since('acked'), since('folded'));
}

async function drain(load, first) {
  const deadline = performance.now() + DRAIN_MS;
  let now = await sample(load, 0);
  while (backlogOf(now, first) > 0 && now.ms < deadline) {
    await sleep(200);
    now = await sample(load, 0);
  }
  return now;
}

/** Why the run does not count; undefined if it does. */
function faultOf({ growth, rate, last, first }) {
  if (growth > GROWTH_MAX_S * rate) return `the backlog grew by ${growth} messages`;
  if (backlogOf(last, first) > 0) {
    return `${backlogOf(last, first)} messages were not acknowledged, or not folded by all nodes`;
  }
  const [refused, sent] = ['refused', 'sent'].map((what) => last[what] - first[what]);
  if (refused > REFUSED_MAX * sent) return `${refused} of ${sent} messages were refused`;
  return undefined;
}

/** Offers `rate` messages a second, and then waits until the backlog is gone. With a `window`, the
 * writers leave at most so many messages unanswered. CPU times are microseconds per message. */
export async function offer(load, { rate, seconds, window = 0 }) {
  const nodes = load.cluster.nodes.map((node) => node.process);
  const cpuOf = (all) => sum(all, (p) => cpuSeconds(p.pid));
  const cpu = () => [cpuOf(nodes), cpuOf([...load.senders, ...load.readers])];
  const first = await sample(load, 0);
  const cpuBefore = cpu();
  const samples = [await sample(load, rate, window)];
  while (samples.at(-1).ms - samples[0].ms < seconds * 1000) {
    await sleep(1000);
    samples.push(await sample(load, rate, window));
  }
  const end = samples.at(-1);
  const memoryMb = Math.max(...nodes.map((p) => residentMb(p.pid)));
  const last = await drain(load, first);
  const messages = last.acked - first.acked;
  const [nodesCpu, clientsCpu] = cpu().map((used, i) => ((used - cpuBefore[i]) * 1e6) / messages);
  const backlogs = samples.slice(1).map((now) => backlogOf(now, first));
  const quarter = Math.ceil(backlogs.length / 4);
  const early = percentile(backlogs.slice(0, quarter), 50);
  const late = percentile(backlogs.slice(-quarter), 50);
  return {
    messages,
    nodesCpu,
    clientsCpu,
    memoryMb,
    acknowledged: ((end.acked - first.acked) * 1000) / (end.ms - samples[0].ms),
    refused: last.refused - first.refused,
    backlog: { first_quarter: early, last_quarter: late, highest: Math.max(...backlogs) },
    fault: faultOf({ growth: late - early, rate, last, first }),
  };
}

/** Runs `use(load)` on three nodes with connected writers and readers. */
export function withChatLoad(audience, program, use) {
  const prepare = (node) => Object.assign(node, { program });
  const run = async (cluster) => use(await connect(cluster, audience));
  return withCluster(CONFIG, run, 3, { prepare });
}

async function measure(load, seconds) {
  const run = await offer(load, { rate: OFFERED, seconds });
  print(`${NAME}.nodes_cpu`, run.nodesCpu, 'us/message', 1);
  print(`${NAME}.clients_cpu`, run.clientsCpu, 'us/message', 1);
  print(`${NAME}.node_memory`, run.memoryMb, 'MB');
  print(`${NAME}.offered`, OFFERED, 'messages/s');
  print(`${NAME}.acknowledged`, run.acknowledged, 'messages/s');
  print(`${NAME}.refused`, run.refused, 'messages');
  for (const [when, n] of Object.entries(run.backlog)) {
    print(`${NAME}.backlog_${when}`, n, 'messages');
  }
  await printReaders(`${NAME}.readers`, load.readers);
  if (run.fault === undefined) return run.acknowledged;
  console.error(`${NAME}: the run does not count: ${run.fault}`);
  return 0;
}

/** Prints and returns the acknowledged messages a second; 0 if the nodes did not keep up. */
export async function chatRate({ quick = false, seconds = quick ? 20 : 600 } = {}) {
  let rate = 0;
  await withChatLoad(AUDIENCE, weir, async (load) => {
    rate = await measure(load, seconds);
  });
  print(NAME, rate, 'messages/s');
  return rate;
}
