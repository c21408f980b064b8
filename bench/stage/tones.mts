// Finds tones in audio. Times are in ms from its start.
export const SAMPLE_RATE = 48_000;
export const SAMPLES_PER_MS = SAMPLE_RATE / 1000;
/** One for each seat, beginning with the host. None is a harmonic of another, and all have whole
 * periods in a window, so they don't disturb each other. */
export const PITCHES_HZ = [500, 900, 1300, 1700];
/** Of full scale. Four tones together don't clip. */
export const AMPLITUDE = 0.2;
export const FLASH_PERIOD_MS = 2000;

const WINDOW_MS = 10;
const AUDIBLE_LEVEL = AMPLITUDE / 4;

export interface Span {
  fromMs: number;
  toMs: number;
}

/** The tone's amplitude in the window around each millisecond. */
export function levelsOf(samples: Float32Array, hz: number): Float32Array {
  const lengthMs = Math.floor(samples.length / SAMPLES_PER_MS);
  const step = (2 * Math.PI * hz) / SAMPLE_RATE;
  const real = new Float64Array(lengthMs + 1);
  const imaginary = new Float64Array(lengthMs + 1);
  for (let ms = 0; ms < lengthMs; ms++) {
    real[ms + 1] = real[ms];
    imaginary[ms + 1] = imaginary[ms];
    for (let i = ms * SAMPLES_PER_MS; i < (ms + 1) * SAMPLES_PER_MS; i++) {
      const angle = step * (i % SAMPLE_RATE);
      real[ms + 1] += samples[i] * Math.cos(angle);
      imaginary[ms + 1] += samples[i] * Math.sin(angle);
    }
  }
  return Float32Array.from({ length: lengthMs }, (_, ms) => {
    const from = Math.max(0, ms - WINDOW_MS / 2);
    const to = Math.min(lengthMs, ms + WINDOW_MS / 2);
    const sum = Math.hypot(real[to] - real[from], imaginary[to] - imaginary[from]);
    return (2 * sum) / (WINDOW_MS * SAMPLES_PER_MS);
  });
}

/** The times in which the tone is audible. Shorter pauses than `pauseMs` don't end one. */
export function spansOf(samples: Float32Array, hz: number, pauseMs = 1): Span[] {
  const spans: Span[] = [];
  for (const [ms, level] of levelsOf(samples, hz).entries()) {
    if (level < AUDIBLE_LEVEL) continue;
    const last = spans.at(-1);
    if (last && ms - last.toMs < pauseMs) last.toMs = ms + 1;
    else spans.push({ fromMs: ms, toMs: ms + 1 });
  }
  return spans.filter(({ fromMs, toMs }) => toMs - fromMs > WINDOW_MS);
}

export const lengthOf = (spans: Span[]) => spans.reduce((ms, s) => ms + s.toMs - s.fromMs, 0);
