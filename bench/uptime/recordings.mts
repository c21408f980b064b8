// Downloads the channel's recordings as a player would, and notes which frames they deliver.
import { until } from '../../tests/e2e/lib/cluster.mjs';
import { download } from '../../tests/e2e/lib/faults/clients.mjs';
import { FPS } from '../../tests/e2e/lib/faults/encoder.mjs';
import { CHANNEL, type Node } from '../../tests/e2e/lib/faults/site.mjs';
import { frameNumbersIn } from './numbers.mjs';

const BROADCASTS = `/api/channels/${CHANNEL}/broadcasts`;
const COMPLETE_LIMIT_MS = 120_000;
const DOWNLOAD_LIMIT_MS = 15_000;

export interface Gap {
  from_ms: number;
  to_ms: number;
  /** It is null if the length is unknown. Older releases leave it out. */
  length_ms?: number | null;
}

export interface Recording {
  id: string;
  frames: { number: number; positionMs: number }[];
  gaps: Gap[];
}

interface Broadcasts {
  live: boolean;
  broadcasts: { broadcast: string }[];
}

interface Timeline {
  live: boolean;
  has_pending?: boolean;
  gaps?: Gap[];
}

/** Oldest first. It throws while one of them can still change. */
async function listComplete(node: Node): Promise<Omit<Recording, 'frames'>[]> {
  const { live, broadcasts } = (await node.json(BROADCASTS)) as Broadcasts;
  if (live) throw new Error('the channel is live');
  const complete = [];
  for (const { broadcast: id } of broadcasts.reverse()) {
    const timeline = (await node.json(`${BROADCASTS}/${id}/timeline`)) as Timeline;
    if (timeline.live || timeline.has_pending) throw new Error(`${id} is live or pending`);
    complete.push({ id, gaps: timeline.gaps ?? [] });
  }
  return complete;
}

/** A segment that the playlist names, but the node does not deliver, has no frames. */
async function downloadFrames(segment: URL): Promise<number[]> {
  try {
    return frameNumbersIn(await download(segment, DOWNLOAD_LIMIT_MS));
  } catch (error) {
    console.error(String(error));
    return [];
  }
}

async function readFrames(playlist: URL): Promise<Recording['frames']> {
  const text = String(await download(playlist, DOWNLOAD_LIMIT_MS));
  const frames: Recording['frames'] = [];
  let startMs = 0;
  // Each match is the tags of one segment, and its address.
  for (const [, tags, uri] of text.matchAll(/((?:^#.*\n+)+)^([^#\n].*)/gm)) {
    const isGap = /^#EXT-X-GAP$/m.test(tags);
    const numbers = isGap ? [] : await downloadFrames(new URL(uri, playlist));
    frames.push(
      ...numbers.map((number, i) => ({ number, positionMs: startMs + (i * 1000) / FPS })),
    );
    startMs += Number(/^#EXTINF:([\d.]+)/m.exec(tags)![1]) * 1000;
  }
  return frames;
}

/** Waits until the channel is offline, and no video is pending. */
export async function readRecordings(node: Node): Promise<Recording[]> {
  const list = () => listComplete(node);
  const recordings: Recording[] = [];
  for (const { id, gaps } of await until('complete recordings', list, COMPLETE_LIMIT_MS, 1000)) {
    const playlist = new URL(`/hls/${CHANNEL}/vod/${id}/source.m3u8`, node.http);
    recordings.push({ id, gaps, frames: await readFrames(playlist) });
  }
  return recordings;
}
