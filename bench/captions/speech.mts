// What splitting costs in accuracy, and how late live cues are. PocketSphinx is the recogniser.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { print, sum } from '../../bench/lib/run.mjs';
import { recognise } from '../../tests/e2e/captions/pocketsphinx.mjs';
import { SENTENCES, speechFilm, wordErrorRate } from '../../tests/e2e/captions/speech.mjs';
import { BYTES_PER_SECOND, samplesOf } from '../../tests/e2e/captions/wav.mjs';
import { until } from '../../tests/e2e/lib/cluster.mjs';
import { ffmpeg } from '../../tests/e2e/uploads/upload.mjs';
import type { Film, Request, Server, Site } from './shows.mjs';
import { newChannel, playShow, withSpeechSite, WORK_MS } from './shows.mjs';

const QUICK_PAUSES = [0];
const PAUSES = [0, 1.5]; // seconds that are added between sentences
const LEAD_SECONDS = 3;

/** Returns the requests that `work` causes. The server responds at once, so none is dropped. */
async function requestsOf(server: Server, work: () => Promise<unknown>): Promise<Request[]> {
  const first = server.requests.length;
  await work();
  return server.requests.slice(first);
}

/** Each of these has 16-bit samples at 16 kHz. */
async function errorRate(film: Film, pieces: Buffer[]): Promise<number> {
  const heard: { text: string }[] = [];
  for (const piece of pieces) heard.push(...(await recognise(piece)));
  const textOf = (parts: { text: string }[]) => parts.map(({ text }) => text).join(' ');
  return 100 * wordErrorRate(textOf(film.sentences), textOf(heard));
}

async function upload(site: Site, film: Film): Promise<void> {
  const channel = await newChannel(site, 'recordings');
  const id = await channel.send(readFileSync(film.path));
  await channel.ended(id);
  await channel.must('PUT', `/audience/${id}`, { audience: 'public' });
  const state = async () => (await channel.must('GET', `/broadcasts/${id}/transcription`)).state;
  await until('the transcript', async () => (await state()) === 'done', WORK_MS);
}

async function measureErrors(site: Site, server: Server, pauses: number[]): Promise<void> {
  const runs: { whole: number; recording: number; live: number }[] = [];
  for (const pauseSeconds of pauses) {
    const end = { text: '', samples: Buffer.alloc(LEAD_SECONDS * BYTES_PER_SECOND) };
    const sentences = [...SENTENCES, ...SENTENCES, end];
    const options = { sentences, pauseSeconds, leadSeconds: LEAD_SECONDS };
    const film: Film = await speechFilm(join(site.dir, 'speech.mp4'), options);
    const rateOf = async (work: () => Promise<unknown>) => {
      const requests = await requestsOf(server, work);
      return errorRate(
        film,
        requests.map(({ wav }) => samplesOf(wav)),
      );
    };
    const whole = (await ffmpeg('-i speech.mp4 -ar 16k -f s16le -', site.dir)) as Buffer;
    runs.push({
      whole: await errorRate(film, [whole]),
      recording: await rateOf(() => upload(site, film)),
      live: await rateOf(() => playShow(site, film)),
    });
  }
  const mean = (key: keyof (typeof runs)[number]): number =>
    sum(runs, (run: (typeof runs)[number]) => run[key]) / runs.length;
  print('captions.errors.whole_file', mean('whole'), '% of the words', 1);
  print('captions.errors.added_recording', mean('recording') - mean('whole'), 'points', 1);
  print('captions.errors.added_live', mean('live') - mean('whole'), 'points', 1);
}

/** From the end of a sentence to its last cue, as both reach the viewer. */
async function measureDelay(site: Site): Promise<void> {
  const pauseSeconds = 3;
  const options = { pauseSeconds, leadSeconds: LEAD_SECONDS };
  const film: Film = await speechFilm(join(site.dir, 'delay.mp4'), options);
  const { viewer, shownAt } = await playShow(site, film);
  const delays = film.sentences.map(({ end }) => {
    const nextAt = shownAt(end + pauseSeconds);
    const cue = viewer.cues.filter(({ arrivedAt }) => arrivedAt < nextAt).at(-1);
    const ms = (cue?.arrivedAt ?? NaN) - shownAt(end);
    if (!(ms > 0)) throw new Error(`the sentence that ends at ${end} s has no cue`);
    return ms;
  });
  print('captions.live_delay.mean', sum(delays, Number) / delays.length, 'ms');
  print('captions.live_delay.max', Math.max(...delays), 'ms');
}

export async function measureSpeech({ quick }: { quick: boolean }): Promise<void> {
  await withSpeechSite({ nodes: 1 }, async (site, server) => {
    await measureDelay(site);
    await measureErrors(site, server, quick ? QUICK_PAUSES : PAUSES);
  });
}
