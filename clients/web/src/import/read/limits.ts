// docs/reference/videos/exports.md states these limits.

/** Of what is read. */
export const LIMITS = {
  /** Files and entries of one choice. */
  entries: 100_000,
  /** A ZIP file, and each of its entries, may be so many times larger when unpacked. */
  expansion: 100,
  /** Tables repeat their texts and compress far better, so small sizes are exempt. */
  freeEntryBytes: 64 << 20,
  freeArchiveBytes: 256 << 20,
  /** One CSV or JSON file. */
  textBytes: 64 << 20,
  /** All CSV files, whose rows stay in memory. */
  allTextBytes: 256 << 20,
  /** Cells or JSON values: of one file, and of all that stay in memory. */
  values: 4_000_000,
  /** Of a table, or of a list in a JSON file. */
  rows: 100_000,
  columns: 1000,
  /** A thumbnail, or a file of captions. */
  sideFileBytes: 32 << 20,
  /** Entries whose names leave no doubt are inflated for their durations up to this total. */
  measuredBytes: 1 << 30,
  /** The files that are offered for one video. */
  candidates: 50,
};

/** Of what a node accepts. Texts count in code points. */
export const SITE_LIMITS = {
  title: 140,
  description: 5000,
  chapters: 200,
  captions: 16,
  collectionVideos: 2000,
  sourceBytes: 128,
  firstDateMs: Date.UTC(1800, 0, 1),
  futureMs: 36 * 3_600_000,
};
