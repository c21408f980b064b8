// The lines of ./dev bench scale. One that fails does not stop the others.
import { parseArgs } from 'node:util';
import { chatRate } from '../lib/chat_rate.mjs';
import { print } from '../lib/run.mjs';
import { lowRate } from './low_rate.mjs';
import { measureSize } from './sizes.mjs';

const LARGEST = 64; // only its idle CPU time is measured

function usage(message) {
  console.error(`${message}\nusage: ./dev bench scale [--quick] [--costs FILE] [LINE...]`);
  process.exit(2);
}

function readArguments() {
  const options = { quick: { type: 'boolean' }, costs: { type: 'string' } };
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch (e) {
    return usage(e.message);
  }
}

const { values, positionals } = readArguments();
const effort = values.quick
  ? { idleSeconds: 3, loadSeconds: 6 }
  : { idleSeconds: 6, loadSeconds: 20 };
const measured = new Map();

function clusterOf(nodes) {
  const loadSeconds = nodes === LARGEST ? 0 : effort.loadSeconds;
  if (!measured.has(nodes)) measured.set(nodes, measureSize(nodes, { ...effort, loadSeconds }));
  return measured.get(nodes);
}

const LINES = {
  async message_cpu() {
    await lowRate({ seconds: values.quick ? 5 : 15, other: process.env.WEIR_OTHER });
  },
  async fold_share() {
    print('scale.fold_share', (await clusterOf(24)).foldShare, 'of the records', 3);
  },
  async cpu_ratio() {
    const [few, many] = [await clusterOf(6), await clusterOf(24)];
    print('scale.cpu_ratio', (many.busy - many.idle) / (few.busy - few.idle), 'x', 2);
  },
  async idle_ratio() {
    const [few, many] = [await clusterOf(6), await clusterOf(LARGEST)];
    print('scale.idle_ratio', many.idleFront / few.idleFront, 'x', 2);
  },
  async chat_rate() {
    if ((await chatRate({ quick: values.quick })) === 0) throw new Error('the nodes fell behind');
  },
};

const names = positionals.map((name) => name.replace(/^scale\./, ''));
const unknown = names.find((name) => !Object.hasOwn(LINES, name));
if (unknown !== undefined) usage(`no line '${unknown}'; there is: ${Object.keys(LINES).join(' ')}`);
let status = 0;
for (const name of names.length > 0 ? names : Object.keys(LINES)) {
  try {
    await LINES[name]();
  } catch (e) {
    console.error(`${name} has failed:`, e);
    status = 1;
  }
}
process.exit(status);
