// Measures a video's bitrate and SSIM, and encodes what Weir is compared with.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { sum, words } from '../../bench/lib/run.mjs';

export const FPS = 25;
export const SECONDS = 8;
export const FRAMES = FPS * SECONDS;
export const X264 = `-c:v libx264 -threads 1 -preset veryfast -pix_fmt yuv420p -sc_threshold 0
  -g ${2 * FPS}`;
const PEER_KBPS_AT_360P = [1600, 800, 400, 200, 100, 50, 25];

export type Kind = 'live' | 'upload';

export interface Source {
  path: string;
  lines: number;
  /** For temporary files. */
  dir: string;
}

export interface Point {
  kbps: number;
  db: number;
}

const run = promisify(execFile);
export const ffmpeg = (...args: string[]) =>
  run('ffmpeg', ['-nostdin', '-nostats', '-hide_banner', '-y', ...args]);
export const sizeOf = (lines: number) => `${2 * Math.round((lines * 8) / 9)}x${lines}`;
/** As rendition_bps in media/package/rendition.c. */
export const nominalBps = (lines: number) => 3 * lines * (lines + Math.min(lines, 360)) + 1000;

/** Scales the video back up, and compares its luma with the source's. */
export async function measure(path: string, source: Source): Promise<Point> {
  const packets = await run('ffprobe', [...words('-show_entries packet=size -of csv=p=0'), path]);
  const sizes = packets.stdout.match(/\d+/g) ?? [];
  if (sizes.length !== FRAMES) {
    throw new Error(`${sizes.length} frames instead of ${FRAMES}; on a busy machine, use --speed`);
  }
  const byIndex = 'settb=1,setpts=N';
  const graph = `[0]scale=${sizeOf(source.lines)},${byIndex}[a];[1]${byIndex}[b];[a][b]ssim`;
  const { stderr } = await ffmpeg(
    '-i',
    path,
    '-i',
    source.path,
    '-lavfi',
    graph,
    '-f',
    'null',
    '-',
  );
  const db = Number(/SSIM Y:\S+ \((\S+)\)/.exec(stderr)?.[1].replace('inf', 'Infinity'));
  return { kbps: (sum(sizes, Number) * 8) / SECONDS / 1000, db };
}

async function encode(source: Source, options: string): Promise<Point> {
  const path = join(source.dir, 'peer.mp4');
  await ffmpeg('-i', source.path, ...words(options), path);
  return measure(path, source);
}

export function peerOptions(kind: Kind, lines: number, bps: number): string {
  return `${X264} ${kind === 'live' ? '-tune zerolatency' : ''} -s ${sizeOf(lines)} -b:v ${bps}`;
}

/** Halves the rate until the SSIM is at most `db`, and interpolates. */
export async function peerKbps(source: Source, kind: Kind, lines: number, db: number) {
  let better: Point | undefined;
  for (const kbps of PEER_KBPS_AT_360P) {
    const point = await encode(source, peerOptions(kind, lines, 1000 * kbps * (lines / 360) ** 2));
    if (point.db <= db) {
      if (better === undefined) return point.kbps;
      return point.kbps * (better.kbps / point.kbps) ** ((db - point.db) / (better.db - point.db));
    }
    better = point;
  }
  return better?.kbps ?? NaN;
}

/** With the settings that Weir 0.4 has for both kinds. */
export function encodeAsRelease(source: Source, lines: number): Promise<Point> {
  const bps = nominalBps(lines);
  const options = `-vf scale=${sizeOf(lines)}:flags=bilinear ${X264} -preset superfast -bf 0
    -b:v ${bps} -maxrate ${Math.round(1.2 * bps)} -bufsize ${bps}
    -x264-params rc-lookahead=0:sync-lookahead=0:mbtree=0:force-cfr=0`;
  return encode(source, options);
}
