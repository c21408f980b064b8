// Reads as much of HLS playlists as a player needs.

export interface Variant {
  uri: string;
  kbit: number;
}

export interface Part {
  uri: string;
  seconds: number;
}

export interface Segment {
  number: number;
  init: string;
  parts: Part[];
  /** Only a complete segment has one. */
  uri?: string;
}

const attribute = (line: string, name: string) =>
  new RegExp(`[:,]${name}="?([^",]*)`).exec(line)?.[1] ?? '';

/** Those with video, the highest bitrate first. */
export function variantsOf(master: string): Variant[] {
  return [...master.matchAll(/^(#EXT-X-STREAM-INF.*RESOLUTION.*)\n(.*)/gm)]
    .map(([, line, uri]) => ({ uri, kbit: Number(attribute(line, 'BANDWIDTH')) / 1000 }))
    .sort((a, b) => b.kbit - a.kbit);
}

/** The last one is open, and may have no part yet. */
export function segmentsOf(playlist: string): Segment[] {
  const number = Number(/MEDIA-SEQUENCE:(\d+)/.exec(playlist)?.[1] ?? 0);
  let open: Segment = { number, init: '', parts: [] };
  const segments = [open];
  for (const line of playlist.split('\n')) {
    if (line.startsWith('#EXT-X-MAP:')) {
      open.init = attribute(line, 'URI');
    } else if (line.startsWith('#EXT-X-PART:')) {
      const seconds = Number(attribute(line, 'DURATION'));
      open.parts.push({ uri: attribute(line, 'URI'), seconds });
    } else if (line !== '' && !line.startsWith('#')) {
      open.uri = line;
      open = { number: open.number + 1, init: open.init, parts: [] };
      segments.push(open);
    }
  }
  return segments;
}
