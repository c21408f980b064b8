// Both players watch one stream at the same time, each behind its own copy of a line.
import { cpus } from 'node:os';
import { parseArgs } from 'node:util';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { print, sum, withCluster } from '../lib/run.mjs';
import { figuresOf, mean, traceOf } from './figures.mjs';
import { LINE_NAMES, makeLine } from './lines.mjs';
import { exposePort, Router } from './router.mjs';
import { LADDER, Stream } from './stream.mjs';
import { PLAYERS, startBrowser, watch } from './viewer.mjs';

// Pages that load at once fill the CPU, and their players would take that for a slow line.
const START_GAP_MS = 2000;
const OPTIONS = {
  quick: { type: 'boolean' },
  always: { type: 'boolean' },
  trace: { type: 'boolean' },
  player: { type: 'string' },
  seed: { type: 'string', default: '1' },
  viewers: { type: 'string', default: '6' },
  congestion: { type: 'string', default: 'cubic' },
};

function choose(what, names, all) {
  const unknown = names.find((name) => !all.includes(name));
  if (unknown !== undefined) throw new Error(`no ${what} '${unknown}'; use ${all.join(', ')}`);
  return all.filter((name) => names.length === 0 || names.includes(name));
}

function readArguments() {
  try {
    const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true });
    const players = choose('player', values.player ? [values.player] : [], Object.keys(PLAYERS));
    const names = choose('line', positionals, LINE_NAMES);
    const lines = names.map((name) => makeLine(name, values.seed, values.quick));
    const atOnce = Number(values.viewers);
    if (!(atOnce > 0 && atOnce % players.length === 0)) {
      throw new Error(`--viewers must be a positive multiple of ${players.length}`);
    }
    return { ...values, players, lines, atOnce };
  } catch (error) {
    console.error(`bench lines: ${error.message}`);
    process.exit(2);
  }
}

function machineTimes() {
  const all = cpus().map((cpu) => cpu.times);
  return { idle: sum(all, (t) => t.idle), total: sum(all.flatMap(Object.values), Number) };
}

function printViewer({ line, player, figures }) {
  const name = `lines.${line.name}.${player}`;
  print(`${name}.start`, figures.start, 's', 1);
  print(`${name}.stall`, figures.stall, 's', 1);
  print(`${name}.rate`, figures.kbit, 'kbit/s');
  print(`${name}.sound_only`, 100 * figures.soundShare, '%');
  print(`${name}.delay`, figures.delay, 's', 1);
  print(`${name}.pitch`, figures.cents, 'cents', 1);
  if (line.calmAt) print(`${name}.recover`, figures.recover, 's', 1);
}

function printSummary(viewers, players) {
  if (!players.includes('weir')) return;
  const of = (player) => viewers.filter((viewer) => viewer.player === player);
  const values = (player, name) => of(player).map(({ figures }) => figures[name]);
  const ratio = (name) => mean(values('weir', name)) / mean(values('hlsjs', name));
  if (players.includes('hlsjs')) {
    print('lines.stall_vs_hlsjs', ratio('stall'), 'x', 2);
    print('lines.rate_vs_hlsjs', ratio('kbit'), 'x', 2);
  }
  const fall = of('weir').find(({ line }) => line.name === 'fall');
  if (fall) {
    print('lines.fall_stall_s', fall.figures.firstMinuteStall, 's', 1);
    print('lines.recover_s', fall.figures.recover, 's', 1);
  }
  print('lines.pitch_cents', Math.max(...values('weir', 'cents')), 'cents', 1);
  print('lines.sound_only', 100 * mean(values('weir', 'soundShare')), '%', 1);
}

async function connectViewers(port, { lines, players, congestion }) {
  const viewers = [];
  exposePort(port);
  for (const line of lines) {
    for (const player of players) {
      const router = await Router.start(viewers.length + 1, line, congestion);
      viewers.push({ line, player, router, origin: `https://${router.host}:${port}` });
    }
  }
  return viewers;
}

async function measure(cluster, options) {
  const viewers = await connectViewers(cluster.nodes[0].ports.https, options);
  const stream = await Stream.start(cluster);
  const browser = await startBrowser();
  const before = machineTimes();
  const play = async (viewer, place) => {
    const { line, player } = viewer;
    await sleep(place * START_GAP_MS);
    viewer.notes = await watch(browser, stream, viewer);
    if (!options.trace) return;
    for (const row of traceOf(line, viewer.notes)) console.log(`# ${line.name}.${player} ${row}`);
  };
  for (let first = 0; first < viewers.length; first += options.atOnce) {
    await Promise.all(viewers.slice(first, first + options.atOnce).map(play));
  }
  const after = machineTimes();
  const rates = stream.rates();
  for (const [name, kbit] of Object.entries(rates)) print(`lines.ladder.${name}`, kbit, 'kbit/s');
  print('lines.ladder.incomplete', stream.incompleteSeconds(), 's');
  print('lines.cpu_idle', (100 * (after.idle - before.idle)) / (after.total - before.total), '%');
  for (const viewer of viewers) {
    viewer.figures = figuresOf(viewer.line, viewer.notes, rates);
    printViewer(viewer);
  }
  printSummary(viewers, options.players);
}

const options = readArguments();
const encode = `media.encode = ${options.always ? 'always' : 'on_demand'}`;
const config = `media.ladder = ${LADDER}\n${encode}\nlog.segment_mib = 64`;
await withCluster(config, (cluster) => measure(cluster, options), 1, { https: true });
