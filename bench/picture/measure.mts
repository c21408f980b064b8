// The command line and the figures of ./dev bench picture. README.md has the method.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readArguments, refuse } from '../../bench/lib/command.mjs';
import { print, sum, withCluster } from '../../bench/lib/run.mjs';
import { top } from '../../tests/e2e/lib/cluster.mjs';
import { type Clip, clipOf, debianClips, FAST_MOTION, makeSource } from './clips.mjs';
import { encodeAsRelease, ffmpeg, type Kind, measure, peerKbps, type Source } from './ffmpeg.mjs';
import { Site, type StartedCluster } from './site.mjs';

const USAGE = './dev bench picture [--quick] [--speed X] [--frames] [CLIP...]';
const OPTIONS = {
  quick: { type: 'boolean' },
  speed: { type: 'string' },
  frames: { type: 'boolean' },
};
const SPEED = 0.5; // so that two slow cores keep the better preset
const KINDS: Kind[] = ['live', 'upload'];
const CONFIG = 'media.encode = always\nmedia.encoder = libx264';

interface Arguments {
  values: { quick?: boolean; speed?: string; frames?: boolean };
  positionals: string[];
}

interface Series {
  prefix: string;
  clips: Clip[];
  sourceLines: number;
  lines: number;
  hasCpu?: boolean;
}

interface Result {
  kind: Kind;
  ratio: number;
  gainDb: number;
}

const { values, positionals } = readArguments(OPTIONS, USAGE) as Arguments;
const speed = Number(values.speed ?? SPEED);
if (!(speed >= 0.2 && speed <= 1)) refuse('--speed must be from 0.2 to 1', USAGE);
const missing = positionals.find((path) => !existsSync(path));
if (missing !== undefined) refuse(`there is no file '${missing}'`, USAGE);

const geometricMean = (all: number[]) => Math.exp(sum(all, Math.log) / all.length);

async function measureBytes(site: Site, source: Source, lines: number, prefix: string) {
  const release = await encodeAsRelease(source, lines);
  const results: Result[] = [];
  for (const kind of KINDS) {
    const name = `${prefix}.${kind}`;
    const path = await site[kind](source, lines);
    const { kbps, db } = await measure(path, source);
    const ratio = kbps / (await peerKbps(source, kind, lines, db));
    const gainDb = db - release.db;
    print(`${name}_rate`, kbps, 'kbit/s');
    print(`${name}_ssim`, db, 'dB', 2);
    print(`${name}_ssim_gain`, gainDb, 'dB', 2);
    print(`${name}_ratio`, ratio, 'x', 2);
    results.push({ kind, ratio, gainDb });
    if (values.frames) {
      await ffmpeg(
        '-i',
        path,
        '-ss',
        '3',
        '-frames:v',
        '1',
        join(top, `build/picture/${name}.png`),
      );
    }
  }
  return results;
}

async function measureCpu(site: Site, source: Source, prefix: string): Promise<number> {
  const { weir, peer } = await site.ladderCores(source);
  print(`${prefix}.cpu`, weir, 'cores', 2);
  print(`${prefix}.cpu_ffmpeg`, peer, 'cores', 2);
  return weir / peer;
}

async function measureSeries(site: Site, series: Series, dir: string): Promise<void> {
  const { prefix } = series;
  const results: Result[] = [];
  const cpuRatios: number[] = [];
  for (const clip of series.clips) {
    const source = await makeSource(clip, series.sourceLines, dir);
    results.push(...(await measureBytes(site, source, series.lines, `${prefix}.${clip.name}`)));
    if (series.hasCpu) cpuRatios.push(await measureCpu(site, source, `${prefix}.${clip.name}`));
  }
  for (const kind of KINDS) {
    const ratios = results.filter((one) => one.kind === kind).map((one) => one.ratio);
    print(`${prefix}.${kind}_bytes_ratio`, geometricMean(ratios), 'x', 2);
  }
  if (series.hasCpu) print(`${prefix}.cpu_ratio`, geometricMean(cpuRatios), 'x', 2);
  print(`${prefix}.worst_ratio`, Math.max(...results.map((one) => one.ratio)), 'x', 2);
  print(`${prefix}.worst_ssim_gain`, Math.min(...results.map((one) => one.gainDb)), 'dB', 2);
}

const clips = positionals.length > 0 ? positionals.map(clipOf) : debianClips();
const all: Series[] = [{ prefix: 'picture', clips, sourceLines: 720, lines: 360, hasCpu: true }];
if (!values.quick) {
  all.push({ prefix: 'picture.generated', clips: [FAST_MOTION], sourceLines: 720, lines: 360 });
  all.push({ prefix: 'picture.720p', clips, sourceLines: 1080, lines: 720 });
}

async function measureAll(cluster: StartedCluster): Promise<void> {
  const site = new Site(cluster, speed);
  for (const series of all) await measureSeries(site, series, cluster.dir);
}

await withCluster(CONFIG, measureAll, 1);
