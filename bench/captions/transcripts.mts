// Generated transcripts, and the requests that store and search them.
import { range } from '../../bench/lib/run.mjs';
import { wordOf } from '../../bench/scale/search.mjs';
import { type Cluster, until } from '../../tests/e2e/lib/cluster.mjs';

const CUE_MS = 4000;
const CUE_WORDS = 10; // 150 a minute

export interface Node {
  dir: string;
  rtmp: string;
  start(): void;
  kill(signal: string): Promise<void>;
  fetch(path: string, options?: object): Promise<Response>;
}

export type Site = Cluster & { dir: string; secret: string; nodes: Node[] };

export interface Cue {
  startMs: number;
  endMs: number;
  text: string;
}

export interface Results {
  broadcasts: { broadcast: string; passages?: { position_ms: number }[] }[];
  total: number;
  next: string | null;
  incomplete?: boolean;
}

/** An hour of speech. Each `number` gives other sentences. */
export function hourOfSpeech(number: number): Cue[] {
  const count = 3_600_000 / CUE_MS;
  return range(count).map((i: number) => {
    const first = (number * count + i) * CUE_WORDS;
    const words = range(CUE_WORDS).map((k: number) => wordOf(first + k));
    return { startMs: i * CUE_MS, endMs: (i + 1) * CUE_MS, text: words.join(' ') };
  });
}

const timeOf = (ms: number) => new Date(ms).toISOString().slice(11, 23);

export async function putCaptions(site: Site, channel: string, id: string, cues: Cue[]) {
  const blocks = cues.map((cue) => `${timeOf(cue.startMs)} --> ${timeOf(cue.endMs)}\n${cue.text}`);
  const body = `WEBVTT\n\n${blocks.join('\n\n')}\n`;
  const request = { method: 'PUT', headers: { 'x-weir-secret': site.secret }, body };
  await until('the captions', async () => {
    const path = `/api/channels/${channel}/broadcasts/${id}/captions/en`;
    const answer = await site.nodes[0].fetch(path, request);
    const text = await answer.text();
    if (!answer.ok) throw new Error(text);
    return true;
  });
}

export async function list(node: Node, channel: string, query: string): Promise<Results> {
  const answer = await node.fetch(`/api/channels/${channel}/broadcasts?${query}`);
  if (!answer.ok) throw new Error(`${query}: ${await answer.text()}`);
  return (await answer.json()) as Results;
}

export const search = (node: Node, channel: string, words: string) =>
  list(node, channel, `passages=1&limit=24&q=${encodeURIComponent(words)}`);
