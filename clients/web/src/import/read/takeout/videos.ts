// Google Takeout: the tables in `video metadata/`, and the files in `videos/`. The names of folders
// and tables are translated, so only their contents count.
import { chaptersIn } from '../chapters';
import { isDate, orderOf, parseDate } from '../dates';
import { isVideo } from '../files/names';
import type { Choices, Columns, DateOrder, Privacy, Problem, Reading, Role } from '../types';
import type { SourceFile, Table, Video } from '../types';
import { groupBy } from '../values';
import { newVideo, sourceOf, youTubeUrls } from '../video';
import { columnsOf, hasIds, headed, isNumbered, keyStartsOf, recognise } from './columns';
import { videoIdColumn, type Recognised } from './columns';
import { match } from './match';
import { listsPlaylists, readPlaylists } from './playlists';
import { CHANNEL_ID, idIn, VIDEO_ID, type Row, type Sheet } from './sheet';
import { privacyOfWord } from './words';

export interface TakeoutReading extends Reading {
  tables: Table[];
  /** With their `durationMs`, another reading may match more files. */
  inDoubt: SourceFile[];
}

const QUESTIONS_MAX = 20;

const UNIT_MS: Record<string, number> = { h: 3_600_000, m: 60_000, s: 1000 };

/** Older tables have "1 minute 33 seconds" or "0:01:33". */
function spelledMs(cell: string): number | undefined {
  if (/^\d+(:\d\d){1,2}$/.test(cell)) {
    return cell.split(':').reduce((sum, part) => sum * 60 + Number(part), 0) * 1000;
  }
  const parts = [...cell.slice(0, 80).matchAll(/([\d.]+) ?(h|m(?!s|illi)|s)/gi)];
  if (parts.length === 0) return undefined;
  return parts.reduce((sum, [, count, unit]) => sum + +count * UNIT_MS[unit.toLowerCase()], 0);
}

