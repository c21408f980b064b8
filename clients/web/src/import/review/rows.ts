// The videos of the chosen files, and which of them the import takes.
import type { Import, Upload } from '../../net/api';
import type { Video } from '../read';
import type { Reading } from '../reading';
import { refusalsIn } from '../run/conversions';

/** `audience` is the present one of a published video. */
export type Known = Import & { audience?: string };

export interface Row {
  video: Video;
  /** What the channel has of it already. */
  known?: Known;
  /** The nodes have refused this file before. */
  refused?: Upload;
  /** A file that belongs to no video of the export. Only the owner selects those. */
  isLoose: boolean;
  /** A loose file that fits a video without a file. */
  isCandidate: boolean;
  /** It is missing among imported videos, or is a draft among published ones. */
  isOlder: boolean;
  /** It is older and missing, so the owner may have erased it on purpose. */
  isGap: boolean;
  isImportable: boolean;
  isSelected: boolean;
  /** The owner can name its file, or has done so. */
  isPairable: boolean;
}

export interface Selection {
  ticks: Map<string, boolean>;
  /** Empty: all. */
  oldChannel: string;
}

const hasAllBytes = (known?: Import) => known !== undefined && known.state !== 'receiving';

export function rowsOf(
  { archive, loose, choices }: Pick<Reading, 'archive' | 'loose' | 'choices'>,
  imports: Map<string, Known>,
  { ticks, oldChannel }: Selection,
  uploads: Upload[] = [],
): Row[] {
  const newestOf = (counts: (known?: Import) => boolean) =>
    archive.videos
      .filter((video) => counts(imports.get(video.source)))
      .reduce((most, { dateMs }) => Math.max(most, dateMs ?? -Infinity), -Infinity);
  const importedMs = newestOf(hasAllBytes);
  const publishedMs = newestOf((known) => known?.draft === false);
  const candidates = new Set(
    archive.videos.flatMap((video) => (video.file ? [] : video.candidates)),
  );
  const refusedUploadOf = refusalsIn(uploads);
  const rowOf = (video: Video, isLoose: boolean): Row => {
    const known = imports.get(video.source);
    const isImportable = known?.state !== 'trashed' && (hasAllBytes(known) || Boolean(video.file));
    const isSelected = isImportable && (ticks.get(video.source) ?? !isLoose);
    const mayFindFile = !video.file && loose.length > 0 && !hasAllBytes(known);
    const isPairable = mayFindFile || choices.pairs?.[video.source] !== undefined;
    const refused = known ? undefined : refusedUploadOf(video);
    const isOlder = !refused && (video.dateMs ?? Infinity) < (known ? publishedMs : importedMs);
    const isGap = isImportable && !known && isOlder;
    const isCandidate = isLoose && candidates.has(video.file!);
    const marks = { isLoose, isCandidate, isOlder, isGap };
    return { video, known, refused, ...marks, isImportable, isSelected, isPairable };
  };
  const videos = archive.videos.filter((video) => !oldChannel || video.channel === oldChannel);
  // Copies of one file have one source.
  const files = [...new Map(loose.map((video) => [video.source, video])).values()];
  return [...videos.map((video) => rowOf(video, false)), ...files.map((file) => rowOf(file, true))];
}

export function needsAttention({
  video,
  known,
  refused,
  isLoose,
  isGap,
  isPairable,
}: Row): boolean {
  if (hasAllBytes(known)) return false;
  return Boolean(refused) || isLoose || isGap || isPairable || video.problems.length > 0;
}

export interface Totals {
  /** The selected videos that the channel lacks, and their bytes. */
  videos: number;
  bytes: number;
  /** Without unfinished uploads, whose storage is reserved. */
  newBytes: number;
  largest: number;
  /** The selected videos that the channel has. */
  existing: number;
}

export function totalsOf(rows: Row[]): Totals {
  const totals = { videos: 0, bytes: 0, newBytes: 0, largest: 0, existing: 0 };
  for (const { video, known } of rows.filter((row) => row.isSelected)) {
    if (hasAllBytes(known)) {
      totals.existing++;
      continue;
    }
    const { size } = video.file!;
    totals.videos++;
    totals.bytes += size;
    totals.newBytes += known ? 0 : size;
    totals.largest = Math.max(totals.largest, size);
  }
  return totals;
}
