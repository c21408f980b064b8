// Playlists leave out cuts and gaps, but positions include them. This maps one to the other, in
// seconds. The ranges are the timeline's `omitted`: in order, and without overlap.
export interface Omitted {
  from_ms: number;
  to_ms: number;
}

/** How much is left out before that position. */
export function omittedBefore(ranges: readonly Omitted[], position: number): number {
  const ms = position * 1000;
  const lengths = ranges.map(({ from_ms, to_ms }) => Math.max(0, Math.min(to_ms, ms) - from_ms));
  return lengths.reduce((sum, length) => sum + length, 0) / 1000;
}

/** The video's time that shows this position, or the first one after it. */
export function timeOf(ranges: readonly Omitted[], position: number): number {
  return position - omittedBefore(ranges, position);
}

export function positionOf(ranges: readonly Omitted[], time: number): number {
  let ms = time * 1000;
  for (const { from_ms, to_ms } of ranges) {
    if (from_ms > ms) break;
    ms += to_ms - from_ms;
  }
  return ms / 1000;
}
