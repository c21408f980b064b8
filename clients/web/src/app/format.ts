// Numbers and times as people read them, in the language of the page.
import { siteTime } from '../net/clock';
import { t } from '../text';
import { number as inLanguage } from '../text/forms';

const MINUTE = 60;
const HOUR = 3600;
const DAY = 86_400;
const language = (): string => document.documentElement.lang;

/** A format of the browser, made once: making one takes milliseconds. */
function once<K, F>(make: (key: K) => F): (key: K) => F {
  const made = new Map<string, F>();
  return (key) => {
    const id = `${language()} ${JSON.stringify(key)}`;
    let found = made.get(id);
    if (!found) made.set(id, (found = make(key)));
    return found;
  };
}

const format = once(
  (options: Intl.DateTimeFormatOptions) =>
    new Intl.DateTimeFormat(language() === 'en' ? undefined : language(), options),
);
const relatives = once(
  (options: Intl.RelativeTimeFormatOptions) => new Intl.RelativeTimeFormat(language(), options),
);
const languageNames = once(
  (code: string) => new Intl.DisplayNames([code], { type: 'language' }).of(code) ?? code,
);

const decimals = once(
  (digits: number) =>
    new Intl.NumberFormat(language(), {
      minimumFractionDigits: digits,
      maximumFractionDigits: digits,
    }),
);

const currencies = once(
  ({ currency, digits }: { currency: string; digits: number }) =>
    new Intl.NumberFormat(language(), {
      style: 'currency',
      currency,
      minimumFractionDigits: digits,
      maximumFractionDigits: digits,
    }),
);

/** An amount in the smallest unit of its currency: "€4.99". */
export function money(
  minor: number,
  { currency, digits }: { currency: string; digits: number },
): string {
  return currencies({ currency, digits }).format(minor / 10 ** digits);
}

/** "1:02:03" or "2:03". */
export function clock(seconds: number): string {
  const s = Math.max(0, Math.floor(seconds));
  const two = (n: number) => String(n).padStart(2, '0');
  const rest = `${Math.floor((s % HOUR) / MINUTE)}:${two(s % MINUTE)}`;
  return s >= HOUR ? `${Math.floor(s / HOUR)}:${rest.padStart(5, '0')}` : rest;
}

/** Makes the first format while there is nothing else to do. */
export function prepareFormats(): void {
  timeOfDay(0);
  languageName('en');
}

export function number(n: number): string {
  return inLanguage(language(), n);
}

/** "0.2" or "0,2". */
export function tenths(n: number): string {
  return language() === 'en' ? n.toFixed(1) : decimals(1).format(n);
}

export function day(ms: number): string {
  return format({ dateStyle: 'medium', timeStyle: 'short' }).format(ms);
}

export function dateOnly(ms: number): string {
  return format({ dateStyle: 'medium' }).format(ms);
}

/** A recording's own date, or else its start in the given form. */
export function dateOf(b: { date_ms?: number; started_ms: number }, otherwise = day): string {
  return b.date_ms ? dateOnly(b.date_ms) : otherwise(b.started_ms);
}

/** "Fri, Mar 1, 7:00 – 8:30 PM", with the year unless it is this one. */
export function period(fromMs: number, untilMs: number): string {
  const year =
    new Date(fromMs).getFullYear() === new Date(siteTime()).getFullYear() ? undefined : 'numeric';
  const date = { weekday: 'short', day: 'numeric', month: 'short', year } as const;
  return format({ ...date, hour: 'numeric', minute: '2-digit' }).formatRange(fromMs, untilMs);
}

/** "14:58", on the 24-hour clock: short, and the same in every country. */
export function timeOfDay(ms: number): string {
  return format({ hour: '2-digit', minute: '2-digit', hourCycle: 'h23' }).format(ms);
}

/** "Friday, December 18, 2026", in the reader's language. */
export function dayName(ms: number): string {
  return format({ dateStyle: 'full' }).format(ms);
}

/** "Dec 18 – 23, 2026" for days such as "2026-12-18", in any time zone. */
export function calendarDays(first: string, last = first): string {
  return format({ dateStyle: 'medium', timeZone: 'UTC' }).formatRange(
    Date.parse(first),
    Date.parse(last),
  );
}

/** "December 2026" for "2026-12". */
export function monthName(month: string): string {
  return format({ month: 'long', year: 'numeric', timeZone: 'UTC' }).format(
    Date.parse(`${month}-01T00:00:00Z`),
  );
}

/** "Dec 18", for an axis. */
export function shortDay(ms: number): string {
  return format({ month: 'short', day: 'numeric' }).format(ms);
}

/** "Dec 2026" for "2026-12". */
export function shortMonth(month: string): string {
  const first = Date.parse(`${month}-01T00:00:00Z`);
  return format({ month: 'short', year: 'numeric', timeZone: 'UTC' }).format(first);
}

/** "3 hours ago", "yesterday". */
export function ago(ms: number, now = siteTime()): string {
  const minutes = Math.round((ms - now) / 60_000);
  if (minutes === 0) return t.momentAgo;
  const relative = relatives({ numeric: 'auto' });
  if (Math.abs(minutes) < 60) return relative.format(minutes, 'minute');
  if (Math.abs(minutes) < 24 * 60) return relative.format(Math.round(minutes / 60), 'hour');
  return relative.format(Math.round(minutes / (24 * 60)), 'day');
}

/** "30 s", "5 min", "1 h", "7 days": whole units. */
export function span(seconds: number): string {
  if (seconds > 0 && seconds % DAY === 0) return t.daysLong(seconds / DAY);
  if (seconds % HOUR === 0) return t.withUnit(number(seconds / HOUR), t.hours);
  return seconds % MINUTE === 0
    ? t.withUnit(number(seconds / MINUTE), t.minutes)
    : t.withUnit(number(seconds), t.seconds);
}

/** "12 min", "3 h 5 min", "12 d": how long something has been going on. */
export function since(ms: number, now = siteTime()): string {
  const minutes = Math.max(1, Math.floor((now - ms) / 60_000));
  if (minutes < 60) return t.withUnit(number(minutes), t.minutes);
  const hours = Math.floor(minutes / 60);
  if (hours >= 48) return t.withUnit(number(Math.floor(hours / 24)), t.days);
  return minutes % 60 === 0
    ? t.withUnit(number(hours), t.hours)
    : t.twoUnits(t.withUnit(number(hours), t.hours), t.withUnit(number(minutes % 60), t.minutes));
}

export function languageName(code: string): string {
  if (code === '') return '';
  try {
    return languageNames(code);
  } catch {
    return code;
  }
}

/** A hue of its own for a name, the same on every machine. */
export function hue(name: string): number {
  let n = 2166136261;
  for (const c of name) n = Math.imul(n ^ c.codePointAt(0)!, 16777619);
  n = Math.imul(n ^ (n >>> 15), 0x2c1b3c6d); // similar names get different colours
  return ((n ^ (n >>> 13)) >>> 0) % 360;
}
