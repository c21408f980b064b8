// Takeout's playlists: one table lists them, and `TITLE-videos.csv` has the videos of each.
import { folderOf, stemOf } from '../files/names';
import type { Privacy, Problem, Reading } from '../types';
import { sourceOf } from '../video';
import { columnsOf, hasDates, hasIds, headed, isNumbered, playlistIdColumn } from './columns';
import { privacyColumn, videoIdColumn, type Column } from './columns';
import { CHANNEL_ID, idIn, VIDEO_ID, type Sheet } from './sheet';
import { keyOf, spellsWhole, TitleIndex, withoutCounter } from './titles';

type Playlist = Reading['collections'][number];
type Names = TitleIndex<{ title: string }>;

const CUT_CHARACTERS_MIN = 40;
const playlistSource = (id: string) => sourceOf('youtube', `playlist/${id}`);
const videoSource = (cell?: string) => sourceOf('youtube', idIn(cell));

export const listsPlaylists = (sheet: Sheet) => playlistIdColumn(columnsOf(sheet)) !== undefined;

/** In an unknown language, it is the one column whose values begin the names of files. */
function titleColumn(columns: Column[], files: Names): Column | undefined {
  const [named] = headed(columns, 'title');
  if (named) return named;
  const isName = (value: string) => keyOf(value) && files.longerThan(value, 0).length > 0;
  const counts = columns.map(({ values }) => new Set(values.filter(isName)).size);
  return Math.max(...counts) > 0 ? columns[counts.indexOf(Math.max(...counts))] : undefined;
}

function playlistsIn(sheet: Sheet, files: Names, privacyOf: (word: string) => Privacy) {
  const all = columnsOf(sheet);
  const id = playlistIdColumn(all)!;
  const free = all.filter((c) => c !== id && !isNumbered(c) && !hasIds(c, CHANNEL_ID));
  const title = titleColumn(free, files);
  const [description] = headed(free, 'description');
  const privacy = privacyColumn(free.filter((c) => c !== title && c !== description));
  const playlists: Playlist[] = [];
  for (const { cells, isDamaged } of sheet.rows) {
    const cell = (column?: Column) => (column && cells[column.index]) ?? '';
    if (cell(title) === '') {
      // Older exports have one file for each playlist, with its videos below its own row.
      const isVideo = VIDEO_ID.test(idIn(cell(id)));
      if (isVideo) playlists[playlists.length - 1]?.videos.push(videoSource(cell(id)));
      continue;
    }
    playlists.push({
      source: playlistSource(cell(id)),
      title: cell(title),
      description: cell(description) === '(null)' ? '' : cell(description),
      privacy: isDamaged ? 'unknown' : privacyOf(cell(privacy)),
      videos: [],
    });
  }
  // "Uploads from …" lists the whole channel.
  return playlists.filter(({ source }) => !source.startsWith(playlistSource('UU')));
}

/** The column of ids, if the sheet is beside the playlists, or has only ids and times. */
function memberColumn(sheet: Sheet, folders: Set<string>): Column | undefined {
  const all = columnsOf(sheet);
  const id = videoIdColumn(all);
  if (folders.has(folderOf(sheet.file.path))) return id;
  const others = all.filter((column) => column !== id && column.values.length > 0);
  return others.length === 1 && hasDates(others[0]) ? id : undefined;
}

/** The word "videos" is translated, and may be cut. The likeliest title is first. */
function titlesIn(name: string): string[] {
  const titles = [
    name.replace(/ ?[-–] ?[^-–]{0,20}$/, ''),
    name.replace(/ \S{1,12}$|の動画$/, ''),
    name,
    name.replace(/^\S{1,12} (?:d[aei] |in |[-–] )?(?:playlist )?/, ''),
  ];
  return [...new Set(titles)].filter(Boolean);
}

function playlistsNamed(name: string, index: TitleIndex<Playlist>): Playlist[] {
  const isCut = [...name].length >= CUT_CHARACTERS_MIN;
  const longer = isCut ? index.longerThan(name, 2) : [];
  // A cut name may have lost its suffix, so all of it can be the title.
  const whole = isCut ? [...index.named(name), ...longer] : [];
  if (whole.length > 0) return whole;
  for (const title of titlesIn(name)) {
    const named = index.named(title).slice(0, 100);
    const exact = named.filter((playlist) => spellsWhole(title, playlist.title));
    if (named.length > 0) return exact.length > 0 ? exact : named;
  }
  return [];
}

/** `tables` are those of videos, and `sheets` are all others. */
export function readPlaylists(
  sheets: Sheet[],
  tables: Sheet[],
  privacyOf: (word: string) => Privacy,
): Omit<Reading, 'videos'> {
  const lists = new Set(sheets.filter(listsPlaylists));
  const others = sheets.filter((sheet) => !lists.has(sheet));
  const names = new TitleIndex(others.map((sheet) => ({ title: stemOf(sheet.file.name) })));
  const folders = new Set([...lists].map((sheet) => folderOf(sheet.file.path)));
  for (const sheet of tables) folders.delete(folderOf(sheet.file.path)); // all tables are in one
  const collections = [...lists].flatMap((sheet) => playlistsIn(sheet, names, privacyOf));
  const index = new TitleIndex([...new Map(collections.map((p) => [p.source, p])).values()]);
  const problems: Problem[] = [];
  // `Title-videos(1).csv` continues `Title-videos.csv`.
  const order = new Intl.Collator('en', { numeric: true });
  others.sort((a, b) => order.compare(stemOf(a.file.path), stemOf(b.file.path)));
  for (const sheet of others) {
    const id = memberColumn(sheet, folders);
    if (!id) continue;
    const videos = sheet.rows.map((row) => videoSource(row.cells[id.index]));
    const name = stemOf(sheet.file.name);
    const found = playlistsNamed(withoutCounter(name), index);
    if (found.length === 1) {
      collections.push({ ...found[0], videos });
      continue;
    }
    if (found.length > 1) problems.push({ code: 'ambiguous_playlist', file: sheet.file.path });
    const title = titlesIn(withoutCounter(name))[0] ?? name;
    const source = playlistSource(name);
    collections.push({ source, title, description: '', privacy: 'unknown', videos });
  }
  return { collections, problems };
}
