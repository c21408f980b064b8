// A CSV file as headers and rows, also after a spreadsheet has saved it again.
import Papa from 'papaparse';
import { isDate } from '../dates';
import { ReadError } from '../files/pieces';
import { LIMITS } from '../limits';
import type { SourceFile } from '../types';
import { isHeaderOf } from './words';

export interface Row {
  /** As a spreadsheet shows it. */
  number: number;
  cells: string[];
  /** Its quotes are wrong, or it has more cells than the header. So its cells may have moved. */
  isDamaged: boolean;
}

export interface Sheet {
  file: SourceFile;
  headers: string[];
  rows: Row[];
}

const SEPARATORS = [',', ';', '\t', '|'];
const TOP_ROWS = 30;
const TOP_CHARACTERS = 256 << 10;

export const VIDEO_ID = /^[\w-]{11}$/;
export const CHANNEL_ID = /^UC[\w-]{22}$/;
export const PLAYLIST_ID = /^(PL|FL|LL|UU|OL|RD)[\w-]{10,}$/;

/** A spreadsheet takes an id that begins with a minus for a formula, or protects it. */
export const idIn = (cell = '') => cell.replace(/^['=]/, '').replace(/^"(.*)"$/, '$1');

const isId = (cell: string) => [VIDEO_ID, PLAYLIST_ID].some((id) => id.test(idIn(cell)));
const filled = (cells: string[]) => cells.filter(Boolean).length;

function parse(text: string, delimiter: string, preview: number): Row[] {
  const { data, errors } = Papa.parse(text, { delimiter, newline: '\n', preview });
  const damaged = new Set(errors.map((error) => error.row));
  return data.map((cells, i) => ({
    number: i + 1,
    cells: cells.map((cell) => cell.trim()),
    isDamaged: damaged.has(i),
  }));
}

/** Descriptions are full of commas and semicolons. Only the right one sets ids apart. */
function separatorOf(text: string): string {
  const top = text.slice(0, TOP_CHARACTERS);
  const scores = SEPARATORS.map((separator) => {
    const rows = parse(top, separator, TOP_ROWS).filter(({ cells }) => cells.length > 1);
    return rows.filter(({ cells }) => cells.some((c) => isId(c) || isHeaderOf('id', c))).length;
  });
  return SEPARATORS[scores.indexOf(Math.max(...scores))];
}

/** Titles may stand above it. -1: the first row is already a video. */
function headerIndex(rows: Row[]): number {
  const top = rows.slice(0, TOP_ROWS).map((row) => row.cells);
  const isData = (cells: string[]) => cells.some(isId) && cells.some(isDate);
  const firstData = top.findIndex(isData);
  const above = firstData < 0 ? top : top.slice(0, firstData);
  const named = above.filter((cells) => cells.some((cell) => isHeaderOf('id', cell)));
  const candidates = named.length > 0 ? named : above;
  const most = Math.max(...candidates.map(filled));
  return top.indexOf(candidates.find((cells) => filled(cells) === most)!);
}

/** undefined: it is empty, or too wide to be one of Takeout's. */
export function parseSheet(file: SourceFile, text: string): Sheet | undefined {
  const lines = text.replace(/\r+\n?/g, '\n').replace(/\p{Cc}$/u, '');
  const all = parse(lines, separatorOf(lines), LIMITS.rows + 2);
  if (all.length > LIMITS.rows + 1) throw new ReadError('too_large', file.path);
  const rows = all.filter(({ cells }) => cells.some(Boolean));
  if (rows.length === 0) return undefined;
  const at = headerIndex(rows);
  const headers = at < 0 ? rows[0].cells.map(() => '') : rows[at].cells;
  if (headers.length > LIMITS.columns) return undefined;
  const isHeaderAgain = ({ cells }: Row) => headers.every((header, i) => cells[i] === header);
  const body = rows.slice(at + 1).filter((row) => !isHeaderAgain(row));
  for (const row of body) row.isDamaged ||= row.cells.slice(headers.length).some(Boolean);
  return { file, headers, rows: body };
}
