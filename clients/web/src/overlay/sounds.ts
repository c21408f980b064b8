// The sounds of alerts. The built-in ones are synthesised.
import type { Look } from './designs';

export const DEFAULT_VOLUME = 70;

const ATTACK_S = 0.008;
const FADE_S = 0.04;
const SILENT = 0.0001; // an exponential ramp can't reach 0

/** Times are in seconds. The pitch glides to `toHz`. */
type Note = [at: number, hz: number, length: number, toHz?: number];

interface Tune {
  wave: OscillatorType;
  /** Of each note. Together they must not clip. */
  level: number;
  notes: Note[];
}

const TUNES: Record<string, Tune> = {
  chime: {
    wave: 'sine',
    level: 0.45,
    notes: [
      [0, 784, 1.2],
      [0.14, 988, 1.2],
      [0.28, 1319, 1.8],
    ],
  },
  drop: {
    wave: 'sine',
    level: 0.7,
    notes: [
      [0, 420, 0.3, 1300],
      [0.2, 560, 0.45, 1900],
    ],
  },
  coin: {
    wave: 'square',
    level: 0.22,
    notes: [
      [0, 1047, 0.25],
      [0.07, 1568, 0.25],
      [0.14, 2093, 0.9],
    ],
  },
  fanfare: {
    wave: 'triangle',
    level: 0.3,
    notes: [
      [0, 392, 0.5],
      [0.15, 523, 0.5],
      [0.3, 659, 0.5],
      [0.48, 523, 2],
      [0.48, 659, 2],
      [0.48, 784, 2],
    ],
  },
};

export const BUILT_IN = Object.keys(TUNES);

let shared: AudioContext | undefined;

function playTune(audio: AudioContext, { wave, level, notes }: Tune, to: AudioNode): void {
  for (const [at, hz, length, toHz = hz] of notes) {
    const start = audio.currentTime + FADE_S + at;
    const tone = new OscillatorNode(audio, { type: wave });
    tone.frequency.setValueAtTime(hz, start).exponentialRampToValueAtTime(toHz, start + length / 2);
    const envelope = new GainNode(audio, { gain: 0 });
    envelope.gain
      .setValueAtTime(0, start)
      .linearRampToValueAtTime(level, start + ATTACK_S)
      .exponentialRampToValueAtTime(SILENT, start + length);
    tone.connect(envelope).connect(to);
    tone.start(start);
    tone.stop(start + length);
  }
}

/** A chosen file may be no sound. The preview is then silent, and Save says why. */
async function playFile(audio: AudioContext, file: Blob, to: AudioNode): Promise<void> {
  const buffer = await audio.decodeAudioData(await file.arrayBuffer()).catch(() => undefined);
  if (!buffer) return;
  const source = new AudioBufferSourceNode(audio, { buffer });
  source.connect(to);
  source.start();
}

/** The result fades it out. */
export function playSound({ sound = 'none', volume = DEFAULT_VOLUME, ownSound }: Look): () => void {
  const tune = TUNES[sound];
  const file = sound === 'own' ? ownSound : undefined;
  if (!tune && !file) return () => undefined;
  const audio = (shared ??= new AudioContext());
  void audio.resume();
  const output = new GainNode(audio, { gain: (volume / 100) ** 2 }); // as loudness is heard
  output.connect(audio.destination);
  if (tune) playTune(audio, tune, output);
  if (file) void playFile(audio, file, output);
  return () => {
    output.gain.setTargetAtTime(0, audio.currentTime, FADE_S);
    setTimeout(() => output.disconnect(), 10 * FADE_S * 1000);
  };
}
