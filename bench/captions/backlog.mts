// How much a backlog of recordings delays the cues of a live stream, on three nodes.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { print, range, start, sum, words } from '../../bench/lib/run.mjs';
import { SENTENCES, speechFilm, speechTrack } from '../../tests/e2e/captions/speech.mjs';
import { BYTES_PER_SECOND } from '../../tests/e2e/captions/wav.mjs';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { ffmpeg } from '../../tests/e2e/uploads/upload.mjs';
import type { Channel, Film, Request, Server, Site } from './shows.mjs';
import { newChannel, playShow, withSpeechSite, WORK_MS } from './shows.mjs';

const CHANNELS = 25;
const RECORDINGS = 2; // of each channel
const LOOP_SECONDS = 80; // a whole number of segments, and of AAC frames at 8 kHz
const RECORDING_REQUEST_MS = 2000;
const LIVE_REQUEST_MS = 200;
const FEW_SEGMENTS = 'media.segment_ms = 10000\nmedia.part_ms = 2000';
const SENTENCE = SENTENCES[1];

/* --- The backlog --- */

/** One frame a second, and one sentence near the end. */
async function makeLoop(dir: string): Promise<string> {
  const track = speechTrack({
    sentences: [SENTENCE],
    leadSeconds: LOOP_SECONDS - 5,
    tailSeconds: 5,
  });
  writeFileSync(join(dir, 'loop.wav'), track.wav);
  await ffmpeg(
    `-f lavfi -i color=size=16x16:rate=1 -i loop.wav -t ${LOOP_SECONDS} -c:v libx264 -g 10 -bf 0
    -bsf:v filter_units=remove_types=6 -c:a aac -ar 8000 -b:a 12k loop.mp4`,
    dir,
  );
  return join(dir, 'loop.mp4');
}

/** Streams as fast as the node reads, because an upload's audio would be encoded again. */
async function record(site: Site, channel: Channel, loop: string, seconds: number, at: number) {
  const node = site.nodes[at % site.nodes.length];
  const input = words(`-v error -stream_loop ${Math.ceil(seconds / LOOP_SECONDS) - 1} -i`);
  const output = words(`-c copy -f flv ${node.rtmp}/${channel.key}`);
  await once(start('ffmpeg', [...input, loop, ...output]), 'exit');
  const isOver = async () => !(await channel.must('GET', '/broadcasts')).live;
  await until('the end of the stream', isOver, WORK_MS, 1000);
}

async function recordedSeconds({ must }: Channel): Promise<number> {
  let ms = 0;
  for (const { broadcast } of (await must('GET', '/broadcasts')).broadcasts) {
    ms += (await must('GET', `/broadcasts/${broadcast}/timeline`)).duration_ms;
  }
  return ms / 1000;
}

async function makeBacklog(site: Site, hours: number): Promise<Channel[]> {
  const loop = await makeLoop(site.dir);
  const share = (3600 * hours) / CHANNELS;
  const channels: Channel[] = [];
  while (channels.length < CHANNELS) channels.push(await newChannel(site, 'off'));
  const fill = async (channel: Channel, at: number) => {
    for (const i of range(RECORDINGS)) {
      await record(site, channel, loop, share / RECORDINGS, at + i);
    }
    const seconds = await recordedSeconds(channel);
    if (seconds < share - RECORDINGS) throw new Error(`${seconds} of ${share} s were recorded`);
  };
  await Promise.all(channels.map(fill));
  return channels;
}

/** The hours that wait for captions, and the recordings that have them. */
async function backlogOf(channels: Channel[]): Promise<{ hours: number; count: number }> {
  const left = { hours: 0, count: 0 };
  for (const { must } of channels) {
    for (const { broadcast } of (await must('GET', '/broadcasts')).broadcasts) {
      const { state, percent } = await must('GET', `/broadcasts/${broadcast}/transcription`);
      if (state !== 'waiting' && state !== 'running') continue;
      const { duration_ms: ms } = await must('GET', `/broadcasts/${broadcast}/timeline`);
      left.hours += (ms * (1 - percent / 100)) / 3_600_000;
      left.count++;
    }
  }
  return left;
}

/* --- The show --- */

