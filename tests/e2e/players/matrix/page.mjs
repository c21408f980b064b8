// Runs in the browser: starts a player with its defaults, and reports what its element does.
/* global Hls, shaka, videojs, report */
import { BARS, readFrame, SAMPLE_RATE } from './marks.mjs';

const LOOK_MS = 100;
const fail = (text) => report('error', text);
const lowestOf = (qualities) => qualities.reduce((a, b) => (a.height <= b.height ? a : b));

/** Each returns a function that chooses the lowest quality, as a viewer would in its menu. */
const PLAYERS = {
  native(video, url) {
    video.src = url;
  },
  'hls.js'(video, url) {
    const hls = new Hls();
    hls.on(Hls.Events.ERROR, (_, { fatal, details }) => fatal && fail(details));
    hls.loadSource(url);
    hls.attachMedia(video);
    return () => (hls.nextLevel = hls.levels.indexOf(lowestOf(hls.levels)));
  },
  async Shaka(video, url) {
    const player = new shaka.Player();
    const onError = ({ severity, code, data }) => {
      if (severity === shaka.util.Error.Severity.CRITICAL) fail(`${code} ${data[0]} ${data[1]}`);
    };
    player.addEventListener('error', ({ detail }) => onError(detail));
    await player.attach(video);
    await player.load(url).catch(onError);
    return () => {
      player.configure({ abr: { enabled: false } });
      player.selectVariantTrack(lowestOf(player.getVariantTracks()), true, 1);
    };
  },
  'video.js'(video, url) {
    const player = videojs(video, { autoplay: true });
    player.on('error', () => fail(player.error().message));
    player.src({ src: url, type: 'application/x-mpegURL' });
    return () => {
      const levels = Array.from(player.qualityLevels());
      for (const level of levels) level.enabled = level === lowestOf(levels);
    };
  },
};

async function listenTo(video) {
  const audio = new AudioContext({ sampleRate: SAMPLE_RATE, latencyHint: 'playback' });
  await audio.audioWorklet.addModule('/ear.mjs');
  const ear = new AudioWorkletNode(audio, 'ear');
  ear.port.onmessage = ({ data }) => report('tone', data);
  audio.createMediaElementSource(video).connect(ear).connect(audio.destination);
}

const canvas = new OffscreenCanvas(BARS, 4).getContext('2d', { willReadFrequently: true });
canvas.imageSmoothingEnabled = false;

function lookAt(video) {
  if (video.readyState < video.HAVE_CURRENT_DATA || video.played.length === 0) return;
  canvas.drawImage(video, 0, 0, BARS, 4);
  const { data } = canvas.getImageData(0, 0, BARS, 4);
  const frame = readFrame(BARS, 4, (x, y) => data[4 * (y * BARS + x)]);
  report('frame', frame, video.videoHeight);
}

export async function play(player, url, wantsLowest) {
  const video = document.querySelector('video');
  await listenTo(video);
  setInterval(() => lookAt(video), LOOK_MS);
  video.addEventListener('error', () => {
    fail(video.error?.message);
    report('over');
  });
  video.addEventListener('ended', () => {
    lookAt(video);
    report('over');
  });
  const started = PLAYERS[player](video, url);
  if (!wantsLowest) return;
  video.addEventListener('playing', async () => (await started)?.(), { once: true });
}
