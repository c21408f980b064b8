// The lines of ./dev bench scale. One that fails does not stop the others.
import { execFileSync } from 'node:child_process';
import { weir } from '../../tests/e2e/lib/cluster.mjs';
import { chatRate } from '../lib/chat_rate.mjs';
import { readArguments, runParts } from '../lib/command.mjs';
import { print } from '../lib/run.mjs';
import { audienceRatio } from './audience.mjs';
import { measureFoldShare, measureFollowShare } from './folds.mjs';
import { hotRoom } from './hot_room.mjs';
import { lowRate } from './low_rate.mjs';
import { measureSearch } from './search.mjs';
import { LOAD, measureSize } from './sizes.mjs';

const LARGEST = 64; // only its idle CPU time is measured
const PARTITIONS_OF_LARGEST = 86; // each node is a home of four, as with 6 nodes
const USAGE = './dev bench scale [--quick] [--costs FILE] [LINE...]';
const OPTIONS = { quick: { type: 'boolean' }, costs: { type: 'string' } };

const { values, positionals } = readArguments(OPTIONS, USAGE);
const effort = values.quick
  ? { idleSeconds: 3, loadSeconds: 6, checked: [3, 6, 24] }
  : { idleSeconds: 6, loadSeconds: 20, checked: [3, 12, 24] };
const measured = new Map();
let search;

function searchFigures() {
  search ??= measureSearch({ quick: values.quick });
  return search;
}

function clusterOf(nodes) {
  const own = nodes === LARGEST ? { loadSeconds: 0, partitions: PARTITIONS_OF_LARGEST } : {};
  if (!measured.has(nodes)) measured.set(nodes, measureSize(nodes, { ...effort, ...own }));
  return measured.get(nodes);
}

function plan(options) {
  const costs = values.costs === undefined ? [] : ['--costs', values.costs];
  const args = ['plan', '--json', ...options, ...costs];
  return JSON.parse(execFileSync(weir, args, { stdio: ['ignore', 'pipe', 'inherit'] }));
}

/** In ms/s. Of the run, it knows only the bit rate and the machine's speed. */
function predictCpu(nodes, kbit, speed) {
  const site = {
    speed,
    nodes,
    partitions: LOAD.streams,
    streams: LOAD.streams,
    viewers: LOAD.streams * LOAD.viewersEach,
    chat: 60 * LOAD.messagesPerS,
    'logged-in': (100 * LOAD.chattersEach) / LOAD.viewersEach,
    mbit: kbit / 1000,
    ladder: 0,
    pages: 0,
  };
  const options = Object.entries(site).map(([name, value]) => `--${name}=${value}`);
  return 1000 * plan([...options, '--even', '--plain']).busy_cores.total;
}

const LINES = {
  async message_cpu() {
    await lowRate({ seconds: values.quick ? 5 : 15, other: process.env.WEIR_OTHER });
  },
  async fold_share() {
    print('scale.fold_share', await measureFoldShare(effort.loadSeconds), 'of the records', 3);
  },
  async follow_share() {
    print('scale.follow_share', await measureFollowShare(effort.loadSeconds), 'of the records', 3);
  },
  async cpu_ratio() {
    const [few, many] = [await clusterOf(6), await clusterOf(24)];
    print('scale.cpu_ratio', (many.busy - many.idle) / (few.busy - few.idle), 'x', 2);
  },
  async idle_ratio() {
    const [few, many] = [await clusterOf(6), await clusterOf(LARGEST)];
    print('scale.idle_ratio', many.idleFront / few.idleFront, 'x', 2);
  },
  async plan_error() {
    const { speed } = plan(['--streams=1', '--viewers=0', '--measure']);
    print('scale.speed', speed, 'x', 2);
    const errors = [];
    for (const nodes of effort.checked) {
      const { busy, kbit } = await clusterOf(nodes);
      const predicted = predictCpu(nodes, kbit, speed);
      print(`scale.nodes_${nodes}.predicted`, predicted, 'ms/s');
      errors.push(Math.abs(predicted - busy) / busy);
    }
    print('scale.plan_error', 100 * Math.max(...errors), '%', 1);
  },
  async audience_ratio() {
    print('scale.audience_ratio', await audienceRatio({ seconds: values.quick ? 15 : 60 }), 'x', 2);
  },
  async search_ms() {
    print('scale.search_ms', (await searchFigures()).slowestMs, 'ms', 1);
  },
  async start_ratio() {
    print('scale.start_ratio', (await searchFigures()).startRatio, 'x', 2);
  },
  async hot_room() {
    await hotRoom(effort.loadSeconds);
  },
  async chat_rate() {
    if ((await chatRate({ quick: values.quick })) === 0) throw new Error('the nodes fell behind');
  },
};

const wanted = positionals.map((name) => name.replace(/^scale\./, ''));
await runParts({ all: Object.keys(LINES), wanted, usage: USAGE }, (name) => LINES[name]());