/** The pauses differ, so that the sentences end at all phases of a recording's request. */
function makeFilm(dir: string, nSentences: number): Promise<Film> {
  const sentences = range(nSentences).map((i: number) => {
    const silence = Buffer.alloc((((7 * i) % 20) * BYTES_PER_SECOND) / 10);
    return { ...SENTENCE, samples: Buffer.concat([SENTENCE.samples, silence]) };
  });
  const options = { sentences, leadSeconds: 20, pauseSeconds: 3, tailSeconds: 3 };
  return speechFilm(join(dir, 'show.mp4'), options);
}

interface Utterance {
  endedAt: number; // its sentence, at the viewer; these two are times of Date.now()
  sentAt: number; // the server has begun its request
  delayMs: number; // from its end until its cue
}

/** Plays the film. A sentence without a request or a cue gets NaN. */
async function utterancesOf(site: Site, server: Server, film: Film): Promise<Utterance[]> {
  const { channel, viewer, shownAt } = await playShow(site, film);
  const own = server.requests.filter(({ fields }) => fields.prompt === channel.name);
  return film.sentences.map(({ end }) => {
    const endedAt = performance.timeOrigin + shownAt(end);
    const request = own.find(({ startedAt }) => Number(startedAt) > endedAt);
    const cue = viewer.cues.find(({ text }) => text === request?.text);
    const delayMs = Number(cue?.arrivedAt) - shownAt(end);
    return { endedAt, sentAt: Number(request?.startedAt), delayMs };
  });
}

function printDelays(name: string, utterances: Utterance[]): void {
  const delays = utterances.map(({ delayMs }) => delayMs).filter(Number.isFinite);
  print(`captions.backlog.${name}.cues`, delays.length, `of ${utterances.length} sentences`);
  print(`captions.backlog.${name}.mean`, sum(delays, Number) / delays.length, 'ms');
  print(`captions.backlog.${name}.max`, Math.max(...delays), 'ms');
}

async function measure(site: Site, server: Server, hours: number, nSentences: number) {
  const channels = await makeBacklog(site, hours);
  const seconds = sum(await Promise.all(channels.map(recordedSeconds)), Number);
  print('captions.backlog.recorded', seconds / 3600, 'hours', 1);
  const isRecorded = ({ fields }: Request) => channels.some(({ name }) => name === fields.prompt);
  server.script = async (request) => {
    await sleep(isRecorded(request) ? RECORDING_REQUEST_MS : LIVE_REQUEST_MS);
    return `Piece ${server.requests.indexOf(request)}`;
  };
  const film = await makeFilm(site.dir, nSentences);
  const idle = await utterancesOf(site, server, film);

  for (const { must } of channels) {
    await must('PUT', '/settings', { auto_captions: 'recordings' });
    await must('POST', '/transcriptions', {});
  }
  await until('requests of the backlog', () => server.requests.filter(isRecorded).length > 2);
  const busy = await utterancesOf(site, server, film);
  const left = await backlogOf(channels);
  if (left.count === 0) throw new Error('the backlog has ended before the show');

  // An utterance waits from the time at which an idle server would have begun its request.
  const recorded = server.requests.filter(isRecorded);
  const ahead = busy.map(({ endedAt, sentAt }, i) => {
    const readyAt = endedAt + idle[i].sentAt - idle[i].endedAt;
    if (Number.isNaN(readyAt + sentAt)) return NaN;
    const isAhead = (r: Request) => Number(r.endedAt) > readyAt && Number(r.startedAt) < sentAt;
    return recorded.filter(isAhead).length;
  });
  print('captions.backlog.left', left.hours, `hours in ${left.count} recordings`, 1);
  print('captions.backlog.requests', recorded.length, `of ${RECORDING_REQUEST_MS} ms each`);
  printDelays('idle', idle);
  printDelays('busy', busy);
  print('captions.backlog.requests_ahead', Math.max(...ahead), 'at most, for one live cue');
}

export async function measureBacklog({ quick, hours }: { quick: boolean; hours: number }) {
  await withSpeechSite({ nodes: 3, config: FEW_SEGMENTS }, (site, server) =>
    measure(site, server, hours, quick ? 5 : 20),
  );
}
