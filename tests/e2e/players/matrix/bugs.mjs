// The players' own faults, as docs/reference/hls/players.md lists them. Each excuses one check of
// one player in the rows that name it.

export const LIVE = {
  /** It restarts its times at EXT-X-ENDLIST, and so misses the segments that came with that. */
  GStreamer: { missesEnd: true },
  /** It shows the last frames, but stays open if it had loaded them before EXT-X-ENDLIST. */
  'video.js': { mayStayOpen: true },
};

export const LIVE_CUT = {
  ...LIVE,
  /** It never finds its place in a playlist that shares no segment with the previous one. */
  GStreamer: { mayHang: true },
  /** It reports the 410 for a cut part, and then plays on. */
  Shaka: { reports: / 410$/ },
};
