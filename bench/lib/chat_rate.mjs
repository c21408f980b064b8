// The sustained rate of chat messages on three nodes, with the clients on the same machine.
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { crowd, printReaders, writers } from './crowd.mjs';
import { cpuSeconds, percentile, print, range, residentMb, sum, withCluster } from './run.mjs';

const NAME = 'scale.chat_rate';
const CONFIG = 'chat.rate_ms = 0\nlog.segment_mib = 64';
const OFFERED = Number(process.env.BENCH_CHAT_RATE ?? 17_100);
const ROOMS = 200;
const WRITERS_PER_NODE = 500;
const RULES_MS = 4000; // a new cluster then has the newest fold rules
const DRAIN_MS = 30_000;
const GROWTH_MAX_S = 0.1; // of the median backlog, in seconds of the offered messages
const REFUSED_MAX = 0.001; // gateways refuse messages instead of queueing them without a limit

async function connect(cluster) {
  const hasRules = sleep(RULES_MS);
  for (const i of range(ROOMS)) await cluster.channel(`r${i}`);
  await hasRules;
  const each = Math.ceil(ROOMS / cluster.nodes.length);
  const read = (node, i) => crowd(each, ROOMS, node, { firstRoom: i * each });
  const write = (node) => writers(cluster, node, WRITERS_PER_NODE, ROOMS);
  return {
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
async function sample(cluster, senders, rate) {
  const reports = await Promise.all(senders.map((s) => s.ask(Math.ceil(rate / senders.length))));
  const ms = performance.now();
  const [sent, acked, refused] = ['sent', 'acked', 'errors'].map((k) => sum(reports, (r) => r[k]));
  const folded = Math.min(...(await Promise.all(cluster.nodes.map(acceptedBy))));
  return { ms, sent, acked, refused, folded };
}

function backlogOf(now, first) {
  return now.sent - now.refused - Math.min(now.acked, now.folded - first.folded);
}

async function drain(cluster, senders, first) {
  const deadline = performance.now() + DRAIN_MS;
  let now = await sample(cluster, senders, 0);
  while (backlogOf(now, first) > 0 && now.ms < deadline) {
    await sleep(200);
    now = await sample(cluster, senders, 0);
  }
  return now;
}

/** Why the run does not count; undefined if it does. */
function faultOf({ growth, last, first }) {
  if (growth > GROWTH_MAX_S * OFFERED) return `the backlog grew by ${growth} messages`;
  if (backlogOf(last, first) > 0) {
    return `${backlogOf(last, first)} messages were not acknowledged, or not folded by all nodes`;
  }
  if (last.refused > REFUSED_MAX * last.sent) {
    return `${last.refused} of ${last.sent} messages were refused`;
  }
  return undefined;
}

async function measure(cluster, seconds) {
  const { senders, readers } = await connect(cluster);
  const nodes = cluster.nodes.map((node) => node.process);
  const cpuOf = (all) => sum(all, (p) => cpuSeconds(p.pid));
  const cpu = () => ({ nodes: cpuOf(nodes), clients: cpuOf([...senders, ...readers]) });
  const first = await sample(cluster, senders, 0);
  const cpuBefore = cpu();
  const samples = [await sample(cluster, senders, OFFERED)];
  while (samples.at(-1).ms - samples[0].ms < seconds * 1000) {
    await sleep(1000);
    samples.push(await sample(cluster, senders, OFFERED));
  }
  const end = samples.at(-1);
  for (const [who, used] of Object.entries(cpu())) {
    print(`${NAME}.${who}_cpu`, ((used - cpuBefore[who]) * 1e6) / end.acked, 'us/message', 1);
  }
  print(`${NAME}.node_memory`, Math.max(...nodes.map((p) => residentMb(p.pid))), 'MB');
  const last = await drain(cluster, senders, first);
  const backlogs = samples.slice(1).map((now) => backlogOf(now, first));
  const quarter = Math.ceil(backlogs.length / 4);
  const early = percentile(backlogs.slice(0, quarter), 50);
  const late = percentile(backlogs.slice(-quarter), 50);
  const rate = (end.acked * 1000) / (end.ms - samples[0].ms);
  print(`${NAME}.offered`, OFFERED, 'messages/s');
  print(`${NAME}.acknowledged`, rate, 'messages/s');
  print(`${NAME}.refused`, last.refused, 'messages');
  print(`${NAME}.backlog_first_quarter`, early, 'messages');
  print(`${NAME}.backlog_last_quarter`, late, 'messages');
  print(`${NAME}.backlog_highest`, Math.max(...backlogs), 'messages');
  await printReaders(`${NAME}.readers`, readers);
  const fault = faultOf({ growth: late - early, last, first });
  if (fault !== undefined) console.error(`${NAME}: the run does not count: ${fault}`);
  return fault === undefined ? rate : 0;
}

/** Prints and returns the acknowledged messages a second; 0 if the nodes did not keep up. */
export async function chatRate({ quick = false, seconds = quick ? 20 : 600 } = {}) {
  let rate = 0;
  await withCluster(CONFIG, async (cluster) => {
    rate = await measure(cluster, seconds);
  });
  print(NAME, rate, 'messages/s');
  return rate;
}
