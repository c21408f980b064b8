// Real speech at known times, from the LibriVox recordings in Debian's pocketsphinx-testdata.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Child } from '../lib/child.mjs';
import { BYTES_PER_SECOND, RATE, samplesOf, wavOf } from './wav.mjs';

const FOLDER = '/usr/share/pocketsphinx/test/data/librivox';
const FRAME_BYTES = BYTES_PER_SECOND / 100;
const VOICE_OF_LOUDEST = 0.1; // the readers' room is quieter

/** Five sentences, `{text, samples}`, with 25 s in all. */
export const SENTENCES = [
  ...readFileSync(`${FOLDER}/transcription`, 'utf8').matchAll(/<s> (.*) <\/s> \((.*)\)/g),
].map(([, text, name]) => ({ text, samples: samplesOf(readFileSync(`${FOLDER}/${name}.wav`)) }));

/** The standard deviation, because the recordings have an offset. */
function loudness(frame) {
  const values = Array.from({ length: frame.length / 2 }, (_, i) => frame.readInt16LE(2 * i));
  const mean = values.reduce((sum, value) => sum + value) / values.length;
  return Math.hypot(...values.map((value) => value - mean));
}

/** Where the voice begins and ends, in seconds. */
function voiceIn(samples) {
  const levels = Array.from({ length: Math.floor(samples.length / FRAME_BYTES) }, (_, i) =>
    loudness(samples.subarray(i * FRAME_BYTES, (i + 1) * FRAME_BYTES)),
  );
  const least = VOICE_OF_LOUDEST * Math.max(...levels);
  const isVoice = (level) => level >= least;
  return [levels.findIndex(isVoice) / 100, (levels.findLastIndex(isVoice) + 1) / 100];
}

const silence = (seconds) => Buffer.alloc(2 * Math.round(seconds * RATE));

/** Returns `{wav, seconds, sentences: [{text, start, end}]}`. A pause follows each sentence. */
export function speechTrack({
  sentences = SENTENCES,
  leadSeconds = 1,
  pauseSeconds = 1.5,
  tailSeconds = 0,
} = {}) {
  let all = silence(leadSeconds);
  const timed = sentences.map(({ text, samples }) => {
    const [start, end] = voiceIn(samples).map((at) => at + all.length / BYTES_PER_SECOND);
    all = Buffer.concat([all, samples, silence(pauseSeconds)]);
    return { text, start, end };
  });
  all = Buffer.concat([all, silence(tailSeconds)]);
  return { wav: wavOf(all), seconds: all.length / BYTES_PER_SECOND, sentences: timed };
}

/** Writes a tiny film with that track, and a keyframe each second. `path` ends in .mp4 or .flv. */
export async function speechFilm(path, options) {
  const track = speechTrack(options);
  const words = `-loglevel error -y -f lavfi -i testsrc2=size=64x36:rate=10:d=${track.seconds}
    -f wav -i - -c:v libx264 -preset ultrafast -g 10 -pix_fmt yuv420p
    -c:a aac -aac_coder fast -ar 48000 -b:a 96k`.split(/\s+/);
  const ffmpeg = new Child('ffmpeg', [...words, path], { stdio: ['pipe', 'ignore', 'pipe'] });
  ffmpeg.stdin.end(track.wav);
  assert.equal((await ffmpeg.ended).code, 0, ffmpeg.err);
  return { ...track, path };
}

const wordsOf = (text) => text.toLowerCase().match(/[\p{L}\p{N}']+/gu) ?? [];

/** Replaced, missing and added words, as a share of the reference's. */
export function wordErrorRate(reference, heard) {
  const [wanted, got] = [wordsOf(reference), wordsOf(heard)];
  let above = Array.from({ length: got.length + 1 }, (_, i) => i);
  for (const word of wanted) {
    const row = [above[0] + 1];
    for (const [i, other] of got.entries()) {
      row.push(Math.min(above[i] + Number(word !== other), above[i + 1] + 1, row[i] + 1));
    }
    above = row;
  }
  return above.at(-1) / wanted.length;
}
