// A show with automatic live captions, and a viewer in instant mode.
import { Child } from '../lib/child.mjs';
import { until } from '../lib/cluster.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';

/** Sends a film in real time. With `loops`, it goes on until it is killed. */
export function sendFilm(path, url, { loops = false } = {}) {
  const input = ['-v', 'error', '-re', '-stream_loop', loops ? '-1' : '0', '-i', path];
  return new Child('ffmpeg', [...input, '-c', 'copy', '-flush_packets', '1', '-f', 'flv', url]);
}

/** `cues` grows by `{language, text, arrivedAt}`. Later chunks get an `arrivedAt` too. */
export async function watchCues(node, channel) {
  const viewer = await until('a picture', async () => {
    const attempt = watchInstant(instantUrl(node, channel, 'source'));
    await until('a response', () => attempt.chunks.length > 0 || attempt.error);
    return !attempt.error && attempt;
  });
  viewer.cues = [];
  viewer.socket.on('message', (message, isBinary) => {
    const [, language, text] = /^cue \d+ \d+ (\S+) .*\n([^]+)/.exec(isBinary ? '' : message) ?? [];
    if (text) viewer.cues.push({ language, text, arrivedAt: performance.now() });
    if (isBinary) viewer.chunks.at(-1).arrivedAt = performance.now();
  });
  viewer.socket.send('cues 1');
  return viewer;
}

const secondsOf = (stamp) => stamp.split(':').reduce((sum, part) => 60 * sum + Number(part), 0);

/** The cues of a WebVTT file, as `{start, end, text}` in seconds. */
export const cuesOf = (file) =>
  [...file.matchAll(/^([\d:.]+) --> ([\d:.]+).*\n((?:.+\n?)+)/gm)].map(([, start, end, text]) => ({
    start: secondsOf(start),
    end: secondsOf(end),
    text: text.trim(),
  }));
