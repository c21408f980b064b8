// Makes a short film: a slow pan over a drawn river landscape, with a title and the sound of water.
import { execFileSync } from 'node:child_process';

const FONT = '/usr/share/fonts/truetype/dejavu/DejaVuSans-Bold.ttf';
const [WIDTH, HEIGHT] = [960, 540];
const FPS = 25;
const RIDGES = 4;
/** Positions and lengths count in heights of the frame. */
const SHORE = 0.66;
const SUN_RADIUS = 0.07;

const colourOf = (hex) => [hex >> 16, (hex >> 8) & 255, hex & 255];

function mix(from, to, share) {
  const part = Math.min(Math.max(share, 0), 1);
  return from.map((value, i) => value + (to[i] - value) * part);
}

function ridgeAt(x, ridge, seed) {
  const wave = (frequency) => Math.sin((x + ridge * 1.7 + seed) * frequency) / frequency;
  return 0.4 + ridge * 0.07 + (wave(2.9) + wave(7.3) + wave(17) / 2) * (0.16 - ridge * 0.03);
}

function landAt(x, y, { colours: [sky, haze, land, light], sun }) {
  const distance = Math.hypot(x - sun.x, y - sun.y);
  let colour = mix(mix(sky, haze, y * 2), light, 0.6 * Math.exp(-distance * 6));
  colour = mix(colour, light, (SUN_RADIUS - distance) * HEIGHT);
  for (let ridge = 0; ridge < RIDGES; ridge++) {
    const depth = y - ridgeAt(x, ridge, sun.x * 9);
    if (depth > 0)
      colour = mix(colour, mix(haze, land, (ridge + 1.4) / RIDGES - depth), depth * HEIGHT);
  }
  return colour;
}

/** The water mirrors the land. */
function pixelAt(x, y, scene) {
  const depth = y - SHORE;
  if (depth < 0) return landAt(x, y, scene);
  const ripple = Math.sin(Math.sqrt(depth) * 260 + Math.sin(x * 9) * 2) * depth * 0.07;
  return mix(landAt(x + ripple, SHORE - depth * 1.6, scene), scene.colours[0], 0.3);
}

function paint(width, { colours, sun }) {
  const scene = { colours: colours.map(colourOf), sun };
  const pixels = Buffer.alloc(width * HEIGHT * 3);
  for (let y = 0; y < HEIGHT; y++) {
    for (let x = 0; x < width; x++)
      pixels.set(pixelAt(x / HEIGHT, y / HEIGHT, scene), (y * width + x) * 3);
  }
  return pixels;
}

/** `colours` are those of the sky, the haze, the land and the sun. The pan is a pixel a frame. */
export function makeFilm(file, { title, seconds, colours, sun }) {
  const width = WIDTH + seconds * FPS;
  const filters = [
    `loop=-1:1,crop=${WIDTH}:${HEIGHT}:n:0,format=yuv420p`,
    `drawtext=fontfile=${FONT}:text=${title}:fontsize=54:fontcolor=white:x=56:y=52`,
  ];
  const options = `-v error -y -f rawvideo -pix_fmt rgb24 -s ${width}x${HEIGHT} -r ${FPS} -i -
    -f lavfi -i anoisesrc=color=brown:amplitude=0.08 -t ${seconds} -c:a aac -aac_coder fast
    -c:v libx264 -preset veryfast -crf 20 -g ${FPS} -threads 1`;
  execFileSync('ffmpeg', [...options.split(/\s+/), '-vf', filters.join(','), file], {
    input: paint(width, { colours, sun }),
  });
}
