// Channels with automatic captions, their shows, and a speech server that follows a script.
import { stops, withCluster } from '../../bench/lib/run.mjs';
import { sendFilm, watchCues } from '../../tests/e2e/captions/live_show.mjs';
import { startSpeechServer } from '../../tests/e2e/captions/speech_server.mjs';
import { firstDate, liveBroadcast } from '../../tests/e2e/captions/studio.mjs';
import type { Cluster } from '../../tests/e2e/lib/cluster.mjs';
import { uploader } from '../../tests/e2e/uploads/upload.mjs';

export const WORK_MS = 600_000;

export interface Film {
  path: string;
  sentences: { text: string; start: number; end: number }[];
}

/** Times are those of Date.now(). */
export interface Request {
  wav: Buffer;
  fields: { prompt?: string };
  text?: string;
  startedAt?: number;
  endedAt?: number;
}

export interface Server {
  url: string;
  requests: Request[];
  script: ((request: Request) => string | Promise<string>) | null;
  hang(): void;
  resume(): void;
  close(): Promise<void>;
}

/** Arrivals are times of performance.now(). */
export interface Viewer {
  chunks: { time: number; epoch: number; arrivedAt?: number }[];
  cues: { text: string; arrivedAt: number }[];
  socket: { terminate(): void };
}

export type Site = Cluster & { dir: string; nodes: { rtmp: string; http: string }[] };
export type Channel = Awaited<ReturnType<typeof newChannel>>;

/** The server responds at once with numbered texts, until it gets another script. */
export async function withSpeechSite(
  { nodes, config = '' }: { nodes: number; config?: string },
  measure: (site: Site, server: Server) => Promise<void>,
): Promise<void> {
  const server = (await startSpeechServer()) as Server;
  server.script = () => `Piece ${server.requests.length}`;
  const lines = `media.ladder = none\nspeech.url = ${server.url}\nspeech.send_protected = yes`;
  try {
    await withCluster(`${lines}\n${config}`, (site: Site) => measure(site, server), nodes);
  } finally {
    await server.close();
  }
}

let nChannels = 0;

/** Its name is also its title, and so the prompt of its requests. */
export async function newChannel(site: Site, mode: string) {
  const name = `speaker${++nChannels}`;
  const channel = await uploader(site, name);
  await channel.must('POST', '', { language: 'en', title: name });
  await channel.must('PUT', '/settings', { auto_captions: mode });
  return { ...channel, name };
}

/** Streams the film to a new channel with live captions, and watches it in instant mode. */
export async function startShow(site: Site, film: Film) {
  const [node] = site.nodes;
  const channel = await newChannel(site, 'live');
  const encoder = sendFilm(film.path, `${node.rtmp}/${channel.key}`);
  const viewer = (await watchCues(node, channel.name)) as Viewer;
  stops.push(
    () => encoder.kill(),
    () => viewer.socket.terminate(),
  );
  const broadcast = (await liveBroadcast(node, channel.name)) as string;
  const date = await firstDate(node, channel.name, broadcast);
  const startSeconds = (date - viewer.chunks[0].epoch) / 1000;
  return {
    channel,
    broadcast,
    viewer,
    ended: encoder.ended as Promise<unknown>,
    /** When that second of the film has reached the viewer. Most lie between two frames. */
    shownAt: (seconds: number): number => {
      const moment = startSeconds + seconds;
      const frame = viewer.chunks.filter(({ time }) => time <= moment).at(-1);
      return frame?.arrivedAt ? frame.arrivedAt + 1000 * (moment - frame.time) : NaN;
    },
  };
}

/** A whole show. Its recording causes no further requests. */
export async function playShow(site: Site, film: Film) {
  const show = await startShow(site, film);
  await show.ended;
  await show.channel.must('PUT', '/settings', { auto_captions: 'off' });
  return show;
}
