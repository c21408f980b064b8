// A camera and a microphone that are made in the page.

export interface Devices {
  hz: number;
  amplitude: number;
  periodMs: number;
  /** A constant tone; a tone with each flash of the camera; or the seat's mouth in PulseAudio. */
  voice: 'constant' | 'flashes' | 'mouth';
  /** With noise, a camera of 180p needs all the bitrate that it gets. Without, it has 90p. */
  hasNoise: boolean;
}

/** Runs in the page, so it can't use anything else of this file. */
export function installDevices({ hz, amplitude, periodMs, voice, hasNoise }: Devices): void {
  const [WIDTH, HEIGHT] = hasNoise ? [320, 180] : [160, 90];
  const FPS = 30;
  const [PERIOD_FRAMES, FLASH_FRAMES] = [(FPS * periodMs) / 1000, 8];
  const { mediaDevices } = navigator;
  if (!mediaDevices) return;
  const openReal = mediaDevices.getUserMedia.bind(mediaDevices);
  let volume: GainNode | undefined;

  function openTone(): MediaStreamTrack {
    const context = new AudioContext({ sampleRate: 48_000 });
    const oscillator = new OscillatorNode(context, { frequency: hz });
    const output = new MediaStreamAudioDestinationNode(context, { channelCount: 1 });
    volume = new GainNode(context, { gain: voice === 'constant' ? amplitude : 0 });
    oscillator.connect(volume).connect(output);
    oscillator.start();
    return output.stream.getAudioTracks()[0];
  }

  function makeBackground(pen: CanvasRenderingContext2D): ImageData {
    const image = pen.createImageData(WIDTH, HEIGHT);
    for (let i = 0; i < image.data.length; i += 4) {
      image.data.fill(hasNoise ? 40 + 24 * Math.random() : 50, i, i + 3);
      image.data[i + 3] = 255;
    }
    return image;
  }

  function openCamera(): MediaStreamTrack {
    const canvas = Object.assign(document.createElement('canvas'), {
      width: WIDTH,
      height: HEIGHT,
    });
    const pen = canvas.getContext('2d', { alpha: false }) as CanvasRenderingContext2D;
    const backgrounds = Array.from({ length: 11 }, () => makeBackground(pen));
    const [track] = canvas.captureStream().getVideoTracks();
    let frame = 0;
    const draw = () => {
      frame++;
      const isFlash = voice === 'flashes' && frame % PERIOD_FRAMES < FLASH_FRAMES;
      pen.putImageData(backgrounds[frame % backgrounds.length], 0, 0);
      pen.fillStyle = '#fff';
      if (isFlash) pen.fillRect(0, 0, WIDTH, HEIGHT);
      pen.fillRect((4 * frame) % WIDTH, HEIGHT - 16, 16, 16);
      if (volume && voice === 'flashes') volume.gain.value = isFlash ? amplitude : 0;
    };
    // An interval has whole milliseconds, so the flashes would drift from their period.
    const startMs = performance.now();
    const drawNext = () => {
      draw();
      setTimeout(drawNext, startMs + (1000 * frame) / FPS - performance.now());
    };
    drawNext();
    return track;
  }

  mediaDevices.getUserMedia = async ({ audio, video } = {}) => {
    const stream = new MediaStream();
    if (video) stream.addTrack(openCamera());
    if (audio && voice === 'mouth') stream.addTrack((await openReal({ audio })).getTracks()[0]);
    else if (audio) stream.addTrack(openTone());
    return stream;
  };
}
