// What the readers make of another site's export.

export type Kind = 'takeout' | 'peertube' | 'ytdlp';

/** `private` and `unknown` stay drafts. */
export type Privacy = 'public' | 'unlisted' | 'users' | 'private' | 'unknown';

/** Why a file's bytes can't be read. */
export type Fault =
  'damaged' | 'encrypted' | 'compression' | 'expands' | 'too_large' | 'unreadable';

export type ProblemCode =
  | Fault
  | 'nothing_found'
  | 'not_zip'
  | 'old_browser'
  | 'too_many_files'
  | 'missing_part'
  | 'foreign_videos'
  | 'no_table'
  | 'no_video_files'
  | 'columns'
  | 'bad_row'
  | 'date_order'
  | 'unknown_privacy'
  | 'ambiguous_playlist'
  | 'unfinished'
  | 'no_file'
  | 'ambiguous'
  | 'other_duration'
  | 'unverified'
  | 'live'
  | 'bad_date'
  | 'shortened'
  | 'no_thumbnail'
  | 'no_captions';

export interface Problem {
  code: ProblemCode;
  file?: string;
  detail?: string;
}

/** A file on the disk, or an entry of a ZIP file. `openPieces` and `readWhole` read both. */
export interface SourceFile {
  /** It is unique, and stays the same when more files are chosen. */
  id: string;
  path: string;
  name: string;
  /** The name of its ZIP file. */
  archive?: string;
  size: number;
  /** It is read if only its name links the file to a video. */
  durationMs?: number;
  /** Of its first bytes. It is read if the file belongs to no video. */
  headHash?: number;
  /** A fault that is known without reading the file. */
  fault?: Fault;
  /** The chunks belong to the caller. They end with an error if the checksum is wrong. */
  content: Blob | (() => AsyncGenerator<Uint8Array<ArrayBuffer>>);
}

export interface Chapter {
  at_ms: number;
  title: string;
}

export interface Track {
  language: string;
  file: SourceFile;
}

export interface Video {
  /** Such as `youtube:ID`. A video has the same source in each kind of export. */
  source: string;
  title: string;
  description: string;
  dateMs?: number;
  durationMs?: number;
  /** The export's duration, if `durationMs` is that of the file instead. */
  statedMs?: number;
  privacy: Privacy;
  chapters: Chapter[];
  /** The first is the usual one. */
  oldUrls: string[];
  channel?: string;
  /** Without it, `problems` has the reason. */
  file?: SourceFile;
  /** The files among which the owner must choose. */
  candidates: SourceFile[];
  thumbnail?: SourceFile;
  captions: Track[];
  problems: Problem[];
}

export interface Collection {
  source: string;
  title: string;
  description: string;
  /** A private playlist can list public videos. */
  privacy: Privacy;
  /** Their sources, in order. */
  videos: string[];
  /** So many entries are not in the export. */
  foreign: number;
}

export type Role =
  'id' | 'title' | 'description' | 'privacy' | 'published' | 'created' | 'duration';

/** Indexes of headers. `null` says that the table has no such column. */
export type Columns = Partial<Record<Role, number | null>>;

/** One of Takeout's tables of videos. */
export interface Table {
  id: string;
  path: string;
  headers: string[];
  samples: string[][];
  columns: Columns;
  needsOwner: boolean;
}

export type DateOrder = 'dmy' | 'mdy';

/** The owner's answers to what the readers don't guess. */
export interface Choices {
  /** From a video's source to a file's id. */
  pairs?: Record<string, string | null>;
  /** By a table's id. */
  columns?: Record<string, Columns>;
  dateOrder?: DateOrder;
  /** By the `detail` of a problem `unknown_privacy`. */
  privacy?: Record<string, Privacy>;
}

export interface Archive {
  kinds: Kind[];
  /** The oldest is first. */
  videos: Video[];
  collections: Collection[];
  /** Media files that belong to no video. */
  looseFiles: SourceFile[];
  tables: Table[];
  problems: Problem[];
}

/** The result of one reader. It can have a video twice, and texts beyond Weir's limits. */
export interface Reading {
  videos: Video[];
  /** Those of `videos` whose files were found by their titles, not by their ids. */
  byName?: Video[];
  collections: Omit<Collection, 'foreign'>[];
  problems: Problem[];
}
