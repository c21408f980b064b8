// Tables for spreadsheets.
import { saveFile } from '../app/save_file';

/** Where a formula would begin. A spreadsheet that splits at semicolons, tabs or lines may ignore
 * the quotes around them, and some read the wide signs as well. */
const FORMULA = /[;\t\r\n](?=[\s"]*[=+\-@＝＋－＠])/g;
const LEADING_FORMULA = /^(?=[\t\r]|[\s"]*[=+\-@＝＋－＠])/;

function withoutFormulas(text: string): string {
  return (LEADING_FORMULA.test(text) ? "'" : '') + text.replace(FORMULA, "$&'");
}

/** Spreadsheets would run a text that begins like a formula. Numbers stay numbers. */
function cell(value: string | number): string {
  const text = String(value);
  const isNumber = /^-?\d+(?:\.\d+)?$/.test(text);
  return `"${(isNumber ? text : withoutFormulas(text)).replaceAll('"', '""')}"`;
}

/** RFC 4180, with the mark by which spreadsheets know UTF-8. */
export function csv(rows: (string | number)[][]): string {
  return `\uFEFF${rows.map((row) => row.map(cell).join(',')).join('\r\n')}\r\n`;
}

/** Hands the table to the browser as a download. */
export function saveCsv(name: string, rows: (string | number)[][]): void {
  saveFile(name, csv(rows), 'text/csv;charset=utf-8');
}
