// Works around a race in hls.js 1.7. If it trims the back buffer while it appends a part, it
// forgets that the segment's earlier parts are loaded. If the buffer then ends just short of the
// segment's end, it loads nothing until those parts leave the playlist, 4 s later.
import type Hls from 'hls.js';
import { Events, type FragBufferedData } from 'hls.js';
import { isBuffered } from './playback';

function markBufferedParts(hls: Hls, { frag, part: newest }: FragBufferedData): void {
  const { media } = hls;
  const type = String(frag.type);
  if (!media || !newest || type === 'subtitle') return;
  const playlists = type === 'main' ? hls.levels : hls.audioTracks;
  for (const part of playlists[frag.level]?.details?.partList ?? []) {
    if (part.loaded || part.fragment.sn !== frag.sn || part.index > newest.index) continue;
    const { start, end, elementaryStreams } = part;
    if (!isBuffered(media, (start + end) / 2)) continue;
    elementaryStreams.audiovideo = { startPTS: start, endPTS: end, startDTS: start, endDTS: end };
  }
}

export function rememberLoadedParts(hls: Hls): void {
  hls.on(Events.FRAG_BUFFERED, (_event, buffered) => markBufferedParts(hls, buffered));
}
