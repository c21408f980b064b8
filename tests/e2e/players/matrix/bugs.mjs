// The players' own faults, as docs/reference/hls/players.md lists them. Each excuses one check of
// one player in the rows that name it.

/** GStreamer restarts its times at EXT-X-ENDLIST, and so misses the segments that came with it. */
export const LIVE = { GStreamer: { missesEnd: true } };

export const LIVE_CUT = {
  /** It never finds its place in a playlist that shares no segment with the previous one. */
  GStreamer: { mayHang: true },
  /** It reports the 410 for a cut part, and then plays on. */
  Shaka: { reports: / 410$/ },
};
