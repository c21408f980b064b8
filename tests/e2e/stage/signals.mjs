// Each person on a test's stage sends a tone and a colour of their own. This finds them again.
import assert from 'node:assert/strict';
import { decode, storesMore } from '../studio/studio.mjs';

export const PEOPLE = {
  host: { hz: 300, colour: [255, 0, 0] },
  Ana: { hz: 1300, colour: [0, 255, 0] },
  Ben: { hz: 1700, colour: [0, 0, 255] },
};

const SAMPLE_RATE = 8000;
const WINDOWS_PER_S = 5;
const WINDOW_SAMPLES = SAMPLE_RATE / WINDOWS_PER_S;
const THUMBNAIL = { width: 32, height: 18 };
/** Of full scale. A tone is sent at 0.2, so this is 40 dB below it. */
const AUDIBLE = 0.002;
const PRESENT = 0.05;
const COLOUR_DISTANCE_MAX = 120;
const VISIBLE_PIXELS = 10;
/** While a scene lasts, the broadcaster sends the next of these tones. */
const MARKS_HZ = [400, 500, 600, 700, 800, 900];
const SCENE_MIN_S = 2;

/** Runs in the page. It replaces the camera, and with `hz` the microphone. */
export function fakeDevices({ hz, colour }) {
  if (!navigator.mediaDevices) return;
  const real = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
  window.tracks = [];
  localStorage.setItem('weir.studio.lines', '360');
  const camera = () => {
    const canvas = Object.assign(document.createElement('canvas'), { width: 320, height: 180 });
    const pen = canvas.getContext('2d');
    pen.fillStyle = `rgb(${colour})`;
    setInterval(() => pen.fillRect(0, 0, canvas.width, canvas.height), 100);
    return canvas.captureStream();
  };
  const microphone = () => {
    const context = new AudioContext();
    const output = context.createMediaStreamDestination();
    window.tone = new OscillatorNode(context, { frequency: hz });
    window.tone.connect(new GainNode(context, { gain: 0.2 })).connect(output);
    window.tone.start();
    return output.stream;
  };
  navigator.mediaDevices.getUserMedia = async (wanted) => {
    if (wanted.audio && !hz) return real(wanted);
    const stream = wanted.video ? camera() : microphone();
    window.tracks.push(...stream.getTracks());
    return stream;
  };
}

function amplitudeOf(samples, hz) {
  let [real, imaginary] = [0, 0];
  samples.forEach((sample, i) => {
    const windowed = sample * (1 - Math.cos((2 * Math.PI * i) / samples.length));
    real += windowed * Math.cos((2 * Math.PI * hz * i) / SAMPLE_RATE);
    imaginary += windowed * Math.sin((2 * Math.PI * hz * i) / SAMPLE_RATE);
  });
  return (2 * Math.hypot(real, imaginary)) / samples.length;
}

/** `pixels` has red, green and blue of each. */
export function pixelsOf(pixels, colour) {
  let count = 0;
  for (let at = 0; at < pixels.length; at += 3) {
    const distance = Math.hypot(...colour.map((value, i) => value - pixels[at + i]));
    if (distance < COLOUR_DISTANCE_MAX) count++;
  }
  return count;
}

/** The recording's audio and one frame, five times a second. */
async function windowsOf(url) {
  const { width, height } = THUMBNAIL;
  const frameBytes = width * height * 3;
  const audio = await decode(url, `-vn -af aresample=async=1 -ac 1 -ar ${SAMPLE_RATE} -f f32le`);
  const filters = `fps=${WINDOWS_PER_S},scale=${width}:${height}`;
  const video = await decode(url, `-an -vf ${filters} -pix_fmt rgb24 -f rawvideo`);
  const count = Math.min(audio.length / 4 / WINDOW_SAMPLES, video.length / frameBytes);
  return Array.from({ length: Math.floor(count) }, (_, index) => ({
    samples: Array.from({ length: WINDOW_SAMPLES }, (_, i) =>
      audio.readFloatLE(4 * (index * WINDOW_SAMPLES + i)),
    ),
    pixels: video.subarray(index * frameBytes, (index + 1) * frameBytes),
  }));
}

/** The parts of a broadcast in which nothing changes. The broadcaster's own tone marks each, so
 * they are found in the recording without a clock. */
export class Scenes {
  #scenes = [];

  /** `own` is the broadcaster's key in PEOPLE. */
  constructor(page, own, node, channel) {
    Object.assign(this, { page, own, node, channel });
  }

  #setTone(hz) {
    return this.page.evaluate((value) => (window.tone.frequency.value = value), hz);
  }

  /** The recording must have just these other people, and with `large` that one the largest. */
  async record(title, { heard, seen, large }) {
    const hz = MARKS_HZ[this.#scenes.length];
    this.#scenes.push({ title, hz, heard, seen, large });
    await this.#setTone(hz);
    // A node that catches up stores segments in a burst, so the page's own clock counts too.
    const startS = await this.page.evaluate(() => window.tone.context.currentTime);
    await storesMore(this.node, this.channel, 2);
    await this.page.waitForFunction(
      (endS) => window.tone.context.currentTime >= endS,
      startS + SCENE_MIN_S,
    );
    await this.#setTone(PEOPLE[this.own].hz);
  }

  /** Until a person is first expected, all that precedes a scene must lack them too. */
  async check(t, url) {
    const all = await windowsOf(url);
    const expected = new Set([this.own]);
    for (const scene of this.#scenes) {
      const marked = all.filter(({ samples }) => amplitudeOf(samples, scene.hz) > PRESENT);
      const windows = marked.slice(1, -1);
      assert.ok(windows.length >= 3, `${scene.title}: the recording has ${windows.length} windows`);
      const soFar = all.slice(0, all.indexOf(windows.at(-1)) + 1);
      for (const name of scene.seen) expected.add(name);
      for (const name of Object.keys(PEOPLE)) {
        this.#checkPerson(t, scene, expected.has(name) ? windows : soFar, name);
      }
    }
  }

  /** Somebody who is expected must be there most of the time, and anybody else never. */
  #checkPerson(t, { title, heard, seen, large }, windows, name) {
    const { hz, colour } = PEOPLE[name];
    const median = (values) => [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)];
    const levels = windows.map(({ samples }) => amplitudeOf(samples, hz));
    const areas = windows.map(({ pixels }) => pixelsOf(pixels, colour));
    const [level, area] = [median(levels), median(areas)];
    // A gap in another tone is a click with all frequencies, but in one window only.
    const loudest = Math.max(...levels.slice(1).map((next, i) => Math.min(next, levels[i])));
    const largest = Math.max(...areas);
    const tone = `tone ${level.toFixed(4)} (at most ${loudest.toFixed(4)})`;
    const found = `${title}: ${name} has ${tone}, ${area} pixels (at most ${largest})`;
    t.diagnostic(found);
    if (name === large) assert.ok(area > (THUMBNAIL.width * THUMBNAIL.height) / 2, found);
    if (name === this.own) return assert.ok(area >= VISIBLE_PIXELS, found);
    assert.ok(heard.includes(name) ? level > PRESENT : loudest < AUDIBLE, found);
    assert.ok(seen.includes(name) ? area >= VISIBLE_PIXELS : largest === 0, found);
  }
}
