// Makes the film of marks.mjs.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ffmpeg } from '../../uploads/upload.mjs';
import { BARS, barsOf, FPS, hertzOf, readFrame, SAMPLE_RATE, SEGMENT_S, toneOf } from './marks.mjs';

export const AAC = '-c:a aac -aac_coder fast -b:a 48k';
export const OPUS = '-c:a libopus -compression_level 0 -b:a 48k';
/** The ladder's only quality. Only a film of LARGE has more lines, and so gets it. */
export const LOW_LINES = 126;
export const LARGE = 216;

const LOUDNESS = 8000;
let made = 0;

function pictures(first, count) {
  const frames = SEGMENT_S * FPS;
  return Buffer.from(
    Array.from({ length: count * frames }, (_, i) => barsOf(first * frames + i)).flat(),
  );
}

function sound(first, count) {
  const length = SEGMENT_S * SAMPLE_RATE;
  const samples = new Int16Array(count * length);
  for (let segment = 0; segment < count; segment++) {
    const step = (2 * Math.PI * hertzOf(toneOf(first + segment))) / SAMPLE_RATE;
    for (let i = 0; i < length; i++) samples[segment * length + i] = LOUDNESS * Math.sin(step * i);
  }
  return samples;
}

/** Writes `count` segments from `first` on, with B-frames as OBS has. Returns the path. */
export async function makeFilm(dir, { first = 0, count, lines = 54, audio = AAC }) {
  const name = `film-${++made}`;
  const [width, half] = [(lines * 16) / 9, lines / 2];
  writeFileSync(join(dir, `${name}.gray`), pictures(first, count));
  writeFileSync(join(dir, `${name}.pcm`), sound(first, count));
  // The noise makes a lower quality worth listing. With 4:2:0 halves of an odd height, FFmpeg
  // 5.1's vstack writes beyond its frame.
  const filters = [
    `scale=${width}:${half}:flags=neighbor,format=yuv444p,split[bars][rest]`,
    `[rest]noise=alls=${lines === LARGE ? 40 : 0}:allf=t[noise]`,
    '[bars][noise]vstack,setsar=1,format=yuv420p',
  ];
  await ffmpeg(
    `-f rawvideo -pix_fmt gray -s ${BARS}x1 -r ${FPS} -i ${name}.gray
    -f s16le -ar ${SAMPLE_RATE} -i ${name}.pcm -filter_complex ${filters.join(';')}
    -c:v libx264 -preset superfast -crf 28 -bf 2 -g ${SEGMENT_S * FPS} -sc_threshold 0
    ${audio} -ac 2 ${name}.mp4`,
    dir,
  );
  return join(dir, `${name}.mp4`);
}

/** Decodes a playlist with FFmpeg. */
export async function lastFrameIn(url) {
  const rows = await ffmpeg(
    `-i ${url} -an -vf crop=iw:2:0:ih/4,scale=${BARS}:1:flags=neighbor -pix_fmt gray -f rawvideo -`,
  );
  return readFrame(BARS, 1, (x) => rows[rows.length - BARS + x]);
}
