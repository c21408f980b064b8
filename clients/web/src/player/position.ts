// A server's position in a live stream: the date of the end of its playlist, in ms. The playlist
// has the rights of the video, and caches share it among all viewers.
import * as delivery from '../net/delivery';

const ANSWER_MS = 3000;
const TAG = /^#(EXT-X-PROGRAM-DATE-TIME:|EXTINF:|EXT-X-PART:DURATION=)([^,\n]+)/gm;

/** undefined: the text has no date. */
export function positionOf(playlist: string): number | undefined {
  let segmentStart = NaN;
  let partsMs = 0;
  for (const [, tag, value = ''] of playlist.matchAll(TAG)) {
    if (tag === 'EXT-X-PROGRAM-DATE-TIME:') {
      segmentStart = Date.parse(value);
    } else if (tag === 'EXTINF:') {
      segmentStart += 1000 * Number(value);
      partsMs = 0;
    } else {
      partsMs += 1000 * Number(value);
    }
  }
  const end = segmentStart + partsMs;
  return Number.isFinite(end) ? end : undefined;
}

/** undefined: the server does not offer the playlist, or sends its viewers elsewhere. */
export async function positionAt(origin: string, playlist: string): Promise<number | undefined> {
  try {
    const answer = await fetch(delivery.onServer(origin, playlist), {
      signal: AbortSignal.timeout(ANSWER_MS),
      cache: 'no-store',
      redirect: 'manual',
    });
    return positionOf(await answer.text());
  } catch {
    return undefined;
  }
}
