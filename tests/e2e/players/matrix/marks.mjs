// How the film marks its frames and its segments. Pure, so that pages can import it too.
export const FPS = 15;
export const SEGMENT_S = 2;
export const SAMPLE_RATE = 48_000;
export const BARS = 24;

const NUMBER_BITS = 13;
const TONES = 8;
const LOWEST_HZ = 400;
const TONE_STEP = 1.25;
const WINDOW = 4096; // samples
const STEADY_WINDOWS = 3;
const AUDIBLE = 0.05;

export const segmentOf = (frame) => Math.floor(frame / (FPS * SEGMENT_S));
export const lastFrameOf = (segment) => (segment + 1) * FPS * SEGMENT_S - 1;

/** With a check that a black, a white or a damaged picture fails. */
const codeOf = (frame) => frame | ((1 + ((frame * 773) % 2039)) << NUMBER_BITS);

/** The brightness of each bar in the upper half of that frame. */
export function barsOf(frame) {
  return Array.from({ length: BARS }, (_, bar) => 255 * ((codeOf(frame) >> bar) & 1));
}

/** `lightAt(x, y)` is from 0 to 255. undefined: the picture is not from the film. */
export function readFrame(width, height, lightAt) {
  let code = 0;
  for (let bar = 0; bar < BARS; bar++) {
    const light = lightAt(Math.floor(((bar + 0.5) * width) / BARS), Math.floor(height / 4));
    if (light > 128) code |= 1 << bar;
  }
  const frame = code % (1 << NUMBER_BITS);
  return code === codeOf(frame) ? frame : undefined;
}

export const toneOf = (segment) => segment % TONES;
export const hertzOf = (tone) => LOWEST_HZ * TONE_STEP ** tone;

function toneIn(samples) {
  let [periods, isHigh] = [0, false];
  for (const sample of samples) {
    if (!isHigh && sample > AUDIBLE) periods++;
    if (Math.abs(sample) > AUDIBLE) isHigh = sample > 0;
  }
  const hertz = (periods * SAMPLE_RATE) / samples.length;
  const tone = Math.round(Math.log(hertz / LOWEST_HZ) / Math.log(TONE_STEP));
  return tone >= 0 && tone < TONES ? Math.abs(tone) : undefined;
}

/** Returns a function that takes mono samples from -1 to 1, and reports each steady tone. */
export function listener(onTone) {
  const samples = new Float32Array(WINDOW);
  let [filled, previous, repeats] = [0, undefined, 0];
  return (sample) => {
    samples[filled++] = sample;
    if (filled < WINDOW) return;
    const tone = toneIn(samples);
    repeats = tone === previous ? repeats + 1 : 1;
    [filled, previous] = [0, tone];
    if (tone !== undefined && repeats === STEADY_WINDOWS) onTone(tone);
  };
}
