// Dates as exports write them, and as spreadsheets save them again. Without a zone, they are UTC.
import type { DateOrder } from './types';

const CLOCK = /(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)? ?([ap]\.? ?m\.?)?/;
const ZONE = /(?:Z|UTC|GMT)? ?(?:([+-])(\d\d):?(\d\d)?)?/;
const TIME = new RegExp(`[T ]${CLOCK.source} ?${ZONE.source}$`, 'i');
const YEAR_FIRST = /^(\d{4})[-/.年] ?(\d\d?)[-/.月] ?(\d\d?)[.日]?$|^(\d{4})(\d\d)(\d\d)$/;
const YEAR_LAST = /^(\d\d?)([-/.]) ?(\d\d?)\2 ?(\d{4}|\d\d)$/;
const SERIAL = /^\d{5}([.,]\d+)?$/;
const SERIAL_EPOCH_MS = Date.UTC(1899, 11, 30);
/** A day without a time gets noon, as on a node. Midnight would be the day before in America. */
const NOON_MS = 12 * 3_600_000;
const MONTH_LANGUAGES = ['en', 'de', 'es', 'fr', 'pt', 'it', 'nl'];

let monthNames: string[][] | undefined;

function monthOf(word: string): number | undefined {
  monthNames ??= MONTH_LANGUAGES.map((language) => {
    const format = new Intl.DateTimeFormat(language, { month: 'long', timeZone: 'UTC' });
    return Array.from({ length: 12 }, (_, i) => format.format(Date.UTC(2000, i)).toLowerCase());
  });
  const found = new Set(monthNames.map((names) => names.findIndex((n) => n.startsWith(word))));
  found.delete(-1);
  return found.size === 1 ? [...found][0] + 1 : undefined;
}

function dayMs(year: number, month: number, day: number): number | undefined {
  const century = year < 70 ? 2000 : 1900;
  const date = new Date(Date.UTC(year < 100 ? century + year : year, month - 1, day));
  return date.getUTCMonth() === month - 1 && date.getUTCDate() === day ? +date : undefined;
}

/** "7 Jan 2021", "January 7, 2021" or "07-Jan-21". A weekday may come first. */
function namedDayMs(text: string): number | undefined {
  const numbers = (text.match(/\d+/g) ?? []).map(Number);
  const month = monthOf(
    text
      .toLowerCase()
      .match(/\p{L}{3,}/gu)
      ?.pop() ?? '?',
  );
  if (numbers.length !== 2 || month === undefined) return undefined;
  const [day, year] = numbers[0] > 31 ? numbers.reverse() : numbers;
  return dayMs(year, month, day);
}

function calendarDayMs(text: string, order: DateOrder): number | undefined {
  const first = YEAR_FIRST.exec(text)?.slice(1).filter(Boolean).map(Number);
  if (first) return dayMs(first[0], first[1], first[2]);
  const [, a, separator, b, year] = YEAR_LAST.exec(text) ?? [];
  if (!year) return namedDayMs(text);
  // No country writes the month first with dots.
  return order === 'dmy' || separator === '.' ? dayMs(+year, +b, +a) : dayMs(+year, +a, +b);
}

function timeMs(time: RegExpExecArray): number | undefined {
  const [, hour, minute, second = 0, fraction = 0, half, sign, zoneHour = 0, zoneMinute = 0] = time;
  if (+hour > 24 || +minute > 59 || +second > 60) return undefined;
  const afternoon = /^p/i.test(half ?? '') ? 12 : 0;
  const hours = half ? (+hour % 12) + afternoon : +hour;
  const zone = (+zoneHour * 60 + +zoneMinute) * (sign === '-' ? -1 : 1);
  const seconds = (hours * 60 + +minute - zone) * 60 + +second;
  return seconds * 1000 + Math.floor(Number(`0.${fraction}`) * 1000);
}

function parseAs(given: string, order: DateOrder): number | undefined {
  if (given.length > 80) return undefined;
  const text = given.replace(/\s+/g, ' ').trim();
  if (SERIAL.test(text)) {
    const ms = SERIAL_EPOCH_MS + Math.round(Number(text.replace(',', '.')) * 86_400) * 1000;
    return /[.,]/.test(text) ? ms : ms + NOON_MS;
  }
  if (/^\d{10}$/.test(text)) return Number(text) * 1000;
  if (/^\d{13}$/.test(text)) return Number(text);
  const time = TIME.exec(text);
  const day = calendarDayMs(text.slice(0, time?.index).replace(/,$/, ''), order);
  const sinceMidnight = time ? timeMs(time) : NOON_MS;
  return day === undefined || sinceMidnight === undefined ? undefined : day + sinceMidnight;
}

export function isDate(text: string): boolean {
  return (parseAs(text, 'dmy') ?? parseAs(text, 'mdy')) !== undefined;
}

/** undefined: it is no date, or it is like 03/04/2019 and no order is given. */
export function parseDate(text: string, order?: DateOrder): number | undefined {
  const [dmy, mdy] = [parseAs(text, 'dmy'), parseAs(text, 'mdy')];
  if (dmy === undefined || mdy === undefined || dmy === mdy) return dmy ?? mdy;
  return order && parseAs(text, order);
}

/** The order that some dates of a file prove, if none contradicts it. */
export function orderOf(texts: string[]): DateOrder | undefined {
  const proves = (order: DateOrder, other: DateOrder) =>
    texts.some((t) => parseAs(t, other) === undefined && parseAs(t, order) !== undefined);
  const [isDmy, isMdy] = [proves('dmy', 'mdy'), proves('mdy', 'dmy')];
  if (isDmy === isMdy) return undefined;
  return isDmy ? 'dmy' : 'mdy';
}
