// The clips, and the sources that are made of them.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { basename, join, parse } from 'node:path';
import { words } from '../../bench/lib/run.mjs';
import { top } from '../../tests/e2e/lib/cluster.mjs';
import { ffmpeg, FPS, FRAMES, sizeOf, type Source, X264 } from './ffmpeg.mjs';

export interface Clip {
  name: string;
  input: string[];
}

const DOWNLOADS = join(top, 'build/picture/clips');
const PACKAGES = {
  'forensics-samples-files': ['usr/share/forensics-samples/original-files/movie2/movie-hello.mp4'],
  'opencv-doc': [
    'usr/share/doc/opencv-doc/examples/data/Megamind.avi',
    'usr/share/doc/opencv-doc/examples/data/vtest.avi',
  ],
  'python3-imageio': ['usr/lib/python3/dist-packages/imageio/resources/images/cockatoo.mp4'],
};

// A detailed scene that turns and moves by a screen a second, as in a game.
const SCENE = [
  'mandelbrot=size=960x540:start_scale=0.01:maxiter=400',
  'trim=end_frame=1',
  'format=yuv420p',
  `loop=${FRAMES}:1`,
  'scroll=h=0.03:v=0.011',
  'rotate=0.3*sin(n/8):ow=640:oh=360',
];
export const FAST_MOTION: Clip = {
  name: 'fast_motion',
  input: ['-f', 'lavfi', '-i', SCENE.join()],
};

export function clipOf(path: string): Clip {
  const name = parse(path).name.toLowerCase().replace(/\W+/g, '_');
  return { name, input: ['-stream_loop', '-1', '-i', path] };
}

const downloaded = (path: string) => join(DOWNLOADS, basename(path));

function download(name: string, paths: string[]): void {
  mkdirSync(DOWNLOADS, { recursive: true });
  const cwd = mkdtempSync(join(DOWNLOADS, name));
  try {
    execFileSync('apt-get', ['download', '-qq', name], { cwd, stdio: 'pipe' });
    execFileSync('dpkg-deb', ['--extract', readdirSync(cwd)[0], '.'], { cwd });
    for (const path of paths) renameSync(join(cwd, path), downloaded(path));
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

export function debianClips(): Clip[] {
  for (const [name, paths] of Object.entries(PACKAGES)) {
    if (!paths.map(downloaded).every(existsSync)) download(name, paths);
  }
  return Object.values(PACKAGES).flat().map(downloaded).map(clipOf);
}

export async function makeSource(clip: Clip, lines: number, dir: string): Promise<Source> {
  const path = join(dir, 'source.mp4');
  const options = `-an -vf scale=${sizeOf(lines)}:flags=lanczos,setsar=1,setpts=N/${FPS}/TB
    -r ${FPS} -frames:v ${FRAMES} ${X264} -bf 0 -crf 17`;
  await ffmpeg(...clip.input, ...words(options), path);
  return { path, lines, dir };
}
