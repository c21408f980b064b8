// The videos of the chosen files, and which of them the import takes.
import type { Import } from '../../net/api';
import type { Video } from '../read';
import type { Reading } from '../reading';

export interface Row {
  video: Video;
  /** What the channel has of it already. */
  known?: Import;
  /** A file that belongs to no video of the export. Only the owner selects those. */
  isLoose: boolean;
  /** It is missing among published videos, so the owner may have erased it on purpose. */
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
  imports: Map<string, Import>,
  { ticks, oldChannel }: Selection,
): Row[] {
  const newestMs = archive.videos
    .filter((video) => imports.get(video.source)?.draft === false)
    .reduce((most, { dateMs }) => Math.max(most, dateMs ?? -Infinity), -Infinity);
  const rowOf = (video: Video, isLoose: boolean): Row => {
    const known = imports.get(video.source);
    const isImportable = known?.state !== 'trashed' && (hasAllBytes(known) || Boolean(video.file));
    const isSelected = isImportable && (ticks.get(video.source) ?? !isLoose);
    const mayFindFile = !video.file && loose.length > 0 && !hasAllBytes(known);
    const isPairable = mayFindFile || choices.pairs?.[video.source] !== undefined;
    const isGap = isImportable && !known && (video.dateMs ?? Infinity) < newestMs;
    return { video, known, isLoose, isGap, isImportable, isSelected, isPairable };
  };
  const videos = archive.videos.filter((video) => !oldChannel || video.channel === oldChannel);
  // Copies of one file have one source.
  const files = [...new Map(loose.map((video) => [video.source, video])).values()];
  return [...videos.map((video) => rowOf(video, false)), ...files.map((file) => rowOf(file, true))];
}

export function needsAttention({ video, known, isLoose, isGap, isPairable }: Row): boolean {
  return !hasAllBytes(known) && (isLoose || isGap || isPairable || video.problems.length > 0);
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
