// The speech server hangs during a show: what viewers, the studio and the recording get.
import { join } from 'node:path';
import { print, range } from '../../bench/lib/run.mjs';
import { cuesOf } from '../../tests/e2e/captions/live_show.mjs';
import { SENTENCES, speechFilm } from '../../tests/e2e/captions/speech.mjs';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { probe, recording } from '../../tests/e2e/lib/media.mjs';
import type { Channel, Film, Server, Site, Viewer } from './shows.mjs';
import { startShow, withSpeechSite, WORK_MS } from './shows.mjs';

const HANG_SECONDS = 300;
const QUICK_HANG_SECONDS = 30;
const AROUND_SECONDS = 25; // of the show, before and after the hang
const PERIOD_SECONDS = 6; // a sentence and its pause
const SYNC_SECONDS = 0.3;
const POLL_MS = 500;
const FPS = 10;

interface Report {
  state: string;
  afterMs: number;
}

/** What *Go live* shows, for that long. */
async function readHealth(channel: Channel, seconds: number): Promise<Report[]> {
  const began = performance.now();
  const reports = [];
  while (performance.now() - began < 1000 * seconds) {
    const { captions } = await channel.must('GET', '/health');
    reports.push({ state: String(captions?.state), afterMs: performance.now() - began });
    await sleep(POLL_MS);
  }
  return reports;
}

function printHealth(during: Report[], after: Report[]): void {
  const isWarning = ({ state }: Report) => state === 'late' || state === 'missing';
  const warnedMs = during.find(isWarning)?.afterMs ?? NaN;
  const later = during.filter(({ afterMs }) => afterMs >= warnedMs);
  const workingMs = after.find(({ state }) => state === 'working')?.afterMs ?? NaN;
  print('captions.hang.studio_warns', warnedMs / 1000, 's after the start of the hang', 1);
  print('captions.hang.warnings', later.filter(isWarning).length, `of ${later.length} later reads`);
  print('captions.hang.studio_recovers', workingMs / 1000, 's after its end', 1);
}

function printInstantVideo({ chunks }: Viewer, fromMs: number, toMs: number): void {
  const during = chunks.filter(({ arrivedAt = NaN }) => arrivedAt >= fromMs && arrivedAt < toMs);
  const before = chunks.filter(({ arrivedAt = NaN }) => arrivedAt < fromMs);
  const longestPause = (some: Viewer['chunks']) =>
    Math.max(
      ...some.slice(1).map((chunk, i) => Number(chunk.arrivedAt) - Number(some[i].arrivedAt)),
    );
  const expected = Math.round(((toMs - fromMs) * FPS) / 1000);
  const skips = during.slice(1).filter(({ time }, i) => time - during[i].time > 1.5 / FPS);
  print('captions.hang.instant_frames', during.length, `in the time of ${expected}`);
  print('captions.hang.instant_skips', skips.length, 'places without a frame');
  print('captions.hang.instant_pause', longestPause(during), 'ms, the longest');
  print('captions.hang.instant_pause_before', longestPause(before), 'ms, the longest');
}

async function printRecording(site: Site, channel: Channel, film: Film): Promise<void> {
  const [node] = site.nodes;
  const video = await recording(node, channel.name);
  const path = `/broadcasts/${video.broadcast}`;
  const began = performance.now();
  const isDone = async () => (await channel.must('GET', `${path}/transcription`)).state === 'done';
  await until('the transcript', isDone, WORK_MS);
  print('captions.hang.filled', (performance.now() - began) / 1000, 's after the show', 1);

  const framesOf = async (url: string) => (await probe(url)).video.times.length as number;
  const nRecorded = await framesOf(node.http + video.of('source'));
  print('captions.hang.recorded_frames', nRecorded, `of ${await framesOf(film.path)}`);

  const file = await channel.owner.api('GET', `/api/channels/${channel.name}${path}/captions/en`);
  const cues = cuesOf(await file.text()) as { start: number; end: number }[];
  const hasCue = ({ start, end }: Film['sentences'][number]) =>
    cues.some(
      (cue) => Math.abs(cue.start - start) <= SYNC_SECONDS && cue.end >= end - SYNC_SECONDS,
    );
  const nCaptioned = film.sentences.filter(hasCue).length;
  print('captions.hang.captioned', nCaptioned, `of ${film.sentences.length} sentences`);
  print('captions.hang.other_cues', cues.length - nCaptioned, 'cues');
}

async function measure(site: Site, server: Server, hangSeconds: number): Promise<void> {
  const nSentences = Math.ceil((hangSeconds + 2 * AROUND_SECONDS) / PERIOD_SECONDS) + 1;
  const sentences = range(nSentences).map(() => SENTENCES[1]);
  const options = { sentences, leadSeconds: 3, pauseSeconds: 3 };
  const film: Film = await speechFilm(join(site.dir, 'hang.mp4'), options);
  const { channel, viewer, ended } = await startShow(site, film);
  await sleep(1000 * AROUND_SECONDS);

  server.hang();
  const fromMs = performance.now();
  const during = await readHealth(channel, hangSeconds);
  const toMs = performance.now();
  server.resume();
  const after = await readHealth(channel, AROUND_SECONDS);
  await ended;

  print('captions.hang.duration', (toMs - fromMs) / 1000, 's');
  printInstantVideo(viewer, fromMs, toMs);
  printHealth(during, after);
  print('captions.hang.live_cues', viewer.cues.length, `for ${nSentences} sentences`);
  await printRecording(site, channel, film);
}

export async function measureHang({ quick }: { quick: boolean }): Promise<void> {
  const seconds = quick ? QUICK_HANG_SECONDS : HANG_SECONDS;
  await withSpeechSite({ nodes: 3 }, (site, server) => measure(site, server, seconds));
}
