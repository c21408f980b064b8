// The command line and the figures of ./dev bench budget. README.md has the method.
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { readArguments, refuse, runParts } from '../../bench/lib/command.mjs';
import { plannedSource, print, sum } from '../../bench/lib/run.mjs';
import { weir } from '../../tests/e2e/lib/cluster.mjs';
import { fullMachine, type Service, SMALL_AUDIENCES, smallAudience } from './audiences.mjs';
import { multitrackCores, ownLadderCores } from './ladders.mjs';
import { type Side, withSite } from './site.mjs';
import { formatOfMachine, FORMATS, type Source } from './source.mjs';

const USAGE = './dev bench budget [--quick] [--source FORMAT] [--streams N] [LINE...]';
const OPTIONS = {
  quick: { type: 'boolean' },
  source: { type: 'string' },
  streams: { type: 'string' },
};
const OVERLOAD = 2; // the full ladders of the watched streams would need that many machines
const QUICK = {
  ladderSeconds: 8,
  small: { settleSeconds: 24, seconds: 12 },
  full: { settleSeconds: 28, seconds: 12 },
};
const THOROUGH = {
  ladderSeconds: 40,
  small: { settleSeconds: 60, seconds: 120 },
  full: { settleSeconds: 60, seconds: 120 },
};

interface Arguments {
  values: { quick?: boolean; source?: string; streams?: string };
  positionals: string[];
}

const { values, positionals } = readArguments(OPTIONS, USAGE) as Arguments;
if (!/^[1-9]\d*$/.test(values.streams ?? '1')) refuse('--streams must be at least 1', USAGE);
const formatName = values.source ?? formatOfMachine();
if (!Object.hasOwn(FORMATS, formatName)) refuse('--source must be 1080p60 or 720p30', USAGE);
const effort = values.quick ? QUICK : THOROUGH;

const ON_DEMAND = 'media.encode = on_demand';
const RELEASE = { program: resolve(process.env.WEIR_OTHER ?? ''), config: ON_DEMAND };
const CURRENT = { program: weir, config: `${ON_DEMAND}\nmedia.encode_budget = auto` };
const ALWAYS = { program: weir, config: 'media.encode = always' };
const SIDES = [
  { prefix: 'budget.release', side: RELEASE },
  { prefix: 'budget', side: CURRENT },
];

const folder = mkdtempSync(join(tmpdir(), 'weir-budget-'));
process.on('exit', () => rmSync(folder, { recursive: true }));
const source = sourceOf(formatName, 'budget.source');
let ladderCores: number | undefined;

function sourceOf(name: string, line: string): Source {
  const format = FORMATS[name];
  print(line, format.mbit, `Mbit/s of ${name}`);
  return { ...format, film: plannedSource(join(folder, `${line}.mp4`), format.mbit, format) };
}

/** The streams run one after the other, so even a slow machine carries the plan's source. */
async function smallAudiences(side: Side, stream: Source) {
  const runs: Awaited<ReturnType<typeof smallAudience>>[] = [];
  for (const rank of SMALL_AUDIENCES.keys()) {
    runs.push(await withSite(side, (site) => smallAudience(site, stream, rank, effort.small)));
  }
  const total = (of: (run: (typeof runs)[number]) => number): number => sum(runs, of);
  const viewers = total(({ slow }) => slow.viewers);
  const served = total(({ slow }) => slow.viewers * slow.servedShare);
  const used = total(({ slow }) => slow.viewers * slow.servedShare * slow.usedShare);
  return {
    slow: { viewers, servedShare: served / viewers, usedShare: used / Math.max(1, served) },
    cores: total(({ cores }) => cores),
    settledCores: total(({ settledCores }) => settledCores),
  };
}

async function coresOfLadder(): Promise<number> {
  if (ladderCores === undefined) {
    ladderCores = await withSite(ALWAYS, (s) => ownLadderCores(s, source, effort.ladderSeconds));
    print('budget.own_ladder', ladderCores, 'cores', 3);
  }
  return ladderCores;
}

async function watchedStreams(): Promise<number> {
  if (values.streams !== undefined) return Number(values.streams);
  return Math.ceil((OVERLOAD * availableParallelism()) / (await coresOfLadder()));
}

function printService(prefix: string, { viewers, servedShare, usedShare }: Service): void {
  print(`${prefix}.used_share`, usedShare, 'of the connection', 2);
  print(`${prefix}.served_share`, servedShare, `of ${viewers} slow viewers`, 3);
}

const LINES: Record<string, () => Promise<void>> = {
  async multitrack_ratio() {
    const own = await coresOfLadder();
    const cores = await withSite(CURRENT, (site) =>
      multitrackCores(site, source, effort.ladderSeconds),
    );
    print('budget.multitrack', cores, 'cores', 4);
    print('budget.multitrack_ratio', cores / own, 'x', 3);
  },
  async cpu_ratio() {
    const stream = sourceOf(values.source ?? '1080p60', 'budget.small.source');
    const results = [];
    for (const { prefix, side } of SIDES) {
      const result = await smallAudiences(side, stream);
      print(`${prefix}.small.cpu`, result.cores, 'cores', 3);
      print(`${prefix}.small.settled_cpu`, result.settledCores, 'cores', 3);
      printService(`${prefix}.small`, result.slow);
      results.push(result);
    }
    const [release, current] = results;
    if (current.slow.servedShare < release.slow.servedShare) {
      throw new Error('this build has served fewer viewers, so its CPU time does not count');
    }
    print('budget.settled_cpu_ratio', current.settledCores / release.settledCores, 'x', 2);
    print('budget.cpu_ratio', current.cores / release.cores, 'x', 2);
  },
  async served_share() {
    const watched = await watchedStreams();
    print('budget.watched_streams', watched, `of ${2 * watched}`);
    for (const { prefix, side } of SIDES) {
      const result = await withSite(side, (site) =>
        fullMachine(site, source, watched, effort.full),
      );
      print(`${prefix}.full_cpu`, result.cores, 'cores', 2);
      print(`${prefix}.source_share`, result.fast.servedShare, 'of its fast viewers', 3);
      print(`${prefix}.top_share`, result.top.servedShare, 'of its slow viewers', 3);
      printService(prefix, result.slow);
    }
  },
};

const wanted = positionals.map((name) => name.replace(/^budget\./, ''));
await runParts({ all: Object.keys(LINES), wanted, usage: USAGE }, (name: string) => LINES[name]());
