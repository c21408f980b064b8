// Files for alerts, and measurements of what a browser source draws and plays.
import { execFileSync } from 'node:child_process';

const ffmpeg = (words, input) =>
  execFileSync('ffmpeg', `-v error ${words} -`.split(' '), { input, maxBuffer: 1 << 26 });

/** `output` has the options of ffmpeg. */
export const tone = (seconds, output = '-f wav') =>
  ffmpeg(`-f lavfi -i aevalsrc=0.8*sin(2*PI*880*t):d=${seconds} ${output}`);

/** Ten frames of noise need several records. */
export const noise = (output) =>
  ffmpeg(`-f lavfi -i testsrc2=size=320x240:rate=10,noise=alls=20:allf=t -frames 10 ${output}`);

/** Red above and transparent below. */
export const halfRed = (output) =>
  ffmpeg(`-f lavfi -i color=red:size=64x32,format=rgba,pad=64:64:color=black@0 ${output}`);

const SQUARE = "geq=r=255:g=0:b=0:a='255*between(X,8*N,8*N+15)*between(Y,8*N,8*N+15)'";

/** Six frames of a red square that moves over a transparent ground. */
export const movingSquare = (output) =>
  ffmpeg(`-f lavfi -i color=size=64x64:rate=10,format=rgba,${SQUARE} -frames 6 ${output}`);

export const pixelsOf = (picture) => ffmpeg('-i - -f rawvideo -pix_fmt rgba', picture);
export const samplesOf = (sound) => ffmpeg('-i - -f s16le -ac 1 -ar 8000', sound).length / 2;

/** Counts the page's pixels. `color` is [red, green, blue]. */
export async function survey(page, color = [255, 255, 255]) {
  const pixels = pixelsOf(await page.screenshot({ omitBackground: true }));
  const counts = { all: pixels.length / 4, clear: 0, black: 0, colored: 0 };
  const isNear = (at, rgb) => rgb.every((value, i) => Math.abs(pixels[at + i] - value) < 24);
  for (let at = 0; at < pixels.length; at += 4) {
    if (pixels[at + 3] === 0) counts.clear++;
    if (pixels[at + 3] < 250) continue;
    if (isNear(at, [0, 0, 0])) counts.black++;
    if (isNear(at, color)) counts.colored++;
  }
  return counts;
}

/** Notes the peak of all that reaches the speakers, and its strongest frequency. */
export function listen(page) {
  return page.evaluate(() => {
    const { connect } = AudioNode.prototype;
    window.heard = { sounds: 0, peak: 0, hz: 0 };
    AudioNode.prototype.connect = function (to) {
      if (to instanceof AudioDestinationNode) tap(this);
      return connect.call(this, to);
    };
    function tap(node) {
      const analyser = new AnalyserNode(node.context, { fftSize: 32768 });
      const heard = { sounds: window.heard.sounds + 1, peak: 0, hz: 0 };
      const wave = new Float32Array(analyser.fftSize);
      const spectrum = new Float32Array(analyser.frequencyBinCount);
      window.heard = heard;
      connect.call(node, analyser);
      setInterval(() => {
        analyser.getFloatTimeDomainData(wave);
        analyser.getFloatFrequencyData(spectrum);
        const peak = Math.max(...wave);
        if (peak === 0 || peak < heard.peak * 0.9) return;
        const strongest = spectrum.indexOf(Math.max(...spectrum));
        heard.hz = (strongest * node.context.sampleRate) / analyser.fftSize;
        heard.peak = Math.max(heard.peak, peak);
      }, 100);
    }
  });
}

export const heard = (page) => page.evaluate(() => window.heard);
