// Costs of the requests with which an open page refreshes its channel.
import { Agent, get } from 'node:http';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { evenChannels } from '../scale/site.mjs';
import { growth, homesOf, meter, othersOf, PARTITIONS, printCost } from './meter.mjs';

const REQUESTS_PER_S = 1000;
const TICK_MS = 2;

function status(url, agent) {
  return new Promise((resolve, reject) => {
    const onAnswer = (answer) => answer.resume().on('end', () => resolve(answer.statusCode));
    get(url, { agent }, onAnswer).on('error', reject);
  });
}

/** What one request adds, when `nodes` get them in turn. */
async function costAt(cluster, idle, nodes, path) {
  const agent = new Agent({ keepAlive: true });
  const began = performance.now();
  const answers = [];
  let isOver = false;
  const send = async () => {
    for (; !isOver; await sleep(TICK_MS)) {
      const due = ((performance.now() - began) * REQUESTS_PER_S) / 1000;
      while (answers.length < due) {
        answers.push(status(nodes[answers.length % nodes.length].http + path, agent));
      }
    }
  };
  const sending = send();
  const busy = await meter(cluster);
  isOver = true;
  await sending;
  const refusal = (await Promise.all(answers)).find((code) => code !== 200);
  agent.destroy();
  if (refusal !== undefined) throw new Error(`${path} got ${refusal}`);
  return growth(idle, busy, REQUESTS_PER_S);
}

export async function measurePages(cluster, idle) {
  const [{ name }] = await evenChannels(cluster, PARTITIONS, 'page');
  const [own, shared] = [`/api/channels/${name}`, `/api/channels/${name}?shared=1`];
  const atHome = await costAt(cluster, idle, homesOf(cluster), own);
  printCost('page_request', atHome.all, 'us');
  const forwarded = await costAt(cluster, idle, othersOf(cluster), own);
  printCost('page_forwarded', forwarded.all - atHome.all, 'us');
  const cached = await costAt(cluster, idle, othersOf(cluster), shared);
  printCost('page_cached', cached.others, 'us');
}
