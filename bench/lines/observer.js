// Runs in both pages, and notes what their video element shows and plays. Times are Date.now().
//
//   startedAt   when the page got its video element
//   moves       { at, quality, seconds }: it has played that much since the last move
//   samples     { at, frame, buffer, speed, cents, mode }, four a second
globalThis.observe = (film) => {
  const POLL_MS = 50;
  const SAMPLE_MS = 250;
  const AUDIBLE = 0.02;
  const observed = { moves: [], samples: [] };
  const canvas = new OffscreenCanvas(film.bits, 1).getContext('2d', { willReadFrequently: true });
  const wave = new Float32Array(8192);
  let video, analyser, position;

  const isSoundOnly = () => !(video.videoHeight in film.qualityByHeight);

  /** A busy page misses callbacks, but the count includes those frames. */
  function followFrames(element, last) {
    element.requestVideoFrameCallback((_, frame) => {
      const quality = film.qualityByHeight[frame.height];
      const count = last ? Math.max(1, frame.presentedFrames - last.presentedFrames) : 1;
      if (quality && frame.mediaTime !== last?.mediaTime) {
        observed.moves.push({ at: Date.now(), quality, seconds: count / film.fps });
      }
      followFrames(element, frame);
    });
  }

  function followSound() {
    const seconds = video.currentTime - position;
    const plays = !video.seeking && video.readyState > video.HAVE_CURRENT_DATA;
    position = plays ? video.currentTime : undefined;
    if (plays && seconds > 0 && isSoundOnly()) {
      observed.moves.push({ at: Date.now(), quality: 'audio', seconds });
    }
  }

  function attach(element) {
    video = element;
    observed.startedAt ??= Date.now();
    const context = analyser?.context ?? new AudioContext({ latencyHint: 'playback' });
    analyser ??= new AnalyserNode(context, { fftSize: wave.length });
    context.createMediaElementSource(video).connect(analyser).connect(context.destination);
    followFrames(video);
  }

  function frameNumber() {
    if (isSoundOnly() || video.readyState < video.HAVE_CURRENT_DATA) return undefined;
    canvas.imageSmoothingEnabled = false;
    canvas.drawImage(video, 0, video.videoHeight / 20, video.videoWidth, 1, 0, 0, film.bits, 1);
    const reds = canvas.getImageData(0, 0, film.bits, 1).data.filter((_, i) => i % 4 === 0);
    return reds.reduce((number, red, bit) => number | ((red >> 7) << bit), 0);
  }

  /** From the median period. A spectrum would take the click of a jump for another pitch. */
  function cents() {
    analyser.getFloatTimeDomainData(wave);
    const periods = [];
    let [rise, peak] = [undefined, 0];
    for (let i = 1; i < wave.length; i++) {
      peak = Math.max(peak, wave[i]);
      if (wave[i - 1] >= 0 || wave[i] < 0) continue;
      const at = i - wave[i] / (wave[i] - wave[i - 1]);
      if (rise !== undefined && peak > AUDIBLE) periods.push(at - rise);
      [rise, peak] = [at, 0];
    }
    const right = analyser.context.sampleRate / film.toneHz;
    if (periods.length < wave.length / right / 2) return undefined;
    return 1200 * Math.log2(right / periods.sort((a, b) => a - b)[periods.length >> 1]);
  }

  function bufferAhead() {
    const { buffered, currentTime } = video;
    return buffered.length > 0 ? buffered.end(buffered.length - 1) - currentTime : 0;
  }

  function sample() {
    observed.samples.push({
      at: Date.now(),
      frame: frameNumber(),
      buffer: bufferAhead(),
      speed: video.playbackRate,
      cents: cents(),
      mode: [video.dataset.mode, video.dataset.quality].join(' '), // only for the trace
    });
  }

  new MutationObserver(() => {
    const element = document.querySelector('video');
    if (element && element !== video) attach(element);
  }).observe(document, { childList: true, subtree: true });
  setInterval(() => video && followSound(), POLL_MS);
  setInterval(() => video && sample(), SAMPLE_MS);
  globalThis.observed = observed;
};
