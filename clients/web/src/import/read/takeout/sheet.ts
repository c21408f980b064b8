// A CSV file as headers and rows, also after a spreadsheet has saved it again.
import Papa from 'papaparse';
import { isDate } from '../dates';
import { ReadError } from '../files/pieces';
import { countOf } from '../files/text';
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
  /** About so many cells stay in memory. */
  size: number;
}

const SEPARATORS = [',', ';', '\t', '|'];
const TOP_ROWS = 30;
const TOP_CHARACTERS = 256 << 10;
/** Each may parse the rest of the file again. */
const RESTARTS_MAX = 50;

export const VIDEO_ID = /^[\w-]{11}$/;
export const CHANNEL_ID = /^UC[\w-]{22}$/;
export const PLAYLIST_ID = /^(PL|FL|LL|UU|OL|RD)[\w-]{10,}$/;
const COMMENT_ID = /^Ug[\w.-]{18,}$/;
const ROW_START = /\n"?([\w-]{11}|PL[\w-]{10,})"?[,;\t|]/;

/** A spreadsheet takes an id that begins with a minus for a formula, or protects it. */
export const idIn = (cell = '') => cell.replace(/^['=]/, '').replace(/^"(.*)"$/, '$1');

const isId = (cell: string) => [VIDEO_ID, PLAYLIST_ID].some((id) => id.test(idIn(cell)));
const filled = (cells: string[]) => cells.filter(Boolean).length;

/** A stray quote swallows the rows below it, so parsing starts again at the next id. */
function parse(text: string, delimiter: string, most: number): Row[] {
  const rows: Row[] = [];
  const add = (cells: string[], isDamaged: boolean) =>
    rows.push({ number: rows.length + 1, cells: cells.map((cell) => cell.trim()), isDamaged });
  for (let rest = text, restarts = 0; rest !== ''; restarts++) {
    const part = rest;
    let start = 0;
    rest = '';
    Papa.parse(part, {
      delimiter,
      newline: '\n',
      step({ data, errors, meta }, parser) {
        const mayRestart = errors.length > 0 && restarts < RESTARTS_MAX;
        const end = mayRestart ? part.slice(start, meta.cursor).search(ROW_START) : -1;
        if (end < 0) {
          add(data, errors.length > 0);
        } else {
          add(part.slice(start, start + end).split(delimiter), true);
          if (rows.length < most) rest = part.slice(start + end + 1);
        }
        if (end >= 0 || rows.length >= most) parser.abort();
        start = meta.cursor;
      },
    });
  }
  return rows;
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

/** Comments and live chats can be far larger than all other tables. */
function listsComments(text: string, separator: string): boolean {
  const [, first] = parse(text.slice(0, TOP_CHARACTERS), separator, 2);
  return COMMENT_ID.test(first?.cells[0] ?? '');
}

/** It may have `room` cells. undefined: it is empty, or no table of videos or playlists. */
export function parseSheet(file: SourceFile, text: string, room: number): Sheet | undefined {
  const lines = text.replace(/\r+\n?/g, '\n').replace(/\p{Cc}$/u, '');
  const separator = separatorOf(lines);
  if (listsComments(lines, separator)) return undefined;
  const size = countOf(lines, `${separator}\n`);
  if (size > room) throw new ReadError('too_large', file.path);
  const all = parse(lines, separator, LIMITS.rows + 2);
  if (all.length > LIMITS.rows + 1) throw new ReadError('too_large', file.path);
  const rows = all.filter(({ cells }) => cells.some(Boolean));
  if (rows.length === 0) return undefined;
  const at = headerIndex(rows);
  const headers = at < 0 ? rows[0].cells.map(() => '') : rows[at].cells;
  if (headers.length > LIMITS.columns) return undefined;
  const isHeaderAgain = ({ cells }: Row) => headers.every((header, i) => cells[i] === header);
  const body = rows.slice(at + 1).filter((row) => !isHeaderAgain(row));
  for (const row of body) row.isDamaged ||= row.cells.slice(headers.length).some(Boolean);
  return { file, headers, rows: body, size };
}
