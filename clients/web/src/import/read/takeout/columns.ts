// Tells Takeout's tables and their columns apart, by their values and by words of their headers.
import { isDate } from '../dates';
import { stemOf } from '../files/names';
import type { Columns, Role, SourceFile } from '../types';
import { CHANNEL_ID, idIn, PLAYLIST_ID, VIDEO_ID, type Sheet } from './sheet';
import { keyOf, withoutCounter } from './titles';
import { isHeaderOf, privacyOfWord } from './words';

export interface Column {
  index: number;
  header: string;
  /** The cells of the first rows that are not empty. */
  values: string[];
}

const SAMPLE_ROWS = 200;
/** A name that is cut still has so many characters of its title's key. */
const KEY_START = 16;
const ANY_ID = /^[\w-]{1,64}$/;

export function columnsOf({ headers, rows }: Sheet): Column[] {
  const sample = rows.slice(0, SAMPLE_ROWS);
  return headers.map((header, index) => ({
    index,
    header,
    values: sample.map((row) => row.cells[index]).filter(Boolean),
  }));
}

function mostly({ values }: Column, test: (value: string) => unknown): boolean {
  return values.length > 0 && values.filter((value) => test(value)).length * 2 >= values.length;
}

export const hasIds = (column: Column, id: RegExp) => mostly(column, (v) => id.test(idIn(v)));
/** A number alone can be a spreadsheet's date, but also a duration. */
export const hasDates = (c: Column) => mostly(c, (v) => !/^[\d.,]{1,7}$/.test(v) && isDate(v));
/** Such as "Tag 1", and the segments of the table of texts. */
export const isNumbered = ({ header }: Column) => /\d/.test(header);

/** "Title (Original) Language" is no title. */
export function headed(columns: Column[], role: Role): Column[] {
  return columns.filter(
    ({ header }) => isHeaderOf(role, header) && !isHeaderOf('language', header),
  );
}

export function videoIdColumn(columns: Column[]): Column | undefined {
  const named = headed(columns, 'id').filter(
    (column) => !isHeaderOf('channel', column.header) && !hasIds(column, CHANNEL_ID),
  );
  const first = columns.find((column) => column.values.length > 0);
  return (
    named.find((column) => hasIds(column, VIDEO_ID)) ??
    named.find((column) => hasIds(column, ANY_ID)) ??
    (first && hasIds(first, VIDEO_ID) ? first : undefined)
  );
}

export function playlistIdColumn(columns: Column[]): Column | undefined {
  const isNamed = (c: Column) => isHeaderOf('id', c.header) && isHeaderOf('playlist', c.header);
  const first = columns.find((column) => column.values.length > 0);
  return columns.find(isNamed) ?? (first && hasIds(first, PLAYLIST_ID) ? first : undefined);
}

export function privacyColumn(columns: Column[]): Column | undefined {
  const plain = columns.filter((column) => !isNumbered(column));
  const byValues = plain.filter((column) => mostly(column, privacyOfWord));
  const [named] = headed(byValues, 'privacy');
  if (named || byValues.length === 1) return named ?? byValues[0];
  return headed(plain, 'privacy').find((column) => !hasDates(column));
}

export function keyStartsOf(files: SourceFile[]): Set<string> {
  return new Set(files.map((f) => keyOf(withoutCounter(stemOf(f.name))).slice(0, KEY_START)));
}

/** The one column that has the most names of files. */
function columnOfNames(columns: Column[], names: Set<string>): Column | undefined {
  const isName = (value: string) => keyOf(value) && names.has(keyOf(value).slice(0, KEY_START));
  const counts = columns.map(({ values }) => new Set(values.filter(isName)).size);
  const most = Math.max(0, ...counts);
  const best = columns.filter((_, i) => counts[i] === most);
  return most > 0 && best.length === 1 ? best[0] : undefined;
}

/** In each language, the title and the description have the same word in brackets. */
function descriptionColumn(columns: Column[], title: Column | undefined): Column | undefined {
  const bracketOf = (column?: Column) => /\([^()]+\)$/.exec(column?.header ?? '')?.[0];
  const isLanguage = (column: Column) => mostly(column, (v) => /^[a-z]{2}([-_]\w+)?$/.test(v));
  const alike = columns.filter((c) => bracketOf(c) && bracketOf(c) === bracketOf(title));
  const long = columns.filter((c) => c.values.some((v) => v.length > 100 || v.includes('\n')));
  return (
    headed(columns, 'description')[0] ??
    alike.find((column) => !isLanguage(column)) ??
    (long.length === 1 ? long[0] : undefined)
  );
}

export interface Recognised {
  columns: Columns;
  /** The roles that the owner must assign. */
  missing: Role[];
  /** It has what only the table of videos has. Others have ids and titles too. */
  isCertain: boolean;
  hasNames: boolean;
}

export function recognise(sheet: Sheet, names: Set<string>): Recognised {
  const all = columnsOf(sheet);
  const columns: Columns = {};
  let free = all.filter((column) => !isNumbered(column));
  const assign = (role: Role, column: Column | undefined) => {
    if (column) columns[role] = column.index;
    free = free.filter((other) => other !== column);
    return column;
  };
  const id = assign('id', videoIdColumn(all));
  const channel = free.find((column) => hasIds(column, CHANNEL_ID));
  free = free.filter((column) => column !== channel && !isHeaderOf('channel', column.header));

  const titled = headed(free, 'title');
  const byNames = columnOfNames(titled.length > 0 ? titled : free, names);
  const title = assign('title', byNames ?? titled[0]);
  assign('description', descriptionColumn(free, title));
  assign('privacy', privacyColumn(free));

  const mayBeDate = (column: Column) => column.values.length === 0 || mostly(column, isDate);
  const dateNamed = (role: Role) => headed(free, role).find(mayBeDate) ?? headed(free, role)[0];
  assign('published', dateNamed('published'));
  assign('created', dateNamed('created'));
  assign('duration', headed(free, 'duration')[0]);
  // Takeout has the time of the upload before that of the publication.
  if (columns.created === undefined) assign('created', free.find(hasDates));
  if (columns.published === undefined) assign('published', free.find(hasDates));
  const isMilliseconds = (column: Column) => mostly(column, (value) => /^\d+000$/.test(value));
  if (columns.duration === undefined) assign('duration', free.find(isMilliseconds));

  const isForeign = titled.length === 0 && free.some((column) => column.values.length > 0);
  const needed: Role[] = isForeign ? ['id', 'title', 'description', 'privacy'] : ['id', 'title'];
  const has = (role: Role) => columns[role] !== undefined;
  const isFirst = id !== undefined && all.slice(0, id.index).every((c) => c.values.length === 0);
  const isCertain =
    (has('privacy') && (has('id') || has('duration')) && all.length > 2) ||
    (isFirst && (channel !== undefined || has('duration')) && all.length > 3) ||
    (has('id') && titled.length > 0 && has('description'));
  const missing = needed.filter((role) => !has(role));
  return { columns, missing, isCertain, hasNames: has('id') && byNames !== undefined };
}
