// The lines of ./dev bench scale. One that fails does not stop the others.
import { chatRate } from '../lib/chat_rate.mjs';
import { readArguments, runParts } from '../lib/command.mjs';
import { print } from '../lib/run.mjs';
import { audienceRatio } from './audience.mjs';
import { measureFoldShare, measureFollowShare } from './folds.mjs';
import { hotRoom } from './hot_room.mjs';
import { measureLadder } from './ladder.mjs';
import { measureLibrary } from './library.mjs';
import { lowRate } from './low_rate.mjs';
import { planError } from './plan_error.mjs';
import { measureRelayed } from './relayed.mjs';
import { measureSearch, SEARCH_LINES } from './search.mjs';
import { measureSize, planOfLoad } from './sizes.mjs';

const LARGEST = 64; // only its idle CPU time is measured
const PARTITIONS_OF_LARGEST = 86; // each node is a home of four, as with 6 nodes
const USAGE = './dev bench scale [--quick] [--costs FILE] [--videos N] [LINE...]';
const OPTIONS = {
  quick: { type: 'boolean' },
  costs: { type: 'string' },
  videos: { type: 'string' },
};

const { values, positionals } = readArguments(OPTIONS, USAGE);
const effort = values.quick
  ? { idleSeconds: 3, loadSeconds: 6, checked: [3, 6, 24] }
  : { idleSeconds: 6, loadSeconds: 20, checked: [3, 12, 24] };
const wanted = positionals.map((name) => name.replace(/^scale\./, ''));
const measured = new Map();
let search, library;

/** The first of these lines prints all wanted ones. */
function searchLines() {
  search ??= measureSearch({
    quick: values.quick,
    lines: wanted.length > 0 ? wanted : SEARCH_LINES,
  });
  return search;
}

function libraryFigures() {
  const videos = Number(values.videos ?? (values.quick ? 50_000 : 1_000_000));
  library ??= measureLibrary({ videos, rounds: values.quick ? 15 : 101 });
  return library;
}

function clusterOf(nodes) {
  const own = nodes === LARGEST ? { loadSeconds: 0, partitions: PARTITIONS_OF_LARGEST } : {};
  if (!measured.has(nodes)) measured.set(nodes, measureSize(nodes, { ...effort, ...own }));
  return measured.get(nodes);
}

async function siteWithNodes(nodes) {
  const { busy, kbit } = await clusterOf(nodes);
  return { options: planOfLoad(nodes, kbit), cpu: { cluster: busy } };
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
    const sites = {
      ...Object.fromEntries(effort.checked.map((n) => [`nodes_${n}`, () => siteWithNodes(n)])),
      players: () => measureRelayed(effort.loadSeconds, { hasPages: false }),
      pages: () => measureRelayed(effort.loadSeconds, { hasPages: true }),
      ladder: () => measureLadder(effort.loadSeconds, { hasBudget: false }),
      small_audience: () => measureLadder(effort.loadSeconds, { hasBudget: true }),
    };
    print('scale.plan_error', await planError(sites, values.costs), '%', 1);
  },
  async audience_ratio() {
    print('scale.audience_ratio', await audienceRatio({ seconds: values.quick ? 15 : 60 }), 'x', 2);
  },
  async protected_audience_ratio() {
    const ratio = await audienceRatio({ seconds: values.quick ? 15 : 60, isProtected: true });
    print('scale.protected_audience_ratio', ratio, 'x', 2);
  },
  ...Object.fromEntries(SEARCH_LINES.map((name) => [name, searchLines])),
  async library_ms() {
    print('scale.library_ms', (await libraryFigures()).slowestMs, 'ms', 1);
  },
  async search_start_s() {
    print('scale.search_start_s', (await libraryFigures()).startS, 's', 2);
  },
  async hot_room() {
    await hotRoom(effort.loadSeconds);
  },
  async chat_rate() {
    if ((await chatRate({ quick: values.quick })) === 0) throw new Error('the nodes fell behind');
  },
};

await runParts({ all: Object.keys(LINES), wanted, usage: USAGE }, (name) => LINES[name]());