/** Milliseconds are whole, so "93.000" and "93,000" are both 93 s. */
function durationOf(given: string): number | undefined {
  const cell = given.normalize('NFKC').replace(/ ?ms$/, '');
  const grouped = /^(\d{1,3}(?:[.,'’\s]\d{3})+)(?:[.,]\d\d?)?$/.exec(cell)?.[1];
  const ms = spelledMs(cell) ?? Number(grouped?.replace(/\D/g, '') ?? cell.replace(',', '.'));
  return ms > 0 && Number.isFinite(ms) ? Math.round(ms) : undefined;
}

/** Turns rows into videos, and collects the questions for the owner. */
class Rows {
  readonly problems: Problem[] = [];
  /** They have no id, but their files must not go to other videos with their titles. */
  readonly nameless: Video[] = [];
  private readonly unknownWords = new Set<string>();
  private readonly meanings: Map<string, Privacy>;
  private asksForOrder = false;

  constructor(private readonly choices: Choices) {
    this.meanings = new Map(Object.entries(choices.privacy ?? {}));
  }

  privacyOf(word: string): Privacy {
    const privacy = privacyOfWord(word) ?? this.meanings.get(word);
    const isNew = word !== '' && !this.unknownWords.has(word);
    if (!privacy && isNew && this.unknownWords.size < QUESTIONS_MAX) {
      this.unknownWords.add(word);
      this.problems.push({ code: 'unknown_privacy', detail: word });
    }
    // An unknown word may mean private, so it must not yield to another export's `public`.
    return privacy ?? (word === '' ? 'unknown' : 'private');
  }

  videosOf(sheet: Sheet, columns: Columns): Video[] {
    const cell = (row: Row, role: Role) => row.cells[columns[role] ?? -1] ?? '';
    const all = columnsOf(sheet);
    const idColumn = all[columns.id ?? -1];
    if (!idColumn) return [];
    const validId = hasIds(idColumn, VIDEO_ID) ? VIDEO_ID : /^[\w-]{1,64}$/;
    const channel = all.find((column) => hasIds(column, CHANNEL_ID));
    const dates = sheet.rows.flatMap((row) => [cell(row, 'published'), cell(row, 'created')]);
    const order = orderOf(dates) ?? this.choices.dateOrder;
    const videos: Video[] = [];
    for (const row of sheet.rows) {
      const id = idIn(cell(row, 'id'));
      const video = newVideo({
        source: sourceOf('youtube', id),
        title: cell(row, 'title'),
        description: cell(row, 'description'),
        oldUrls: youTubeUrls(id),
        durationMs: durationOf(cell(row, 'duration')),
        channel: (channel && row.cells[channel.index]) || undefined,
      });
      const place = { file: sheet.file.path, detail: String(row.number) };
      if (row.isDamaged || !validId.test(id)) {
        this.problems.push({ code: row.isDamaged ? 'damaged' : 'bad_row', ...place });
        this.nameless.push(video);
        continue;
      }
      video.privacy = this.privacyOf(cell(row, 'privacy'));
      this.setDate(video, [cell(row, 'published'), cell(row, 'created')], order);
      videos.push(video);
    }
    return videos;
  }

  /** A video that was never published has no such date, or a scheduled one. */
  private setDate(video: Video, cells: string[], order: DateOrder | undefined): void {
    const isPast = (ms = 1) => ms > 0 && ms <= Date.now();
    const texts = cells.filter(Boolean);
    const text = texts.find((t) => isDate(t) && isPast(parseDate(t, order))) ?? texts[0];
    if (text === undefined) return;
    video.dateMs = parseDate(text, order);
    if (!isDate(text)) {
      video.problems.push({ code: 'bad_date', detail: text.slice(0, 80) });
    } else if (video.dateMs === undefined && !this.asksForOrder) {
      this.asksForOrder = true;
      this.problems.push({ code: 'date_order', detail: text });
    }
  }
}

/** `video texts.csv` has titles and descriptions in numbered segments. */
function addTexts(videos: Video[], sheets: Sheet[]): void {
  const bySource = groupBy(videos, (video) => video.source);
  for (const sheet of sheets) {
    const all = columnsOf(sheet);
    const id = videoIdColumn(all);
    const segments = headed(all.filter(isNumbered), 'description');
    if (!id || segments.length === 0) continue;
    for (const { cells, isDamaged } of sheet.rows) {
      const [video] = bySource.get(sourceOf('youtube', idIn(cells[id.index]))) ?? [];
      const parts = segments.map(({ index }) => cells[index]).filter(Boolean);
      if (video && !isDamaged) video.description ||= parts.join(' ');
    }
  }
}

function tablesOfVideos(sheets: Sheet[], files: SourceFile[]): [Sheet, Recognised][] {
  const names = keyStartsOf(files);
  const all = sheets
    .filter((sheet) => !listsPlaylists(sheet))
    .map((sheet): [Sheet, Recognised] => [sheet, recognise(sheet, names)]);
  const certain = all.filter(([, found]) => found.isCertain);
  return certain.length > 0 ? certain : all.filter(([, found]) => found.hasNames);
}

/** A video can be in two tables. Its rows must not compete for its file. */
function attachFiles(videos: Video[], nameless: Video[], files: SourceFile[]): SourceFile[] {
  const copies = groupBy(videos, (video) => video.source);
  const firsts = [...copies.values()].map(([first]) => first);
  const matches = match([...firsts, ...nameless.filter((row) => row.title)], files);
  for (const video of firsts) {
    video.file = matches.files.get(video);
    video.candidates = matches.candidates.get(video) ?? [];
    if (video.file) continue;
    video.problems.push({ code: video.candidates.length > 0 ? 'ambiguous' : 'no_file' });
  }
  return matches.inDoubt;
}

export function readTakeout(
  sheets: Sheet[],
  media: SourceFile[],
  choices: Choices,
): TakeoutReading {
  // Audio files are uploads to YouTube Music.
  const files = media.filter((file) => isVideo(file.name));
  const found = new Map(tablesOfVideos(sheets, files));
  const rows = new Rows(choices);
  const tables: Table[] = [];
  const videos = [...found].flatMap(([sheet, recognised]) => {
    const { id, path } = sheet.file;
    const columns = { ...recognised.columns, ...choices.columns?.[id] };
    const missing = recognised.missing.filter((role) => columns[role] === undefined);
    const needsOwner = missing.length > 0 && sheet.rows.length > 0;
    if (needsOwner) rows.problems.push({ code: 'columns', file: path, detail: missing.join(',') });
    const samples = sheet.rows.slice(0, 3).map((row) => row.cells);
    tables.push({ id, path, headers: sheet.headers, samples, columns, needsOwner });
    return rows.videosOf(sheet, columns);
  });
  const others = sheets.filter((sheet) => !found.has(sheet));
  addTexts(videos, others);
  for (const video of videos) video.chapters = chaptersIn(video.description);

  const inDoubt = attachFiles(videos, rows.nameless, files);
  const playlists = readPlaylists(others, [...found.keys()], (word) => rows.privacyOf(word));
  const problems = [...rows.problems, ...playlists.problems];
  return { videos, byName: videos, collections: playlists.collections, problems, tables, inDoubt };
}
