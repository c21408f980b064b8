// Reads a broadcast's recording with ffmpeg. Times are in ms, as a player would present them.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { words } from '../../bench/lib/run.mjs';
import { ffmpegInput } from '../../tests/e2e/lib/names.mjs';
import { SAMPLE_RATE } from './tones.mjs';

/** The picture is reduced to a square of so many cells. Each tile of the grid has 4 × 4. */
const CELLS = 8;
/** For each seat, a cell near the middle of its tile. */
const CELL_OF_SEAT = [1 * CELLS + 1, 1 * CELLS + 5, 5 * CELLS + 1, 5 * CELLS + 5];
const BRIGHT = 160;

function ffmpeg(url: string, output: string) {
  const args = [...words('-nostats -copyts'), ...ffmpegInput(url), ...words(output), '-'];
  return promisify(execFile)('ffmpeg', args, { encoding: 'buffer', maxBuffer: 2 ** 31 });
}

/** The filters showinfo and ashowinfo print them. pts_time would have only six digits. */
function timesIn(log: Buffer): number[] {
  return [...String(log).matchAll(/ n: *\d+ pts: *(-?\d+)/g)].map(([, ms]) => Number(ms));
}

/** Gaps in the timestamps become silence, so each sample is at its place. */
export async function audioOf(url: string): Promise<{ startMs: number; samples: Float32Array }> {
  const filters = `aresample=${SAMPLE_RATE}:async=1:min_hard_comp=0.005`;
  const { stdout } = await ffmpeg(url, `-vn -af ${filters} -ac 1 -rematrix_maxval 1 -f f32le`);
  const { stderr } = await ffmpeg(url, '-vn -af asettb=1/1000,ashowinfo -frames:a 1 -f null');
  return { startMs: timesIn(stderr)[0], samples: new Float32Array(new Uint8Array(stdout).buffer) };
}

/** For each seat of a full grid, the times of the frames with which its flashes begin. */
export async function flashesOf(url: string): Promise<number[][]> {
  const filters = `scale=${CELLS}:${CELLS}:flags=area,format=gray,settb=1/1000,showinfo`;
  const { stdout, stderr } = await ffmpeg(url, `-an -vf ${filters} -vsync passthrough -f rawvideo`);
  const times = timesIn(stderr);
  return CELL_OF_SEAT.map((cell) => {
    const isBright = (frame: number) => stdout[frame * CELLS * CELLS + cell] > BRIGHT;
    return times.filter((_, frame) => frame > 0 && isBright(frame) && !isBright(frame - 1));
  });
}
